-- unread_signals: the signals of a job that no wait has taken.
--   $1 id bigint  $2 after bigint  the entry after which to go on (0: begin)
--   $3 max_bytes bigint  how many bytes of values to return, at most. The first signal always
--                        comes.
-- Rows, oldest first: entry bigint, name text, nth int, at timestamptz, value json, more bool (others did not fit).
-- Locks: none.  Index: journal_pkey.
WITH found AS (
  SELECT u.*, e.at, e.attachment, u.entry AS sort_key, $3::bigint AS max_bytes,
    200 + octet_length(e.attachment::text) AS bytes
  FROM {schema}.unread_signals($1::bigint) u
  CROSS JOIN LATERAL (SELECT e.at, e.attachment FROM {schema}.journal e WHERE e.job_id = $1::bigint AND e.id = u.entry OFFSET 0) e
  WHERE u.entry > $2::bigint),
{sized}
SELECT s.entry, s.name, s.nth, s.at, s.attachment AS value, (SELECT NOT bool_and(a.has_room) FROM sized a) AS more
FROM sized s
WHERE s.has_room
ORDER BY s.sort_key

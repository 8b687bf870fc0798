-- steps: the stored steps of a job, its signals, and when it first paused for what.
--   $1 id bigint     the job
--   $2 after bigint  the entry after which to go on (0: begin)
--   $3 room bigint   how many bytes of results to return, at most. The first one always comes.
-- Rows, in the order of entry: entry bigint, event smallint (7 paused, 13 step, 14 signal, 15 children), name text, result json,
--   at timestamptz, more bool (some entries did not fit).
-- Locks: none.  Index: journal_pkey.
-- A job that was requeued after it had completed begins again, so what is older than its end does not count.
WITH found AS MATERIALIZED (
  SELECT e.id AS place, e.event, e.note, e.attachment, e.at, octet_length(e.attachment::text) AS bytes, $3::bigint AS room
  FROM {schema}.journal e
  WHERE e.job_id = $1::bigint AND e.id > $2::bigint AND (e.event > 12 OR e.event = 7 AND e.note IS NOT NULL)
    AND e.id > ALL (SELECT c.id FROM {schema}.journal c WHERE c.job_id = $1::bigint AND c.event = 3 OFFSET 0)),
{sized}
SELECT s.place AS entry, s.event, s.note AS name, s.attachment AS result, s.at,
  (SELECT NOT bool_and(a.has_room) FROM sized a) AS more
FROM sized s
WHERE s.has_room
ORDER BY s.place

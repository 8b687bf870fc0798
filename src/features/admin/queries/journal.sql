-- journal: one page of a job's journal, in order.
--   $1 id bigint         the job
--   $2 after bigint      the entry after which the page begins (0: the page begins with the first
--                        entry)
--   $3 most int          rows
--   $4 max_bytes bigint  how many bytes of notes and attachments to return, at most. The first
--                        entry always comes.
-- Rows: entry bigint (NULL: the job's end, which is the last), run_no, event, at, claimed_by, note, attachment,
--   more bool: some entries did not fit.
-- Locks: none.  Index: journal_pkey, finished_pkey.
-- The order is the one in which the entries were written. Instants may be equal, and a clock may be set back.
WITH entry AS MATERIALIZED (
  (SELECT e.id AS sort_key, e.id AS entry, e.run_no, e.event, e.at, e.claimed_by, e.note,
     e.attachment
   FROM {schema}.journal e
   WHERE e.job_id = $1::bigint AND e.id > $2::bigint
   ORDER BY e.job_id, e.id
   LIMIT $3::int)
  UNION ALL
  SELECT 9223372036854775807, NULL, f.run_count, f.outcome, f.finished_at, f.claimed_by, f.note, f.attachment
  FROM {schema}.finished f
  WHERE f.id = $1::bigint
  ORDER BY sort_key
  LIMIT $3::int),
found AS (
  SELECT e.*,
    coalesce(octet_length(e.note), 0) + coalesce(octet_length(e.attachment::text), 0) AS bytes,
    $4::bigint AS max_bytes
  FROM entry e),
{sized}
SELECT s.entry, s.run_no, s.event, s.at, s.claimed_by, s.note, s.attachment,
  (SELECT NOT bool_and(a.has_room) FROM sized a) AS more
FROM sized s
WHERE s.has_room
ORDER BY s.sort_key

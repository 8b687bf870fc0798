-- history: the newest entries of a job's journal, newest first. Only for jobs that are not finished.
--   $1 id bigint         the job
--   $2 most int          rows
--   $3 max_bytes bigint  how many bytes of notes and attachments to return, at most. The newest
--                        entry always comes.
-- Rows: run_no, event, at, claimed_by, note, attachment.
-- Locks: none.  Index: journal_pkey, backwards.
WITH found AS MATERIALIZED (
  SELECT e.run_no, e.event, e.at, e.claimed_by, e.note, e.attachment, -e.id AS sort_key,
    coalesce(octet_length(e.note), 0) + coalesce(octet_length(e.attachment::text), 0) AS bytes,
    $3::bigint AS max_bytes
  FROM {schema}.journal e
  WHERE e.job_id = $1::bigint
  ORDER BY e.job_id DESC, e.id DESC
  LIMIT $2::int),
{sized}
SELECT s.run_no, s.event, s.at, s.claimed_by, s.note, s.attachment
FROM sized s
WHERE s.has_room
ORDER BY s.sort_key

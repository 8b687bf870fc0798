-- record_wait: store that a claimed job waits in its worker, and has not begun.
--
-- A suspected poison job waits for the other runs of its worker before its last attempt. If one of
-- those crashes, the mark `ahead_run` keeps recovery from counting that as the job's failure.
-- record_starts.sql removes the mark.
--
--   $1 worker text
--   $2 id bigint
--   $3 run int     its `run_count`, as claimed
-- Rows: id, unless the claim is lost or the row is locked.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: live_pkey.
WITH held AS MATERIALIZED (
  SELECT job.id
  FROM {schema}.live job
  WHERE job.id = $2::bigint
    AND job.run_count = $3::int
    AND job.claimed_by = $1::text
    AND job.state {hint.no_index} = {state.claimed}
  FOR NO KEY UPDATE SKIP LOCKED)

UPDATE {schema}.live job
SET ahead_run = job.run_count
FROM held
-- Unlike a plain equality, this can't become a join that scans the whole index.
WHERE job.id = ANY (ARRAY[held.id])
RETURNING job.id

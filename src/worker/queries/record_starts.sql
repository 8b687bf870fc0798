-- record_starts: store that these jobs, which were fetched ahead, begin now.
--
-- If a worker dies with 200 jobs that it has fetched ahead, recovery assumes that none has begun,
-- and counts no failure. A job that kills each of its workers would thus come back for ever. This
-- removes the mark `ahead_run`, so from here on a crash counts as the job's failure.
-- migrations/functions/fetch_ahead.sql says which jobs need this.
--
--   $1 worker text
--   $2 ids bigint[]   the jobs that are about to begin
--   $3 runs int[]     the `run_count` of each, as claimed
-- Rows: id, run_count of those that may begin. The others are late, cancelled, lost or locked.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: live_pkey.
WITH held AS MATERIALIZED (
  SELECT job.id
  FROM unnest($2::bigint[], $3::int[]) run (id, run_count)
  CROSS JOIN LATERAL (
    SELECT job.id
    FROM {schema}.live job
    WHERE job.id = run.id
      AND job.run_count = run.run_count
      AND job.claimed_by = $1::text
      AND job.state {hint.no_index} = {state.claimed}
      AND job.cancel_requested_at IS NULL
      -- It has no deadline, or is in time.
      AND (job.start_by < clock_timestamp()) IS NOT TRUE
    FOR NO KEY UPDATE SKIP LOCKED) job)

UPDATE {schema}.live job
SET ahead_run = NULL
FROM held
-- Unlike a plain equality, this can't become a join that scans the whole index.
WHERE job.id = ANY (ARRAY[held.id])
RETURNING job.id, job.run_count

-- record_starts: store that these jobs, which were fetched ahead, begin now. From here on a crash
-- counts as their failure. migrations/functions/fetch_ahead.sql says which jobs need this.
--   $1 worker text  $2 ids bigint[]  $3 runs int[]
-- Rows: id, run_count of those that may begin. The others are late, cancelled, lost or locked.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: live_pkey.
WITH held AS MATERIALIZED (
  SELECT job.id
  FROM unnest($2::bigint[], $3::int[]) run (id, run_count)
  CROSS JOIN LATERAL (
    SELECT job.id
    FROM {schema}.live job
    WHERE job.id = run.id AND job.run_count = run.run_count
      AND job.claimed_by = $1::text AND job.state {hint.no_index} = {state.claimed}
      AND job.cancel_requested_at IS NULL
      AND (job.start_by < clock_timestamp()) IS NOT TRUE
    FOR NO KEY UPDATE SKIP LOCKED) job)
UPDATE {schema}.live job
SET ahead_run = NULL
FROM held
WHERE job.id = ANY (ARRAY[held.id])
RETURNING job.id, job.run_count

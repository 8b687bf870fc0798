-- mark_no_lane: note that the tasks of these running jobs have no lane. It may be sent again.
--   $1 worker text  $2 ids bigint[]  $3 runs int[] (run_count as claimed)
-- Rows: id, run_count of those that it has marked.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: live_pkey, then TIDs.
UPDATE {schema}.live job
SET has_no_lane = true
WHERE job.ctid = ANY (ARRAY(
  SELECT held.ctid
  FROM unnest($2::bigint[], $3::int[]) run (id, run_count)
  CROSS JOIN LATERAL (
    SELECT own.ctid
    FROM {schema}.live own
    WHERE own.id = run.id AND own.run_count = run.run_count AND own.claimed_by = $1::text
      AND own.state {hint.no_index} = {state.claimed}
    FOR NO KEY UPDATE SKIP LOCKED) held))
RETURNING job.id, job.run_count

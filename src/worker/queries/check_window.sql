-- check_window: which of these jobs, which wait in a worker for a slot, may no longer begin?
--   $1 worker text  $2 ids bigint[]  $3 runs int[]  $4 kinds text[] (all names of the worker)
-- Rows: id, run_count of those that were cancelled, or whose kind or lane is paused or cools down.
-- Locks: none.  Index: live_pkey, kind_state_pkey, lane_cooling.
WITH closed AS MATERIALIZED (
  SELECT own.kind
  FROM {schema}.kind_state own
  WHERE own.kind = ANY ($4::text[]) AND (own.paused_at IS NOT NULL OR own.cools_until > now())),
-- A shared lane has an empty kind.
cooling AS MATERIALIZED (
  SELECT name.kind, cooldown.lane
  FROM {schema}.lane cooldown
  LEFT JOIN LATERAL (
    SELECT own.names FROM {schema}.kind_state own WHERE own.kind = cooldown.kind OFFSET 0
  ) own ON true
  CROSS JOIN unnest(coalesce(own.names, ARRAY[cooldown.kind])) name (kind)
  WHERE cooldown.kind = ANY ($4::text[] || ''::text) AND cooldown.cools_until > now())
SELECT job.id, job.run_count
FROM unnest($2::bigint[], $3::int[]) run (id, run_count)
CROSS JOIN LATERAL (
  SELECT job.id, job.run_count, job.kind, job.lane, job.cancel_requested_at
  FROM {schema}.live job
  WHERE job.id = run.id AND job.run_count = run.run_count
    AND job.claimed_by = $1::text AND job.state + 0 = {state.claimed}
  OFFSET 0) job
WHERE job.cancel_requested_at IS NOT NULL
  OR job.kind = ANY (ARRAY(SELECT closed.kind FROM closed))
  OR (CASE WHEN job.lane ^@ '/' THEN '' ELSE job.kind END, job.lane) IN (TABLE cooling)

-- check_window: which of these jobs, which wait in a worker for a slot, may no longer begin?
--
-- A worker has fetched 200 jobs ahead, and then an operator pauses their kind. The jobs are claimed
-- already, so no claim would stop them. So a worker starts such a job only if the server has
-- confirmed it in the last 25 ms, by its claim or by this check, and gives the others back.
--
--   $1 worker text
--   $2 ids bigint[]   the waiting jobs
--   $3 runs int[]     the `run_count` of each, as claimed
--   $4 kinds text[]   all names of the worker's kinds
-- Rows: id, run_count of those that were lost or cancelled, whose kind is paused, or whose kind or
--   lane cools down or has new limits.
-- Locks: none.
-- Index: live_pkey, kind_state_pkey, lane_cooling, limits_pkey.
WITH
-- The kinds that are paused or cool down.
closed AS MATERIALIZED (
  SELECT own.kind
  FROM {schema}.kind_state own
  WHERE own.kind = ANY ($4::text[])
    AND (own.paused_at IS NOT NULL OR own.cools_until > now())),

-- The lanes that cool down, under each name of their kind.
cooling AS MATERIALIZED (
  SELECT name.kind, cooldown.lane
  FROM {schema}.lane cooldown
  LEFT JOIN LATERAL (
    SELECT own.names
    FROM {schema}.kind_state own
    WHERE own.kind = cooldown.kind
    {hint.keep_subquery}) own ON true
  CROSS JOIN unnest(coalesce(own.names, ARRAY[cooldown.kind])) name (kind)
  -- This appends the empty kind, which a shared lane has.
  WHERE cooldown.kind = ANY ($4::text[] || ''::text)
    AND cooldown.cools_until > now()),

-- The jobs as they are stored. The kind is NULL if the worker has lost the job.
waiting AS MATERIALIZED (
  SELECT run.id, run.run_count, job.*
  FROM unnest($2::bigint[], $3::int[]) run (id, run_count)
  LEFT JOIN LATERAL (
    SELECT job.kind, coalesce(job.lane, '') AS lane, job.claimed_at, job.cancel_requested_at
    FROM {schema}.live job
    WHERE job.id = run.id
      AND job.run_count = run.run_count
      AND job.claimed_by = $1::text
      AND job.state {hint.no_index} = {state.claimed}
      AND job.claim_expires_at > now()
    {hint.keep_subquery}) job ON true),

-- The lanes whose limits have changed since the claim. Only a new claim can tell how many jobs the
-- new limits allow.
limited AS MATERIALIZED (
  SELECT own.kind, own.lane
  FROM (SELECT kind, lane, min(claimed_at) AS claimed_at FROM waiting GROUP BY kind, lane) own
  LEFT JOIN LATERAL (
    SELECT state.names
    FROM {schema}.kind_state state
    WHERE state.kind = own.kind
    {hint.keep_subquery}) renamed ON true
  WHERE EXISTS (
    SELECT
    FROM unnest(coalesce(renamed.names, ARRAY[own.kind])) name (kind)
    -- The empty lane has the limits of the whole kind.
    CROSS JOIN unnest(ARRAY['', own.lane]) scope (lane)
    CROSS JOIN LATERAL (
      SELECT rule.changed_at
      FROM {schema}.limits rule
      WHERE rule.kind = name.kind AND rule.lane = scope.lane
      {hint.keep_subquery}) rule
    -- A change has the time at which its transaction began, and a claim sees it only later.
    WHERE rule.changed_at > own.claimed_at - interval '100 ms'
    {hint.keep_subquery}))

SELECT job.id, job.run_count
FROM waiting job
WHERE job.kind IS NULL
  OR job.cancel_requested_at IS NOT NULL
  OR job.kind = ANY (ARRAY(SELECT closed.kind FROM closed))
  -- The name of a shared lane begins with a slash.
  OR (CASE WHEN job.lane ^@ '/' THEN '' ELSE job.kind END, job.lane) IN (TABLE cooling)
  OR (job.kind, job.lane) IN (TABLE limited)

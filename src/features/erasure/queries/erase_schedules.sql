-- erase_schedules: delete the schedules whose jobs have a lane, also the retired ones.
--   $1 lane text
--   $2 kinds text[]   empty: all
-- Rows: one, as lane_rules.
-- Locks: the rows; it waits for a worker that fires one.
-- Index: schedule_pkey and worker_pkey, all of them.
WITH asked AS MATERIALIZED (
  SELECT
    {erased_kinds} AS kinds),

gone AS (
  DELETE FROM {schema}.schedule erased
  WHERE erased.name = ANY (ARRAY(
    SELECT own.name
    FROM {schema}.schedule own, asked
    WHERE own.lane = $1::text
      AND (asked.kinds IS NULL OR own.kind = ANY (asked.kinds))
    ORDER BY own.name))
  RETURNING erased.retired_at)

SELECT count(*) FILTER (WHERE gone.retired_at IS NULL) AS schedules,
  {declared_in_lane} AS declared,
  0::bigint AS limits,
  0::bigint AS cooldowns
FROM gone

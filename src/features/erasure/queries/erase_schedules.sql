-- erase_schedules: delete the schedules whose jobs have a lane.
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: one, as lane_rules.  Locks: the rows; it waits for a worker that fires one.  Index: schedule_pkey, all of it.
WITH asked AS MATERIALIZED (SELECT {erased_kinds} AS kinds),
gone AS (
  DELETE FROM {schema}.schedule d WHERE d.name = ANY (ARRAY(
    SELECT s.name FROM {schema}.schedule s, asked a WHERE s.lane = $1::text AND (a.kinds IS NULL OR s.kind = ANY (a.kinds)) ORDER BY s.name))
  RETURNING d.name, d.declared)
SELECT count(*) AS schedules, coalesce(array_agg(g.name) FILTER (WHERE g.declared IS NOT NULL), '{}') AS declared,
  0::bigint AS limits, 0::bigint AS cooldowns
FROM gone g

-- lane_rules: how many schedules, limits and cooldowns has a lane?
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: one: schedules, limits, cooldowns bigint, declared text[] (the schedules that code declares).
-- Locks: none.  Index: schedule_pkey, limits_pkey and lane_cooling, all of them.
WITH asked AS MATERIALIZED (SELECT {erased_kinds} AS kinds)
SELECT count(*) AS schedules, coalesce(array_agg(s.name) FILTER (WHERE s.declared IS NOT NULL), '{}') AS declared,
  (SELECT count(*) FROM {schema}.limits l, asked a WHERE l.lane = $1::text AND (a.kinds IS NULL OR l.kind = ANY (a.kinds))) AS limits,
  (SELECT count(*) FROM {schema}.lane l, asked a
   -- A cooldown of hold_lane does not count.
   WHERE l.cools_until > now() AND coalesce(l.next_start > now(), true)
     AND l.lane = $1::text AND (a.kinds IS NULL OR l.kind = ANY (a.kinds))) AS cooldowns
FROM (SELECT s.* FROM {schema}.schedule s ORDER BY s.name) s, asked a
WHERE s.lane = $1::text AND (a.kinds IS NULL OR s.kind = ANY (a.kinds))

-- lane_rules: how many schedules, limits and cooldowns does a lane have?
--   $1 lane text
--   $2 kinds text[]   empty: all
-- Rows: one: schedules, limits, cooldowns bigint,
--   declared text[]   the schedules that code declares
-- Locks: none.
-- Index: schedule_pkey, worker_pkey, limits_pkey and lane_cooling, all of them.
WITH asked AS MATERIALIZED (
  SELECT
    {erased_kinds} AS kinds)

SELECT count(*) FILTER (WHERE own.retired_at IS NULL) AS schedules,
  {declared_in_lane} AS declared,

  (SELECT count(*)
   FROM {schema}.limits rule, asked
   WHERE rule.lane = $1::text
     AND (asked.kinds IS NULL OR rule.kind = ANY (asked.kinds))) AS limits,

  (SELECT count(*)
   FROM {schema}.lane cooldown, asked
   WHERE cooldown.cools_until > now()
     -- A cooldown of hold_lane does not count.
     AND coalesce(cooldown.next_start > now(), true)
     AND cooldown.lane = $1::text
     AND (asked.kinds IS NULL OR cooldown.kind = ANY (asked.kinds))) AS cooldowns

FROM (SELECT stored.* FROM {schema}.schedule stored ORDER BY stored.name) own, asked
WHERE own.lane = $1::text
  AND (asked.kinds IS NULL OR own.kind = ANY (asked.kinds))

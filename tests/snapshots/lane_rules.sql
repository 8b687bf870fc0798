-- lane_rules: how many schedules, limits and cooldowns has a lane?
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: one: schedules, limits, cooldowns bigint, declared text[] (the schedules that code declares).
-- Locks: none.  Index: schedule_pkey, limits_pkey and lane_cooling, all of them.
WITH asked AS MATERIALIZED (SELECT -- The kinds whose lane is erased, under all their names. NULL means all kinds.  $2 kinds text[]: as the caller has named them
(SELECT array_agg(n.kind) FROM unnest($2::text[]) k (kind),
   unnest(coalesce((SELECT s.names FROM "venturi".kind_state s WHERE s.kind = k.kind), ARRAY[k.kind])) n (kind)) AS kinds)
SELECT count(*) AS schedules, coalesce(array_agg(s.name) FILTER (WHERE s.declared IS NOT NULL), '{}') AS declared,
  (SELECT count(*) FROM "venturi".limits l, asked a WHERE l.lane = $1::text AND (a.kinds IS NULL OR l.kind = ANY (a.kinds))) AS limits,
  (SELECT count(*) FROM "venturi".lane l, asked a
   -- A cooldown of hold_lane does not count.
   WHERE l.cools_until > now() AND coalesce(l.next_start > now(), true)
     AND l.lane = $1::text AND (a.kinds IS NULL OR l.kind = ANY (a.kinds))) AS cooldowns
FROM (SELECT s.* FROM "venturi".schedule s ORDER BY s.name) s, asked a
WHERE s.lane = $1::text AND (a.kinds IS NULL OR s.kind = ANY (a.kinds))

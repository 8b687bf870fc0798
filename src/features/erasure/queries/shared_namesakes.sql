-- shared_namesakes: the shared lanes that end in the name of a lane, and have schedules or limits.
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: lane text.  Locks: none.  Index: schedule_pkey and limits_pkey, all of them.
WITH asked AS MATERIALIZED (SELECT {erased_kinds} AS kinds)
SELECT DISTINCT r.lane
FROM asked a, (
  (SELECT s.kind, s.lane FROM {schema}.schedule s ORDER BY s.name)
  UNION ALL
  (SELECT l.kind, l.lane FROM {schema}.limits l ORDER BY l.kind)) r
WHERE r.lane ^@ '/' AND right(r.lane, length($1::text) + 1) = '/' || $1::text
  AND (a.kinds IS NULL OR r.kind = ANY (a.kinds))
ORDER BY r.lane

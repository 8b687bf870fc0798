-- shared_namesakes: the shared lanes that end in the name of a lane, and have schedules or limits.
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: lane text.  Locks: none.  Index: schedule_pkey and limits_pkey, all of them.
WITH asked AS MATERIALIZED (SELECT -- The kinds whose lane is erased, under all their names. NULL means all kinds.  $2 kinds text[]: as the caller has named them
(SELECT array_agg(n.kind) FROM unnest($2::text[]) k (kind),
   unnest(coalesce((SELECT s.names FROM "venturi".kind_state s WHERE s.kind = k.kind), ARRAY[k.kind])) n (kind)) AS kinds)
SELECT DISTINCT r.lane
FROM asked a, (
  (SELECT s.kind, s.lane FROM "venturi".schedule s ORDER BY s.name)
  UNION ALL
  (SELECT l.kind, l.lane FROM "venturi".limits l ORDER BY l.kind)) r
WHERE r.lane ^@ '/' AND right(r.lane, length($1::text) + 1) = '/' || $1::text
  AND (a.kinds IS NULL OR r.kind = ANY (a.kinds))
ORDER BY r.lane

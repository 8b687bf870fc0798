-- shared_namesakes: the shared lanes that end in the name of a lane, and have schedules or limits.
-- For the lane `acme`, one of them is `/customer/acme`.
--   $1 lane text
--   $2 kinds text[]   empty: all
-- Rows: lane text.
-- Locks: none.
-- Index: schedule_pkey and limits_pkey, all of them.
WITH asked AS MATERIALIZED (
  SELECT
    {erased_kinds} AS kinds)

SELECT DISTINCT used.lane
FROM asked, (
  (SELECT own.kind, own.lane FROM {schema}.schedule own ORDER BY own.name)
  UNION ALL
  (SELECT rule.kind, rule.lane FROM {schema}.limits rule ORDER BY rule.kind)) used
WHERE used.lane ^@ '/'
  AND right(used.lane, length($1::text) + 1) = '/' || $1::text
  AND (asked.kinds IS NULL OR used.kind = ANY (asked.kinds))
ORDER BY used.lane

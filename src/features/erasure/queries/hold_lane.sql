-- hold_lane: let a lane cool down for the next minute, so that none of its jobs starts.
--
-- A limit of 0 would replace the setting of an operator, and would stay if the erasure died.
--
-- Unlike cool_down, it does not move `next_start` into the future. So that column still has the end
-- of a handler's cooldown, for release_lane. Retention keeps a row for a minute beyond it.
--
--   $1 lane text
--   $2 kinds text[]   empty: all that have workers or pending jobs
-- Rows: none.
-- Locks: the lane's rows, in the order of their kinds, once in ten seconds.
-- Index: lane_pkey, live_ready, live_lanes, live_scheduled; declaration_pkey, all of it.
WITH
{known},

asked AS MATERIALIZED (
  SELECT
    {erased_kinds} AS kinds),

-- The kinds in which to hold the lane. A shared lane begins with a slash, and has an empty kind.
held AS (
  SELECT DISTINCT CASE WHEN $1::text ^@ '/' THEN '' ELSE name.kind END COLLATE "C" AS kind
  FROM asked,
    unnest(coalesce(asked.kinds, ARRAY(
      (SELECT declared.kind FROM {schema}.declaration declared ORDER BY declared.kind)
      UNION
      SELECT unnest({schema}.kinds_to_count(known.mark, NULL)) FROM known))) name (kind))

INSERT INTO {schema}.lane AS stored (kind, lane, cools_until, next_start)
SELECT held.kind, $1::text, now() + interval '1 minute', now()
FROM held
-- A cooldown with more than 50 seconds left needs no write.
WHERE (
  (SELECT cooldown.cools_until
   FROM {schema}.lane cooldown
   WHERE cooldown.kind = held.kind AND cooldown.lane = $1::text)
  > now() + interval '50 seconds') IS NOT TRUE
ORDER BY held.kind
ON CONFLICT (kind, lane) DO UPDATE
SET cools_until = greatest(stored.cools_until, excluded.cools_until),
  next_start = greatest(coalesce(stored.next_start, stored.cools_until), excluded.next_start)

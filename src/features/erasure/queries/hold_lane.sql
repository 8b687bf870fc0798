-- hold_lane: let a lane cool down for the next minute, so that none of its jobs starts.
--   $1 lane text  $2 kinds text[] (empty: all that have workers or pending jobs)
-- Rows: none.  Locks: the lane's rows, in the order of their kinds, once in ten seconds.
-- Index: lane_pkey, live_ready, live_lanes, live_scheduled; declaration_pkey, all of it.
-- Unlike cool_down, it does not move next_start into the future. So that column still has the end
-- of a handler's cooldown, for release_lane. Retention keeps a row for a minute beyond it.
WITH RECURSIVE
{pending_kinds},
asked AS MATERIALIZED (SELECT {erased_kinds} AS kinds),
held AS (
  SELECT DISTINCT CASE WHEN $1::text ^@ '/' THEN '' ELSE k.kind END COLLATE "C" AS kind
  FROM asked a, unnest(coalesce(a.kinds, ARRAY(
    (SELECT d.kind FROM {schema}.declaration d ORDER BY d.kind)
    UNION TABLE ready UNION TABLE in_lanes UNION TABLE scheduled))) k (kind)
  WHERE k.kind IS NOT NULL)
INSERT INTO {schema}.lane AS s (kind, lane, cools_until, next_start)
SELECT h.kind, $1::text, now() + interval '1 minute', now()
FROM held h
WHERE ((SELECT c.cools_until FROM {schema}.lane c WHERE c.kind = h.kind AND c.lane = $1::text)
  > now() + interval '50 seconds') IS NOT TRUE
ORDER BY h.kind
ON CONFLICT (kind, lane) DO UPDATE
SET cools_until = greatest(s.cools_until, excluded.cools_until),
  next_start = greatest(coalesce(s.next_start, s.cools_until), excluded.next_start)

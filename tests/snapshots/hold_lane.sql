-- hold_lane: let a lane cool down for the next minute, so that none of its jobs starts.
--   $1 lane text  $2 kinds text[] (empty: all that have workers or pending jobs)
-- Rows: none.  Locks: the lane's rows, in the order of their kinds, once in ten seconds.
-- Index: lane_pkey, live_ready, live_lanes, live_scheduled; declaration_pkey, all of it.
-- Unlike cool_down, it does not move next_start into the future. So that column still has the end
-- of a handler's cooldown, for release_lane. Retention keeps a row for a minute beyond it.
WITH RECURSIVE
-- The kinds of each state. Each row finds the next one, so this reads one index entry per kind.
ready (kind) AS (
  (SELECT l.kind FROM "venturi".live l WHERE l.state = 0 ORDER BY l.kind, l.priority LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM "venturi".live l WHERE l.state = 0 AND l.kind > k.kind ORDER BY l.kind, l.priority LIMIT 1)
  FROM ready k WHERE k.kind IS NOT NULL),
in_lanes (kind) AS (
  (SELECT l.kind FROM "venturi".live l WHERE l.state = -1 ORDER BY l.kind, l.priority LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM "venturi".live l WHERE l.state = -1 AND l.kind > k.kind ORDER BY l.kind, l.priority LIMIT 1)
  FROM in_lanes k WHERE k.kind IS NOT NULL),
scheduled (kind) AS (
  (SELECT l.kind FROM "venturi".live l WHERE l.state = 1 ORDER BY l.kind, l.visible_at LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM "venturi".live l WHERE l.state = 1 AND l.kind > k.kind ORDER BY l.kind, l.visible_at LIMIT 1)
  FROM scheduled k WHERE k.kind IS NOT NULL),
asked AS MATERIALIZED (SELECT -- The kinds whose lane is erased, under all their names. NULL means all kinds.  $2 kinds text[]: as the caller has named them
(SELECT array_agg(n.kind) FROM unnest($2::text[]) k (kind),
   unnest(coalesce((SELECT s.names FROM "venturi".kind_state s WHERE s.kind = k.kind), ARRAY[k.kind])) n (kind)) AS kinds),
held AS (
  SELECT DISTINCT CASE WHEN $1::text ^@ '/' THEN '' ELSE k.kind END COLLATE "C" AS kind
  FROM asked a, unnest(coalesce(a.kinds, ARRAY(
    (SELECT d.kind FROM "venturi".declaration d ORDER BY d.kind)
    UNION TABLE ready UNION TABLE in_lanes UNION TABLE scheduled))) k (kind)
  WHERE k.kind IS NOT NULL)
INSERT INTO "venturi".lane AS s (kind, lane, cools_until, next_start)
SELECT h.kind, $1::text, now() + interval '1 minute', now()
FROM held h
WHERE ((SELECT c.cools_until FROM "venturi".lane c WHERE c.kind = h.kind AND c.lane = $1::text)
  > now() + interval '50 seconds') IS NOT TRUE
ORDER BY h.kind
ON CONFLICT (kind, lane) DO UPDATE
SET cools_until = greatest(s.cools_until, excluded.cools_until),
  next_start = greatest(coalesce(s.next_start, s.cools_until), excluded.next_start)

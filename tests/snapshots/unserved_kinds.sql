-- unserved_kinds: the kinds that have unfinished jobs, and no live worker.
-- Rows: kind text, in order.  Locks: none.  Index: live_ready, live_lanes and live_scheduled, one entry for each kind; live_lease and
--   worker_pkey, all of them.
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
  FROM scheduled k WHERE k.kind IS NOT NULL)
SELECT k.kind FROM (
  SELECT kind FROM ready UNION SELECT kind FROM in_lanes UNION SELECT kind FROM scheduled
  UNION SELECT l.kind FROM "venturi".live l WHERE l.state = 2) k
WHERE k.kind IS NOT NULL
EXCEPT
SELECT unnest(w.kinds) COLLATE "C" FROM "venturi".worker w WHERE w.expires_at > now()
ORDER BY 1

-- The kinds of each state. Each row finds the next one, so this reads one index entry per kind.
ready (kind) AS (
  (SELECT l.kind FROM {schema}.live l WHERE l.state = {state.ready} ORDER BY l.kind, l.priority LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM {schema}.live l WHERE l.state = {state.ready} AND l.kind > k.kind ORDER BY l.kind, l.priority LIMIT 1)
  FROM ready k WHERE k.kind IS NOT NULL),
in_lanes (kind) AS (
  (SELECT l.kind FROM {schema}.live l WHERE l.state = {state.ready_in_lane} ORDER BY l.kind, l.priority LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM {schema}.live l WHERE l.state = {state.ready_in_lane} AND l.kind > k.kind ORDER BY l.kind, l.priority LIMIT 1)
  FROM in_lanes k WHERE k.kind IS NOT NULL),
scheduled (kind) AS (
  (SELECT l.kind FROM {schema}.live l WHERE l.state = {state.scheduled} ORDER BY l.kind, l.visible_at LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM {schema}.live l WHERE l.state = {state.scheduled} AND l.kind > k.kind ORDER BY l.kind, l.visible_at LIMIT 1)
  FROM scheduled k WHERE k.kind IS NOT NULL)

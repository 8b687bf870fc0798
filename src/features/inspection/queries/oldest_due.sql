-- oldest_due: which pending jobs have been due longest?
--   $1 kind text  NULL: any
--   $2 most int
-- Rows: id bigint.
-- Locks: none.  Index: live_ready, live_lanes, live_scheduled and live_pkey, a part of each.
-- No index orders ready jobs by their due time. So it reads those from which `stats_up_to` takes
-- the longest wait: the first ones of each kind, and the oldest of all.
WITH RECURSIVE
{pending_kinds}
SELECT job.id
FROM (
  SELECT l.* FROM ready k CROSS JOIN LATERAL (
    SELECT l.id, l.visible_at FROM {schema}.live l
    WHERE l.state = {state.ready} AND l.kind = k.kind
    ORDER BY l.kind, l.priority, l.created_at LIMIT 1000) l
  WHERE k.kind = coalesce($1::text, k.kind)
  UNION
  SELECT l.* FROM in_lanes k CROSS JOIN LATERAL (
    SELECT l.id, l.visible_at FROM {schema}.live l
    WHERE l.state = {state.ready_in_lane} AND l.kind = k.kind
    ORDER BY l.kind, l.priority, l.lane LIMIT 1000) l
  WHERE k.kind = coalesce($1::text, k.kind)
  UNION
  SELECT l.* FROM scheduled k CROSS JOIN LATERAL (
    SELECT l.id, l.visible_at FROM {schema}.live l
    WHERE l.state = {state.scheduled} AND l.kind = k.kind AND l.visible_at <= now()
    ORDER BY l.kind, l.visible_at LIMIT $2::int) l
  WHERE k.kind = coalesce($1::text, k.kind)
  UNION
  SELECT l.id, l.visible_at
  FROM (SELECT l.id, l.kind, l.state, l.visible_at FROM {schema}.live l ORDER BY l.id LIMIT 10000) l
  WHERE l.state < {state.claimed} AND l.kind = coalesce($1::text, l.kind)) job
WHERE job.visible_at <= now()
ORDER BY job.visible_at, job.id
LIMIT $2::int

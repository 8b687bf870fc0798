-- "state + 0" keeps the planner off live_ready. It also checks again if another worker was faster. The LIMIT is above the lock.
SELECT l.ctid
FROM {schema}.live l
WHERE l.ctid = ANY (ARRAY(
    {allowed}))
  AND l.state + 0 = 0
ORDER BY l.priority, l.created_at, l.id
LIMIT $6::int
FOR NO KEY UPDATE OF l SKIP LOCKED

-- "state + 0" keeps the planner off live_ready. It also checks again if another worker was faster. The LIMIT is above the lock.
SELECT r.ctid
FROM {schema}.live r
WHERE r.ctid = ANY (ARRAY(
    {allowed}))
  AND r.state {hint.no_index} = {state.ready} AND
  {is_free}
ORDER BY r.priority, r.created_at, r.id
LIMIT $6::int
FOR NO KEY UPDATE OF r SKIP LOCKED

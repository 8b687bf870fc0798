-- Locks the first `want` candidates that are still free, so that no other worker can take them.
-- The candidates were read without locks. If there are 6 for 4 slots, and another worker has taken
-- the first 2 meanwhile, this locks the other 4: the LIMIT counts only rows that it has locked.
SELECT ready.ctid
FROM {schema}.live ready
-- The candidates, with one suspected poison job at most.
WHERE ready.ctid = ANY (ARRAY(
    {allowed}))
  -- Another worker may have been faster. The hint keeps the planner off live_ready.
  AND ready.state {hint.no_index} = {state.ready}
  AND
  {is_free}
ORDER BY ready.priority, ready.created_at, ready.id
LIMIT $6::int  -- want
FOR NO KEY UPDATE OF ready SKIP LOCKED

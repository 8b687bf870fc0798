-- checkpoint: store a running job's carry now, so that the next run starts from it even if this one is lost.
--   $1 worker text   $2 id bigint   $3 run int (run_count as claimed)   $4 carry json
-- Rows: the id, if the claim is still this run's; none if it is lost.
-- Locks: the row; waits for a renewal of it.  Index: live_pkey.
UPDATE {schema}.live j SET carry = $4::json
WHERE j.id = $2::bigint AND j.run_count = $3::int AND j.claimed_by = $1::text AND j.state + 0 = {state.claimed}
RETURNING j.id

-- claim_named: take jobs by their IDs. migrations/functions/by_id/claim.sql does it.
--   $1 worker text  $2 leases float8[]  $3 kinds text[]  $4 room int[]  $5 want int  $6 ids bigint[]  $7 skip bigint[]
--   $8 look_back float8   as in parts/seen.sql   $9 is_beat bool  $10 unblocked text[]  $11 first_changes bigint[]
-- Rows: those of the function, with `stale`.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED, and advisory ones for the outbox, lanes and limits; waits only as list_runs does.
-- Index: live_pkey, then TIDs; kind_state_pkey; live_lease (one probe); relay_pkey, outbox_pkey; payload_pkey for large payloads only;
--   live_begun and the keys of limits, run_list and rate_state for kinds with limits only;
--   live_lanes and the keys of lane, turn and lane_change for jobs in lanes only.
SELECT c.*,
  {stale}
FROM {schema}.claim_named(
  $1::text, $2::float8[], $3::text[], $4::int[], $5::int, $6::bigint[],
  $7::bigint[], $9::bool, $10::text[], $11::bigint[]) c

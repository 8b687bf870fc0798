-- claim_in_lanes: take up to `want` ready jobs, where some kinds have lanes or limits. migrations/functions/lanes/claim.sql does it.
--   $7 spare int  $11 start text  $12 survey_lasts float8   as in claim_request and claim_by_turns
--   $13 floor int  $14 passed_at timestamptz   as in claim_favour
--   $15 lingers text   as rate_in_claim reads it. The claim takes its worker from `s`, so the setting is made first
--   $1 worker text  $2 leases float8[]  $3 kinds text[]  $4 room int[]  $5 floor int  $6 want int  $8 look_back float8
--   $9 skip bigint[]  $10 suspect bool   as claim.sql. Names may share a room, as place_of_room says
-- Rows: those of claim_by_turns, with `batch_limit` and `stale` as in claim.sql.
-- Locks: as choose_by_turns. It waits for other claims of a kind that has a limit or a rate in all.
-- Index: turn_due, turn_pkey, lane_change_pkey, live_pkey, live_lanes, live_ready, live_begun, live_shared, finished_stops, and the keys of limits.
SELECT c.*,
  {batch_limit},
  {limited_kinds},
  {for_fetch_ahead},
  {stale}
FROM (SELECT $1::text AS worker, set_config('venturi.lingers', $15::text, true)) s,
  {schema}.claim_by_turns(s.worker, $2::float8[], ($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool),
                          $11::text, $11::text IS NOT NULL, NULL, NULL, $12::float8, ($13::int, $14::timestamptz),
                          $16::bool) c

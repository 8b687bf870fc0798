-- claim: take up to `want` ready jobs.
--
-- migrations/functions/claim/claim.sql does that, and explains its arguments.
--
--   $1 worker text  $2 leases float8[]  $3 kinds text[]  $4 capacities int[]
--   $5 priority_floor int  $6 want int  $7 spare int  $8 skip bigint[]  $9 takes_suspect bool
--   $10 draw bigint  $11 boost_floor int  $12 passed_at timestamptz  $13 lingers text
--   $14 is_ahead bool
--   $15 is_probe bool     find out which kinds may be fetched ahead
--   $16 declared text[]   the kinds whose rules have to be stored
-- Rows: those of claim_jobs. The last row has no job, but also the column of parts/claim_jobs.sql.
-- Locks: as claim_jobs; never waits.
-- Index: turn_due, turn_pkey, lane_change_pkey, live_pkey, live_lanes, live_ready, live_begun,
--   live_shared, live_running, finished_stops, and the keys of limits.
SELECT claim.*
FROM (SELECT NULL::text[], NULL::text[]) settled (kinds, lanes),
  {claim_jobs}

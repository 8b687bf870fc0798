-- claim_in_lanes: take up to `want` ready jobs, where some kinds have lanes or limits.
--
-- migrations/functions/claim/claim.sql does that, and explains its arguments. This statement adds
-- the columns from which the worker plans its next claim.
--
--   $1 worker text  $2 leases float8[]  $3 kinds text[]  $4 capacities int[]
--   $5 priority_floor int  $6 want int  $7 spare int  $8 skip bigint[]  $9 takes_suspect bool
--   $10 draw bigint  $11 boost_floor int  $12 passed_at timestamptz  $13 lingers text
--   $14 is_ahead bool
--   $15 is_probe bool     find out which kinds may be fetched ahead
--   $16 declared text[]   the kinds whose rules have to be stored
-- Rows: those of claim_jobs, with the columns of parts/limited_kinds.sql. The last row has no job.
-- Locks: as claim_jobs; never waits.
-- Index: turn_due, turn_pkey, lane_change_pkey, live_pkey, live_lanes, live_ready, live_begun,
--   live_shared, live_running, finished_stops, and the keys of limits.
SELECT claim.*,
  {limited_kinds}
FROM
  {schema}.claim_jobs(
    worker         => $1::text,
    leases         => $2::float8[],
    kinds          => $3::text[],
    capacities     => $4::int[],
    priority_floor => $5::int,
    want           => $6::int,
    spare          => $7::int,
    skip           => $8::bigint[],
    takes_suspect  => $9::bool,
    draw           => $10::bigint,
    boost_floor    => $11::int,
    passed_at      => $12::timestamptz,
    lingers        => $13::text::json,
    is_ahead       => $14::bool) claim
WHERE
  {is_declared}

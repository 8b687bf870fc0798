-- claim_in_lanes: take up to `want` ready jobs, where some kinds have lanes or limits.
--
-- A plain search takes the oldest jobs. If the lane `acme` has 10,000 of them and the lane `bob`
-- one new job, bob would wait for all 10,000, and nothing would keep acme to a limit of 2 at a
-- time. This claim serves the lanes round-robin, as far as their limits allow: 2 jobs of acme, and
-- that of bob. migrations/functions/lanes/claim.sql does that. This statement adds the columns from
-- which the worker plans its next claim.
--
--   $1 worker text              unique for each start of a worker
--   $2 leases float8[]          seconds, one per kind
--   $3 kinds text[]             the kinds to search, under each of their names
--   $4 capacities int[]         how many more of each the worker may take. Names may share a
--                               capacity, as the function `place_of_room` says
--   $5 priority_floor int       0 any priority, 1 Normal or lower, 2 Low only
--   $6 want int                 free slots
--   $7 spare int                how much further to search, because the last claims came back short
--   $8 skip bigint[]            jobs to leave alone
--   $9 suspect bool             whether to take a suspected poison job, as in claim.sql
--   $10 cursor text             `reached` of the last claim, which keeps the queues fair
--   $11 fast_path_lasts float8  for so many seconds after a read of all queues, the claim may go on
--                               with the only backlog
--   $12 boost_floor int         jobs of this priority or a lower one go before more urgent ones,
--   $13 passed_at timestamptz   if they are older than this. The type `claim_favour` has both
--   $14 lingers text            the kinds whose batches linger, as rate_in_claim reads them
--   $15 is_ahead bool           the jobs are fetched ahead of free slots
--   $16 is_probe bool           find out which kinds may be fetched ahead
--   $17 declared text[]         the kinds whose rules have to be stored
-- Rows: those of claim_by_turns, with the columns of three parts. The first row has no job.
-- Locks: as choose_by_turns. It waits for other claims of a kind that has a limit or a rate in all.
-- Index: turn_due, turn_pkey, lane_change_pkey, live_pkey, live_lanes, live_ready, live_begun,
--   live_shared, finished_stops, and the keys of limits.
SELECT claim.*,
  {batch_limit},
  {limited_kinds},
  {for_fetch_ahead}
FROM (SELECT $1::text AS worker, set_config('venturi.lingers', $14::text, true)) setup,
  {schema}.claim_by_turns(
    -- The worker comes from `setup`, so that the setting is made before the call.
    worker        => setup.worker,
    leases        => $2::float8[],
    claim         => (
      $3::text[],    -- kinds
      $4::int[],     -- capacities
      $5::int,       -- priority_floor
      $6::int,       -- want
      $7::int,       -- spare
      $8::bigint[],  -- skip
      $9::bool),     -- suspect
    start         => $10::text,
    bounded       => $10::text IS NOT NULL,
    vacated_kinds => NULL,
    vacated_lanes => NULL,
    survey_lasts  => $11::float8,
    favour        => ($12::int, $13::timestamptz),  -- boost_floor, passed_at
    is_ahead      => $15::bool) claim
WHERE
  {is_declared}

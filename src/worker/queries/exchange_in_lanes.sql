-- exchange_in_lanes: settle runs that all completed, and claim through lanes, in one statement.
--
-- The lane `acme` has a backlog and may run 2 jobs at a time, and one of them has just ended.
-- Alone, the settlement would store a *change* (a note that the lane may have capacity again), and
-- the next claim would read and delete it. Here the settlement hands the lane straight to the
-- claim, which can start acme's next job in the same commit.
--
-- The parameters are those of claim_in_lanes.sql, which explains them:
--   $1 worker  $2 leases  $3 kinds  $4 capacities  $5 priority_floor  $6 want  $7 spare
--   $8 skip  $9 suspect  $10 cursor  $11 fast_path_lasts  $12 boost_floor
--   $13 passed_at  $14 lingers  $15 is_ahead  $16 is_probe  $17 declared
-- Those of the settlement follow, without the worker. exchange.rs renumbers them.
-- Rows: those of claim_in_lanes. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim_in_lanes.
-- Index: as these.
WITH
{settled}

-- Only the first row, which has no job, carries the arrays of the settlement.
SELECT CASE WHEN claim.id IS NULL THEN settled.ids END AS ids,
  CASE WHEN claim.id IS NULL THEN settled.runs END AS runs,
  settled.unread, settled.freed_kinds, claim.*,
  {batch_limit},
  {limited_kinds},
  {for_fetch_ahead}
FROM (
  SELECT set_config('venturi.lingers', $14::text, true),
    array_agg(id) AS ids,
    array_agg(run_count) AS runs,
    -- The claim gets the vacated lanes of the kinds that it searches.
    array_agg(kind) FILTER (WHERE lane > '' AND kind = ANY ($3::text[])) AS kinds,
    array_agg(lane) FILTER (WHERE lane > '' AND kind = ANY ($3::text[])) AS lanes,
    -- Those of other kinds are left as in any settlement.
    {schema}.leave_lanes(
      array_agg(kind) FILTER (WHERE lane > '' AND kind <> ALL ($3::text[])),
      array_agg(lane) FILTER (WHERE lane > '' AND kind <> ALL ($3::text[]))) AS freed_kinds,
    {unread} AS unread
  FROM done
  -- Trap: this setting keeps the trigger job_removed from storing changes, because the claim gets
  -- the lanes. It has to be made before `done` is read.
  WHERE (SELECT set_config('venturi.exchange', 'on', true)) = 'on') settled,
  -- It takes arguments from `settled`, so its statements see what the settlement has written.
  {schema}.claim_by_turns(
    worker        => $1::text,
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
    vacated_kinds => settled.kinds,
    vacated_lanes => settled.lanes,
    survey_lasts  => $11::float8,
    favour        => ($12::int, $13::timestamptz),  -- boost_floor, passed_at
    is_ahead      => $15::bool) claim
WHERE
  {is_declared}

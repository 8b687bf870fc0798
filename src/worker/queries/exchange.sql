-- exchange: settle runs that all completed, and claim the next jobs, in one statement.
--
-- The lane `acme` has a backlog and may run 2 jobs at a time, and one of them has just ended.
-- Alone, the settlement would store a *change* (a note that the lane may have capacity again), and
-- the next claim would read and delete it. Here the settlement hands the lane straight to the
-- claim, which can start acme's next job in the same commit.
--
-- The parameters are those of claim.sql, which explains them:
--   $1 worker  $2 leases  $3 kinds  $4 capacities  $5 priority_floor  $6 want  $7 spare
--   $8 skip  $9 takes_suspect  $10 draw  $11 boost_floor  $12 passed_at  $13 lingers
--   $14 is_ahead  $15 is_probe  $16 declared
-- Those of the settlement follow, without the worker. exchange.rs renumbers them.
-- Rows: those of claim. The last also has the columns of settle_completed.
-- Locks: as settle_completed and claim.
-- Index: as these.
WITH
{settled}

-- Only the last row, which has no job, carries the arrays of the settlement.
SELECT CASE WHEN claim.id IS NULL THEN settled.ids END AS ids,
  CASE WHEN claim.id IS NULL THEN settled.runs END AS runs,
  settled.unread, settled.freed_kinds, claim.*
FROM (
  SELECT array_agg(id) AS ids,
    array_agg(run_count) AS runs,
    -- The claim gets the vacated lanes of its kinds.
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
  {claim_jobs}

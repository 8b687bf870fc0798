-- exchange_by_id: settle runs that all completed, and claim jobs by their IDs, in one statement.
--
-- Job 4710 has ended, and a notification has announced job 4711. One statement stores the result
-- and starts the new job, so they share a commit. The order matters: if both are in a lane that may
-- run one job at a time, 4711 may only start once 4710 no longer counts as running.
--
-- The parameters are those of claim_by_id.sql, which explains them:
--   $1 worker  $2 leases  $3 kinds  $4 capacities  $5 want  $6 ids  $7 skip  $8 empties_outbox
--   $9 unblocked  $10 declared
-- Those of the settlement follow, without the worker. exchange.rs renumbers them.
-- Rows: those of claim_named. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim_named.
-- Index: as these.
WITH
{settled}

-- Only the first row, which has no job, carries the arrays of the settlement.
SELECT CASE WHEN claim.id IS NULL THEN settled.ids END AS ids,
  CASE WHEN claim.id IS NULL THEN settled.runs END AS runs,
  settled.unread, settled.freed_kinds, claim.*
FROM (
  {accepted}
) settled,
  {schema}.claim_named(
    -- Trap: the worker is never NULL. The call only mentions `settled` so that it runs after the
    -- settlement, and no longer counts those jobs.
    worker        => coalesce($1::text, settled.ids::text),
    leases        => $2::float8[],
    kinds         => $3::text[],
    room          => $4::int[],
    want          => $5::int,
    ids           => $6::bigint[],
    skip          => $7::bigint[],
    is_beat       => $8::bool,
    unblocked     => $9::text[],
    first_changes => '{}'::bigint[]) claim
WHERE
  {is_declared}

-- exchange_named: settle runs that all completed, and claim jobs by their IDs, in one statement.
--   $1 $2 $3 $4 $5 $6 $7 $8 $9 $10 $11   as claim_named. Those of the settlement follow, without the worker.
-- Rows: those of claim_named. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim_named.  Index: as these.
-- Trap: the claim names `d`, so that it runs after the settlement and no longer counts those jobs.
WITH
{settled}
SELECT CASE WHEN c.id IS NULL THEN d.ids END AS ids, CASE WHEN c.id IS NULL THEN d.runs END AS runs, d.unread, d.freed_kinds, c.*,
  {stale}
FROM (
  {accepted}
) d,
  {schema}.claim_named(
    coalesce($1::text, d.ids::text), $2::float8[], $3::text[], $4::int[], $5::int, $6::bigint[],
    $7::bigint[], $9::bool, $10::text[], $11::bigint[]) c

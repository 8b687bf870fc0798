-- exchange_named: settle runs that all completed, and claim jobs by their IDs, in one statement.
--   $1 $2 $3 $4 $5 $6 $7 $8 $9 $10   as claim_named. Those of the settlement follow, without the worker.
-- Rows: those of claim_named. The first also has ids, runs and unread as settle_completed.
-- Locks: as settle_completed and claim_named.  Index: as these.
WITH
{settled}
SELECT CASE WHEN c.id IS NULL THEN d.ids END AS ids, CASE WHEN c.id IS NULL THEN d.runs END AS runs, d.unread, c.*,
  {stale}
FROM (
  SELECT array_agg(id) AS ids, array_agg(run_count) AS runs,
    {unread} AS unread
  FROM done) d,
  {schema}.claim_named($1::text, $2::float8[], $3::text[], $4::int[], $5::int, $6::bigint[], $7::bigint[], $9::bool, $10::text[]) c

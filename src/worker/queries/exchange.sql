-- exchange: settle runs that all completed, and claim, in one statement, which needs no BEGIN and no COMMIT around it.
-- The parameters are those of the claim, and behind them those of the settlement without the worker, which both have.
-- Rows: the first has ids and runs as settle_completed, and has_lanes; the others are those of claim.
-- Locks: as settle_completed and claim; never waits.  Index: as these.
WITH
{settled},
{candidates},
taken AS (
  {take})
SELECT d.ids, d.runs, t.*, (TABLE lanes) AS has_lanes
FROM (SELECT array_agg(id) AS ids, array_agg(run_count) AS runs FROM done) d
LEFT JOIN taken t ON false
UNION ALL
SELECT NULL, NULL, t.*, NULL FROM taken t

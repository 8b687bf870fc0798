-- exchange_in_lanes: settle runs that all completed, and claim from lane to lane, in one statement.
--   The parameters are those of the claim, and behind them those of the settlement without the worker, which both have.
-- Rows: the first has ids and runs as settle_completed; the others are those of claim_in_lanes.
-- Locks: as settle_completed and claim_in_lanes.  Index: as these.
-- Trap: the places of the runs that end here are free for the claim. So choose_jobs has to be called after them, and asks for their
--   number. Its own statements see what this one has written by then.
WITH
{settled},
{chosen},
taken AS (
  {take})
SELECT d.ids, d.runs, f.free_in, f.more, f.limited, f.served, f.reached, f.slow::text AS slow, t.*
FROM (SELECT array_agg(id) AS ids, array_agg(run_count) AS runs FROM done) d
LEFT JOIN chosen f ON false
LEFT JOIN taken t ON false
UNION ALL
SELECT NULL, NULL, f.free_in, f.more, f.limited, f.served, f.reached, f.slow::text, t.*
FROM chosen f
LEFT JOIN taken t ON true
WHERE f.tid IS NULL

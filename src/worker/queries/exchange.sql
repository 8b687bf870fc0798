-- exchange: settle runs that all completed, and claim, in one statement, which needs no BEGIN and no COMMIT around it.
-- The parameters are those of the claim, and behind them those of the settlement without the worker, which both have.
-- Rows: those of claim. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim; never waits.  Index: as these.
WITH
{settled},
{candidates},
taken AS (
  {mark_claimed})
SELECT d.ids, d.runs, d.unread, d.freed_kinds, t.*,
  {seen}
FROM (
  {accepted}
) d
LEFT JOIN taken t ON false
UNION ALL
SELECT NULL, NULL, NULL, NULL, t.*, NULL, NULL, NULL, NULL, NULL, NULL FROM taken t

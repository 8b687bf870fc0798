-- exchange: settle runs that all completed, and claim the next jobs with a plain search.
--
-- A busy worker has finished 16 jobs, and wants 16 new ones for their slots. Two statements would
-- need two commits, or a BEGIN and a COMMIT around them. This one statement needs neither.
-- A completion makes no job ready, so the claim misses nothing by sharing its snapshot.
--
-- The first 14 parameters are those of claim.sql. Those of the settlement follow, without the
-- worker, which both have. exchange.rs renumbers them.
-- Rows: those of claim. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim; never waits.
-- Index: as these.
WITH
{settled},

{candidates},

taken AS (
  {mark_claimed})

-- The first row has the reply to the settlement. The join gives it a job's columns, all NULL.
SELECT settled.ids, settled.runs, settled.unread, settled.freed_kinds, job.*,
  {seen}
FROM (
  {accepted}
) settled
LEFT JOIN taken job ON false
UNION ALL
SELECT NULL, NULL, NULL, NULL, job.*, NULL, NULL
FROM taken job

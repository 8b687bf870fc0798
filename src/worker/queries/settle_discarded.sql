-- settle_discarded: settle_completed for a worker that keeps no completed jobs.
--   $1 worker text
-- Rows: as settle_completed.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input; never waits.
-- Index: live_pkey, then TIDs; payload_pkey for large payloads only; journal_pkey.
WITH
{discarded}
SELECT array_agg(id) AS ids, array_agg(run_count) AS runs,
  {unread} AS unread
FROM done

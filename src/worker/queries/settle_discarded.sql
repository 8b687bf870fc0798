-- settle_discarded: settle_completed for a worker that keeps no completed jobs.
--   $1 worker text
-- Rows: as settle_completed.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input, and advisory ones on lanes; never waits.
-- Index: live_pkey, then TIDs; payload_pkey for large payloads only; journal_pkey.
WITH
{discarded}
{accepted}

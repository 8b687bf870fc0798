-- claim: take up to `want` ready jobs of the given kinds, in the order of priority, created_at and id.
-- Paused kinds are left alone, and kinds that need more than this code knows. A suspect is a job that was lost with its worker twice
-- in a row or before its last attempt, or whose batch has panicked. It may be the cause, so a worker runs one of them at a time.
-- Rows: the claimed jobs, in no order, each with
--   looked bigint       candidates read. If looked > rows < want, other workers took some first: ask again with twice the spare
--                       rows, and then with claim_locking.
--   stale bool          the lease of another worker has run out, so stale.sql will find something
--   looked_for float8   seconds until the rows were found and locked
--   has_lanes bool      NULL beside a job. A row without one says if some of the kinds have limits or ready jobs in lanes
--   suspect bool        this job is one
--   batch_limit int     the most jobs in its batch. NULL: any number
--   too_late bool       this job should have started earlier, so it must not start any more
-- This reads candidates of all kinds, and then locks the first ones. claim_locking locks them as it reads, so it passes any number
-- of locked rows. But it locks as many rows of each kind as it wants in all, and another claim may find too few at that moment.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: live_ready (one probe per kind), then TIDs; live_lease (one probe); payload_pkey for large payloads only; kind_state_pkey.
WITH
{candidates},
taken AS (
  {take})
SELECT t.*, nullif(l.found, false) AS has_lanes FROM lanes l LEFT JOIN taken t ON true WHERE l.found OR t.id IS NOT NULL

-- claim: take up to `want` ready jobs of the given kinds, in the order of priority, created_at and id.
-- Paused kinds are left alone, and kinds that need more than this code knows. A suspect is a job that was lost with its worker twice
-- in a row or before its last attempt, or whose batch has panicked. It may be the cause, so a worker runs one of them at a time.
-- Rows: the first has no job, but the columns of parts/seen.sql. The others are the claimed jobs, in no order, each with
--   suspect bool        this job is one
--   batch_limit int     the most jobs in its batch. NULL: any number
--   too_late bool       this job should have started earlier, so it must not start any more
--   needs_record bool   if it is fetched ahead, its start has to be stored first
-- This reads candidates of all kinds, and then locks the first ones. claim_locking locks them as it reads, so it passes any number
-- of locked rows. But it locks as many rows of each kind as it wants in all, and another claim may find too few at that moment.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: live_ready (one probe per kind), then TIDs; live_lease (one probe); payload_pkey for large payloads only; kind_state_pkey.
WITH
{candidates},
taken AS (
  {mark_claimed})
SELECT t.*,
  {seen}
FROM (SELECT) one LEFT JOIN taken t ON false
UNION ALL
SELECT t.*, NULL, NULL, NULL, NULL, NULL, NULL FROM taken t

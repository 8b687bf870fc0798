-- claim: take up to `want` ready jobs of the given kinds, in the order of priority, created_at, id.
--
-- Many workers want the same first jobs. Each job must go to one of them, and none may wait for
-- another. This is the plain search, for kinds without lanes or limits. With 4 free slots, 2 spare
-- rows and the kinds `mail` and `pdf`, it
--   1. reads the first 6 ready rows of each kind                    (parts/head.sql),
--   2. keeps the first 6 of these 12 as candidates                  (parts/candidates.sql),
--   3. locks the first 4 of them that no other transaction has      (parts/lock.sql),
--   4. gives them a lease, and returns them                         (parts/mark_claimed.sql).
-- claim.rs puts the parts together, and each part explains the parameters that it uses.
--
-- The variant claim_locking locks rows in step 1, so it gets past any number of locked rows. But it
-- locks 4 rows of each kind to take 4 in all, and another claim may find too few at that moment.
--
-- Paused kinds are left alone, and so are kinds that need more than this code knows. A *suspect* is
-- a job that was lost with its worker twice in a row or before its last attempt, or whose batch has
-- panicked. It may be the cause, so a worker runs one of them at a time.
--
-- Rows: the first has no job, but the columns of parts/seen.sql. The others are the claimed jobs,
--   in no order, each with
--     suspect bool        this job is a suspect
--     batch_limit int     the most jobs in its batch. NULL: any number
--     too_late bool       this job should have started earlier, so it must not start any more
--     needs_record bool   if it is fetched ahead, its start has to be stored first
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: mark_pkey, late_key_pkey; live_ready (one probe per kind and priority), then TIDs;
--   lane_change_pkey, turn_due, kind_state_pkey; payload_pkey for large payloads only.
WITH
{candidates},

taken AS (
  {mark_claimed})

-- The first row comes even if no job was taken. The join gives it a job's columns, all NULL.
SELECT job.*,
  {seen}
FROM (SELECT) one
LEFT JOIN taken job ON false
UNION ALL
SELECT job.*, NULL, NULL
FROM taken job

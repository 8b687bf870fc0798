-- settle_completed: settle a batch of runs that all completed. At 16 jobs it takes a sixth less work than settle.
--   $1 worker text
-- Rows: one: ids, runs of the accepted results; NULL if there are none. Ask settle about the others, with the same results.
--   One row, because a row for each job would cost more to send and to read than the rest of the answer.
--   It also has unread, as settle.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input; never waits.
-- Index: live_pkey, then TIDs; journal_pkey.  Writes finished.
WITH
{completed}
SELECT array_agg(id) AS ids, array_agg(run_count) AS runs,
  {unread} AS unread
FROM done

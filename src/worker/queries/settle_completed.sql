-- settle_completed: settle a batch of runs that all completed. It takes less work than settle.
--   $1 worker text
-- Rows: one: ids, runs of the accepted results; NULL if there are none. Ask settle about the others, with the same results.
--   One row, because a row for each job would cost more to send and to read than the rest of the answer.
--   It also has unread and freed_kinds, as settle.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input, and advisory ones on lanes; never waits.
-- Index: live_pkey, then TIDs; journal_pkey; kind_state_pkey and turn_pkey for jobs in lanes.  Writes finished.
WITH
{completed}
{accepted}

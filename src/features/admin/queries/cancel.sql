-- cancel: end pending jobs, ask the runs of claimed ones to end, and record it on dead ones. The same happens to all their descendants.
-- The id of a job that has handed over stands for the current job of its chain.
--   $1 ids bigint[]  $2 pending bool  $3 claimed bool (which of the two this call may touch)
--   $4 by text (the user who does it, for the journal; or NULL)  $5 are_alone bool (their parents are not cancelled with them).
-- Rows: one per job, the asked ones first: job, answer, held_up. The last one is the kind of a cancelled job that may have held up others of its lane.
-- The answers are:
--   0 cancelled: it was pending, and has ended
--   1 requested: it is claimed. The request is stored, and settle and recover obey it.
--   2 finished already   3 not there   4 busy: another transaction holds the row, or has just changed it; try again later
--   5 not touched, because of its state
--   6 not asked: a child of it was cancelled, so it may go on. wake.sql has to follow when this is committed.
--   7 a descendant that is busy. A worker cancels it.
-- Locks: SKIP LOCKED; waits only for a child that was cancelled before.
-- Index: live_pkey, finished_pkey, live_children, finished_children, finished_dead_children, and those of chain_link.
WITH done AS MATERIALIZED (
  SELECT DISTINCT ON (c.job) c.* FROM {schema}.cancel_chains($1::bigint[], $2::bool, $3::bool, $4::text, $5::bool) c
  WHERE c.answer < {cancel.has_descendants_left}
  ORDER BY c.job, c.generation DESC, c.answer)
SELECT * FROM (SELECT d.job, d.answer::smallint AS answer, d.held_up FROM done d ORDER BY d.generation, d.job) sorted
UNION ALL
SELECT p.job, {cancel.parent_may_go_on}::smallint, NULL FROM (SELECT d.parent FROM done d WHERE d.parent IS NOT NULL EXCEPT SELECT d.job FROM done d) p (job)

-- wake: make jobs ready whose signal has come or whose children have ended, and cancel those that a cancel could not lock.
--   $1 ids bigint[]   these jobs
--   $2 after bigint   and the next ones that later transactions have noted (NULL: no others)
-- Rows: job, answer, kind
--   0 the job may start, or without one any of `kind`   1 ask for the job again   2 its run was asked to end   3 the next `after`
-- Locks: the jobs, in the order of their ids. It waits for the row of a job that may go on.
-- Index: wake_pkey, wake_order, live_pkey, journal_run, journal_step, live_children,
--   finished_dead_children.
SELECT w.job, w.answer, w.kind FROM {schema}.wake_jobs($1::bigint[], $2::bigint, true) w

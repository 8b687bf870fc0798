-- withdraw_follow_ups: cancel the follow-ups of jobs that have come back. The last part of requeue.
--
-- Order 7 dies, and gets a refund as its follow-up. If the order is retried, that refund is wrong.
-- The refund may be dead, too, and no index finds it then. So it is cancelled when a bulk call
-- brings it back, in the transaction of that call.
--
--   $1 ids bigint[]   the jobs of the requeue
--   $2 is_bulk bool
-- Rows: job, answer and held_up for each follow-up and its descendants, as cancel.sql has them;
--   follows bigint   the job that has come back
-- Locks: those that lock_follow_ups.sql has taken; for descendants, as cancel.sql.
-- Index: live_follow_ups, live_pkey, journal_pkey.
WITH follow_ups AS MATERIALIZED (
  SELECT follow_up.*
  FROM unnest($1::bigint[]) asked (id)
  CROSS JOIN LATERAL (
    SELECT job.id, job.follows, job.created_at
    FROM {schema}.live job
    WHERE job.follows = asked.id
    {hint.keep_subquery}) follow_up
  UNION
  SELECT follow_up.*
  FROM unnest($1::bigint[]) asked (id)
  CROSS JOIN LATERAL (
    SELECT job.id, job.follows, job.created_at
    FROM {schema}.live job
    WHERE job.id = asked.id AND $2::bool
    {hint.keep_subquery}) follow_up
  WHERE follow_up.follows IS NOT NULL),

outdated AS MATERIALIZED (
  SELECT follow_up.id, follow_up.follows
  FROM follow_ups follow_up
  -- An earlier requeue came before the death that this follow-up is about.
  WHERE EXISTS (
    SELECT FROM {schema}.journal entry
    WHERE entry.job_id = follow_up.follows
      AND entry.event = {event.requeued}
      AND entry.at >= follow_up.created_at
    {hint.keep_subquery}))

SELECT done.job, done.answer::smallint AS answer, done.held_up, outdated.follows
FROM outdated
CROSS JOIN LATERAL {schema}.cancel_chains(
  ARRAY[outdated.id], pending => true, claimed => true,
  by_user => 'the retry of job ' || outdated.follows, are_alone => false) done
WHERE done.answer < {cancel.has_descendants_left}

-- cancel_all_kinds: extend the cancel of these runs to the jobs of other kinds that they enqueue.
-- It follows cancel in one transaction. See migrations/functions/enqueue/next_rounds.sql.
--   $1 ids bigint[]
-- Rows: none.  Locks: the rows, which cancel has locked; SKIP LOCKED.  Index: live_pkey.
UPDATE {schema}.live target
SET cancels_all_kinds = true
WHERE target.id = ANY (ARRAY(
  SELECT locked.id
  FROM unnest($1::bigint[]) asked (id)
  CROSS JOIN LATERAL (
    SELECT job.id
    FROM {schema}.live job
    WHERE job.id = asked.id AND job.cancel_requested_at IS NOT NULL
    FOR NO KEY UPDATE SKIP LOCKED) locked))

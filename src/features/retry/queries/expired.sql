-- expired: which of these ended jobs are past their deadlines.
--   $1 ids bigint[]
-- Rows: id bigint.  Locks: none.  Index: finished_pkey, policy_pkey.
SELECT job.id
FROM {schema}.finished job
WHERE job.id = ANY ($1::bigint[])
  AND {schema}.deadline_of_ended(
    job.kind, job.start_by, job.created_at, job.visible_at, job.run_count, job.claimed_at)
    < clock_timestamp()

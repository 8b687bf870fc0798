-- job_of_key: the job with a once key. The first row is the job that a signal finds.
--   $1 kinds text[] (the kind, and then its former names)  $2 key text
--   $3 for_cancel bool   also the earlier jobs with the key that have not completed, and the jobs
--                        that have it as their dedup key, if it is no once key
-- Rows: id bigint. The job may be gone. A renamed kind may have one under each name.
-- Locks: none.  Index: kind_state_pkey, once_pkey, live_pkey; for a cancel also live_dedup,
--   requeue_marker_pkey and finished_failed.
WITH kind AS MATERIALIZED (
  SELECT {schema}.with_declared_names($1::text[]) AS names),
holders AS MATERIALIZED (
  SELECT {schema}.key_holders(kind.names, $2::text) AS ids FROM kind)
SELECT job.id
FROM kind, holders, unnest(holders.ids || ARRAY(
  SELECT DISTINCT former.id
  FROM unnest(kind.names) known (name)
  CROSS JOIN LATERAL (
    SELECT call.former_jobs
    FROM {schema}.once call
    WHERE $3::bool AND call.kind = known.name AND call.key = $2::text
    OFFSET 0) call
  CROSS JOIN LATERAL unnest(call.former_jobs) former (id))
  || CASE WHEN $3::bool AND holders.ids = '{}'
       THEN {schema}.targets_of_cancel(kind.names, $2::text) END) job (id)

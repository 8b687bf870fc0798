-- job_of_key: the job with a once key. The first row is the job that a signal finds.
--   $1 kinds text[] (the kind, and then its former names)  $2 key text
-- Rows: id bigint. The job may be gone. A renamed kind may have one under each name.
-- Locks: none.  Index: kind_state_pkey, once_pkey, live_pkey.
SELECT job.id FROM unnest({schema}.key_holders({schema}.with_declared_names($1::text[]), $2::text)) job (id)

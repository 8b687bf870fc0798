-- signal: store a signal for a job that is unfinished or dead. wake.sql has to follow when this is committed.
--   $1 id bigint, or NULL and: $2 kinds text[]  $3 once key text
--   $4 name text  $5 value json  $6 is_pushed bool  $7 the sender's ID text, or NULL
-- Rows: one: answer text, job bigint.
-- Locks: FOR KEY SHARE on the job.  Index: once_pkey, live_pkey, journal_run, journal_step, finished_pkey.
SELECT s.answer, s.job FROM {schema}.store_signal($1::bigint, $2::text[], $3::text, $4::text, $5::json, $6::bool, $7::text) s

-- signal: store a signal for a job that has not ended.
--   $1 id bigint, or NULL and: $2 kinds text[]  $3 once key text
--   $4 name text  $5 value json
--   $6 channel text   notify workers there at the commit. NULL: wake.sql follows, or workers poll.
-- Rows: one: answer text, job bigint.
-- Locks: FOR KEY SHARE on the job.  Index: once_pkey, live_pkey, journal_run, journal_step, finished_pkey.
SELECT s.answer, s.job,
  CASE WHEN s.answer = 'sent' AND $6::text IS NOT NULL THEN pg_catalog.pg_notify($6::text, pg_catalog.format(
    'v1;%s;3153600000000;wake=%s', CASE WHEN s.kind COLLATE "C" ~ '[,;]' THEN '*' ELSE s.kind END, s.job))::text END AS notified
FROM {schema}.store_signal($1::bigint, $2::text[], $3::text, $4::text, $5::json) s

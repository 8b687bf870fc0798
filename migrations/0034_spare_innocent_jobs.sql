-- Safe before the new code. Older workers neither read nor write the columns, and no row is rewritten.

ALTER TABLE {schema}.live ADD COLUMN deferred_run int, ADD COLUMN batch_limit int;
COMMENT ON COLUMN {schema}.live.deferred_run IS 'The run whose error named the time of the next attempt. It applies while it equals run_count';
COMMENT ON COLUMN {schema}.live.batch_limit IS 'The most jobs in its next batch, after a call has failed as a whole. It applies while the job has failures';

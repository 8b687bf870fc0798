-- Safe while workers and queues run. It reads no job, and rewrites no page.
--
-- schema/jobs.sql explains the new columns.

ALTER TABLE {schema}.finished ADD failed_step text;

ALTER TABLE {schema}.journal ADD failed_step text;

-- Safe while workers and queues run. It reads no job, and rewrites no page.
--
-- schema/jobs.sql explains the new column and the fill factors.

ALTER TABLE {schema}.live ADD ahead_run int;

ALTER TABLE {schema}.live SET (fillfactor = 45);

ALTER INDEX {schema}.live_pkey SET (fillfactor = 45);

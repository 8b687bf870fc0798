-- signal: store a signal for a job that has not ended. wake.sql has to follow when this is committed.
--   $1 id bigint  $2 name text  $3 value json
-- Rows: one: answer
--   0 stored   1 not needed: there was one before, or the job has stopped waiting   2 finished   3 not there
-- Locks: FOR KEY SHARE on the job. It waits for a transaction that ends the job or stores the same name.
-- Index: live_pkey, journal_step, finished_pkey.
WITH held AS MATERIALIZED (SELECT l.id, l.run_count FROM {schema}.live l WHERE l.id = $1::bigint FOR KEY SHARE OF l),
stored AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment)
  SELECT h.id, greatest(h.run_count, 0), 14, $2::text, $3::json FROM held h
  ON CONFLICT DO NOTHING
  RETURNING id)
SELECT CASE WHEN EXISTS (SELECT 1 FROM stored) THEN 0
            WHEN EXISTS (SELECT 1 FROM held) THEN 1
            WHEN EXISTS (SELECT 1 FROM {schema}.finished f WHERE f.id = $1::bigint) THEN 2
            ELSE 3 END::smallint AS answer

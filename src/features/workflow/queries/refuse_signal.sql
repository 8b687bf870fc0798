-- refuse_signal: put a signal aside whose value the handler can't read, so that another one can come. It may be sent again.
--   $1 worker text  $2 id bigint  $3 run int (run_count as claimed)  $4 name text
-- Rows: none.
-- Locks: FOR KEY SHARE on the job, and the signal.  Index: live_pkey, journal_step.
-- The value stays in the journal, under a name that no handler waits for.
WITH held AS MATERIALIZED (
  SELECT l.id
  FROM {schema}.live l
  WHERE l.id = $2::bigint AND l.run_count = $3::int AND l.claimed_by = $1::text AND l.state + 0 = 2
  FOR KEY SHARE OF l),
gone AS (
  DELETE FROM {schema}.journal s
  WHERE s.job_id = (SELECT h.id FROM held h) AND s.note = $4::text AND s.event > 12 AND s.event + 0 = 14 AND s.attachment IS NOT NULL
  RETURNING s.*),
kept AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, at, note, attachment)
  SELECT g.job_id, g.run_no, g.event, g.at, format('%s (refused, entry %s)', g.note, g.id), g.attachment FROM gone g)
SELECT FROM gone WHERE false

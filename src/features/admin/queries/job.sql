-- job: one job, pending, claimed or finished.
--   $1 id bigint
-- Rows: at most one, with the columns of the view jobs, pending_state and error.
-- Locks: none.  Index: live_pkey, finished_pkey, payload_pkey.
-- A person may have written an id into both tables. Then this returns the job that may still run.
SELECT j.*, r.pending_state, r.error
FROM (SELECT j.* FROM {schema}.jobs j WHERE j.id = $1::bigint ORDER BY j.finished_at NULLS FIRST LIMIT 1) j
LEFT JOIN LATERAL (
  {last_run}
  WHERE j.status = 'pending' OFFSET 0) r ON true

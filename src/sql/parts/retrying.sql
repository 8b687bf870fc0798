-- How many jobs of each kind wait for a retry. Only the journal tells that, so it reads a limited
-- number of the jobs that have run: the newest with failures, and the newest without.
-- It needs the bounds of parts/counted_kinds.sql.
-- Index: live_again, journal_run.
retrying AS MATERIALIZED (
  SELECT j.kind, count(*) AS jobs
  FROM bounds, (VALUES (true), (false)) p (has_failed)
  CROSS JOIN LATERAL (
    SELECT l.id, l.kind, l.state, l.run_count, l.failure_count, l.visible_at
    {again}
      AND l.id BETWEEN bounds.first_id AND bounds.last_id
    ORDER BY l.failure_count > 0 DESC, l.id DESC
    LIMIT 5000) j
  CROSS JOIN LATERAL (
    {last_run}
    {hint.keep_subquery}) run
  WHERE j.state < {state.claimed} AND run.pending_state = 'retrying'
  GROUP BY j.kind)

-- The claimed jobs. It needs a mark in `known`, such as that of parts/known.sql.
-- Index: live_running.
running AS MATERIALIZED (
  SELECT run.*
  FROM known, {schema}.time_ranges(known.mark, 'running') span
  CROSS JOIN LATERAL (
    SELECT run.id, run.run_count, run.kind, run.lane, run.claimed_by, run.claimed_at,
      run.claim_expires_at
    FROM {schema}.live run
    WHERE run.state = {state.claimed}
      AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
      AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
    ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
    {hint.keep_subquery}) run)

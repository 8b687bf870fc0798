{schema}.current_mark() mark_of_runs
CROSS JOIN LATERAL {schema}.time_ranges(mark_of_runs, 'running') span_of_runs
CROSS JOIN LATERAL (
  SELECT run.ctid, run.*
  FROM {schema}.live run
  WHERE run.state = {state.claimed}
    AND (coalesce(run.claimed_at, '-infinity'), run.id)
      >= (span_of_runs.first_at, span_of_runs.first_id)
    AND (coalesce(run.claimed_at, '-infinity'), run.id)
      <= (span_of_runs.last_at, span_of_runs.last_id)
  ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
  {hint.keep_subquery}) run

-- The rows of live that have ended a run: those with failures if `p.has_failed`, else the others.
-- Order them by both columns of live_again, or the planner may take live_pkey.
FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
WHERE l.run_count > (l.state = {state.claimed})::int
  -- ANY keeps the column in the order. Unlike BETWEEN, it lets a bound on the ID end the scan.
  AND (l.failure_count > 0) = ANY (ARRAY[p.has_failed])

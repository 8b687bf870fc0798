-- The rows of live that have ended a run: those with failures if `p.has_failed`, else the others. Index: live_again.
FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
WHERE l.run_count > (l.state = 2)::int AND (l.failure_count > 0) = p.has_failed

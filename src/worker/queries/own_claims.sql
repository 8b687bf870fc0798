-- own_claims: all claims of a worker, and which of its runs have completed their jobs in transactions of their handlers.
-- The worker finds claims whose reply was lost.
--   $1 worker text  $2 ids bigint[]  $3 runs int[] (the runs that it knows)
-- Rows: id, run_count, completed.  Locks: none.
-- Index: live_running, so the cost grows with the claims of all workers; finished_pkey,
--   journal_run.
WITH known AS MATERIALIZED (SELECT {schema}.current_mark() AS mark),
{running},
given AS MATERIALIZED (SELECT * FROM unnest($2::bigint[], $3::int[]) r (id, run_count))
SELECT run.id, run.run_count, false AS completed
FROM running run
WHERE run.claimed_by = $1::text
UNION ALL
SELECT r.id, r.run_count, true FROM given r
WHERE EXISTS (
  SELECT FROM {schema}.finished f
  WHERE f.id = r.id AND f.run_count = r.run_count AND f.claimed_by = $1::text
    AND f.outcome = {event.completed} {hint.keep_subquery})
UNION ALL
SELECT r.id, r.run_count, true FROM given r
WHERE EXISTS (
  SELECT FROM {schema}.journal e
  WHERE e.job_id = r.id AND e.run_no = r.run_count AND e.claimed_by = $1::text
    AND e.event = {event.completed} {hint.keep_subquery})

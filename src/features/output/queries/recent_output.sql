-- recent_output: the newest rows of a job's items.
--   $1 id bigint  $2 most bigint
-- Rows: job_id, run_no, last_no, after_run, after_no, at, items, steps; the newest first.  Locks: none.  Index: output_pkey.
SELECT o.job_id, o.run_no, o.last_no, o.after_run, o.after_no, o.at, o.items, o.steps
FROM {schema}.output o
WHERE o.job_id = $1::bigint AND o.run_no > 0
ORDER BY o.run_no DESC, o.last_no DESC
LIMIT $2::bigint

-- The job for which the schedule `own` skips its occurrences, if there is one: id, is_running.
-- A job with its dedup key stands for further occurrences only until it starts.
SELECT job.id, job.state = {state.claimed} AS is_running
FROM unnest(own.earlier_jobs || own.last_job) made (id)
CROSS JOIN LATERAL (
  SELECT unfinished.id, unfinished.state
  FROM {schema}.live unfinished
  WHERE unfinished.id = made.id
  {hint.keep_subquery}) job
WHERE own.skips_since IS NOT NULL
  AND own.paused_at IS NULL
  AND (NOT own.overlap
    OR own.dedup_key IS NOT NULL AND job.id = own.last_job AND job.state <> {state.claimed})
ORDER BY job.id
LIMIT 1

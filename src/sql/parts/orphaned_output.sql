-- Deletes the output of jobs that were discarded, or deleted by hand. Each check of a job comes at
-- twice the age of the last, so the cost does not grow with the history.
checked AS MATERIALIZED (
  SELECT e.ctid AS tid, e.job_id,
    EXISTS (SELECT FROM {schema}.live l WHERE l.id = e.job_id OFFSET 0) OR EXISTS (SELECT FROM {schema}.finished f WHERE f.id = e.job_id OFFSET 0) AS stays
  FROM {schema}.output e
  WHERE e.check_at >= (TABLE start) AND e.check_at < now()
  ORDER BY e.check_at
  LIMIT $2::int
  FOR UPDATE OF e SKIP LOCKED),
postponed AS (
  UPDATE {schema}.output o SET check_at = now() + greatest(now() - o.at, interval '10 minutes')
  WHERE o.ctid = ANY (ARRAY(SELECT c.tid FROM checked c WHERE c.stays))),
orphaned AS (
  DELETE FROM {schema}.output o WHERE o.job_id = ANY (ARRAY(SELECT c.job_id FROM checked c WHERE NOT c.stays)))

-- As dead_jobs.sql, for plain jobs of riverqueue. Their last version stays, as its history.
CREATE FUNCTION pg_temp.bury(
  first bigint, last bigint, jobs bigint, base bigint, dusk timestamptz, pause interval)
RETURNS void
LANGUAGE sql
AS $$
  INSERT INTO river_job (id, args, kind, max_attempts, created_at, scheduled_at)
  SELECT base + n, '{}', 'kind_' || n % 21, 25, dusk + pause * n, dusk + pause * n
  FROM generate_series(first, last) n;

  UPDATE river_job
  SET state = 'running', attempt = 1, attempted_at = scheduled_at
  WHERE id BETWEEN base + first AND base + last;

  UPDATE river_job
  SET state = 'completed', finalized_at = scheduled_at
  WHERE id BETWEEN base + first AND base + last;
$$;

-- change_pending: give pending jobs another priority, or postpone them.
--   $1 ids bigint[]
--   $2 runs int[]         for each id: the job is left alone unless it has had so many (NULL or none: any)
--   $3 may_touch bool     false leaves all jobs alone
--   $4 priority smallint  NULL: each keeps its own
--   $5 delay float8       seconds before which none is due. It takes only jobs without a run (NULL: they keep their times)
-- Rows: one per id: job, kind, due_in float8 (seconds, if it was changed), answer
--   0 changed   1 it is so already   2 claimed   3 it has had a run   4 finished   5 not there
--   6 busy: another transaction holds the row, or has just changed it; try again later
--   7 left alone
-- Locks: FOR NO KEY UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: live_pkey, finished_pkey.
-- A job keeps its age, and the time between its due time and its deadline.
WITH asked AS MATERIALIZED (
  SELECT given.id, job.kind, job.run_count, now() + make_interval(secs => $5::float8) AS due,
    CASE
      WHEN job.state IS NULL THEN NULL
      WHEN job.state = {state.claimed} THEN {change.running}
      WHEN NOT $3::bool OR job.run_count <> given.runs THEN {change.other_status}
      WHEN $5::float8 IS NOT NULL AND job.run_count > 0 THEN {change.has_begun}
      WHEN job.priority <> $4::smallint
        OR $5::float8 > 0 AND job.visible_at < now() + make_interval(secs => $5::float8) THEN {change.changed}
      ELSE {change.unchanged}
    END AS plan
  FROM (SELECT DISTINCT * FROM unnest($1::bigint[], $2::int[]) given (id, runs)) given
  LEFT JOIN LATERAL (SELECT job.* FROM {schema}.live job WHERE job.id = given.id OFFSET 0) job ON true
  ORDER BY given.id),
held AS MATERIALIZED (
  SELECT job.id, asked.due, (job.visible_at < asked.due) IS TRUE AS is_later
  FROM asked
  CROSS JOIN LATERAL (
    SELECT job.id, job.visible_at
    FROM {schema}.live job
    WHERE job.id = asked.id AND asked.plan = {change.changed}
      AND job.run_count + 0 = asked.run_count AND job.state + 0 < {state.claimed}
    FOR NO KEY UPDATE SKIP LOCKED) job),
changed AS (
  UPDATE {schema}.live job
  SET priority = coalesce($4::smallint, job.priority),
    state = CASE WHEN held.is_later THEN {state.scheduled} ELSE job.state END,
    visible_at = greatest(job.visible_at, held.due),
    start_by = CASE
      WHEN held.is_later AND isfinite(job.visible_at) THEN job.start_by + (held.due - job.visible_at)
      ELSE job.start_by
    END,
    -- A job that is still delayed has no position yet, and must not stop its lane by getting one.
    keeps_place = CASE
      WHEN held.is_later AND (job.state < {state.scheduled} OR job.visible_at <= now()) THEN true
      ELSE job.keeps_place
    END
  FROM held
  WHERE job.id = ANY (ARRAY[held.id])
  RETURNING job.id, (extract(epoch FROM job.visible_at) - extract(epoch FROM now()))::float8 AS due_in)
SELECT asked.id AS job, asked.kind, changed.due_in,
  CASE
    WHEN asked.plan = {change.changed} AND changed.id IS NULL
      THEN {schema}.want_job(asked.id, {change.busy})
    WHEN asked.plan IS NOT NULL THEN asked.plan
    WHEN EXISTS (SELECT FROM {schema}.finished ended WHERE ended.id = asked.id OFFSET 0)
      THEN {change.already_finished}
    ELSE {change.not_found}
  END::smallint AS answer
FROM asked
LEFT JOIN changed ON changed.id = asked.id

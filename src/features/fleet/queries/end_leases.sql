-- end_leases: let the leases of a worker end now, unless it is live. Recovery does the rest.
--   $1 worker text
-- Rows: one: is_live bool; claims bigint (the jobs that it has); skipped bigint (those that
--   recovery could not lock); holder int (the process that locks one of those, if it is known).
-- Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: live_running; live_pkey;
--   worker_pkey.
WITH asked AS MATERIALIZED (
  SELECT {schema}.is_live_worker($1::text) AS is_live),
claims AS MATERIALIZED (
  SELECT run.id, run.xmax AS locker, run.claim_expires_at > now() AS has_lease
  FROM {schema}.current_mark() known,
    {schema}.time_ranges(known, 'running') span,
    LATERAL (
      SELECT run.id, run.xmax, run.claim_expires_at
      FROM {schema}.live run
      WHERE run.state = {state.claimed} AND run.claimed_by = $1::text
        AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
        AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
      {hint.keep_subquery}) run),
-- Recovery takes this lock, which the open transaction of a step or a signal keeps from it.
held AS MATERIALIZED (
  SELECT claims.locker
  FROM asked, claims
  WHERE NOT asked.is_live AND NOT EXISTS (
    SELECT FROM {schema}.live run
    WHERE run.id = claims.id
    FOR UPDATE SKIP LOCKED)),
-- A weaker lock is enough here. So such a job is recovered as soon as that transaction has ended.
ended AS (
  UPDATE {schema}.live job
  SET claim_expires_at = now()
  WHERE job.id = ANY (ARRAY(
    SELECT run.id
    FROM asked, claims
    CROSS JOIN LATERAL (
      SELECT run.id
      FROM {schema}.live run
      WHERE run.id = claims.id AND claims.has_lease AND NOT asked.is_live
        AND run.state + 0 = {state.claimed} AND run.claimed_by = $1::text
      FOR NO KEY UPDATE SKIP LOCKED) run)))
SELECT (SELECT asked.is_live FROM asked) AS is_live,
  (SELECT count(*) FROM claims) AS claims,
  (SELECT count(*) FROM held) AS skipped,
  (SELECT {schema}.row_holder(held.locker) FROM held LIMIT 1) AS holder

-- end_leases: let the leases of a worker end now, unless it is live. Recovery does the rest.
--   $1 worker text
-- Rows: one: is_live bool; claims bigint (the jobs that it has); skipped bigint (those whose leases go on, because they are locked).
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: live_lease, all of it; live_pkey; worker_pkey.
WITH asked AS MATERIALIZED (
  SELECT {schema}.is_live_worker($1::text) AS is_live),
claims AS MATERIALIZED (
  SELECT run.id, run.claim_expires_at > now() AS has_lease
  FROM {schema}.live run
  WHERE run.state = {state.claimed} AND run.claimed_by = $1::text),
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
      FOR NO KEY UPDATE SKIP LOCKED) run))
  RETURNING job.id)
SELECT (SELECT asked.is_live FROM asked) AS is_live,
  count(*) AS claims,
  count(*) FILTER (WHERE claims.has_lease) - (SELECT count(*) FROM ended) AS skipped
FROM claims

-- workers: which workers hold claims?
-- Rows: worker text, is_live bool, claims, expired bigint, lease_left float8 (seconds of the claim that runs out first; negative: it has),
--   kinds text[], at most 20 of them.  By worker.  Locks: none.  Index: live_running, worker_pkey.
--   oldest_job bigint, oldest_kind text, oldest_ran float8   the oldest claim and its age in seconds. NULL: a worker of version 5
--     made it, which stores no time
WITH
{known},
{running}
SELECT l.claimed_by AS worker, count(*) AS claims, count(*) FILTER (WHERE l.claim_expires_at < now()) AS expired,
  (extract(epoch FROM min(l.claim_expires_at)) - extract(epoch FROM now()))::float8 AS lease_left,
  (array_agg(DISTINCT l.kind))[1:20] AS kinds,
  (array_agg(l.id ORDER BY l.claimed_at, l.id))[1] AS oldest_job,
  (array_agg(l.kind ORDER BY l.claimed_at, l.id))[1] AS oldest_kind,
  (extract(epoch FROM now()) - extract(epoch FROM min(l.claimed_at)))::float8 AS oldest_ran,
  {schema}.is_live_worker(l.claimed_by) AS is_live
FROM running l
GROUP BY l.claimed_by ORDER BY l.claimed_by

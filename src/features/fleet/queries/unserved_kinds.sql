-- unserved_kinds: the kinds that have unfinished jobs, and no live worker.
-- Rows: kind text, in order.
-- Locks: none.  Index: live_ready, live_lanes and live_scheduled, a few entries for each kind;
--   live_running and worker_pkey, all of them.
WITH
{known},
{counted_kinds},
{running},
served AS MATERIALIZED (
  SELECT unnest(alive.kinds) COLLATE "C" AS kind
  FROM {schema}.worker alive
  WHERE alive.expires_at > now())
SELECT kinds.kind
FROM known, kinds
-- CASE fixes the order, so that no index is read for a kind with workers.
WHERE CASE
  WHEN kinds.kind IN (SELECT served.kind FROM served) THEN false
  ELSE (
    SELECT pending.ready + pending.scheduled > 0
    FROM {schema}.count_pending(known.mark, kinds.kind, kinds.last_due, most => 1) pending)
END
UNION
SELECT run.kind FROM running run WHERE run.kind NOT IN (SELECT served.kind FROM served)
ORDER BY 1

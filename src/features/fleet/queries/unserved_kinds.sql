-- unserved_kinds: the kinds that have unfinished jobs, and no live worker.
-- Rows: kind text, in order.  Locks: none.  Index: live_ready, live_lanes and live_scheduled, one entry for each kind; live_lease and
--   worker_pkey, all of them.
WITH RECURSIVE
{pending_kinds}
SELECT k.kind FROM (
  SELECT kind FROM ready UNION SELECT kind FROM in_lanes UNION SELECT kind FROM scheduled
  UNION SELECT l.kind FROM {schema}.live l WHERE l.state = {state.claimed}) k
WHERE k.kind IS NOT NULL
EXCEPT
SELECT unnest(w.kinds) COLLATE "C" FROM {schema}.worker w WHERE w.expires_at > now()
ORDER BY 1

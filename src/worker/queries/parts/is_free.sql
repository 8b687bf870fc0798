-- False if a concurrent transaction has locked or changed the row `ready`.
-- Say another worker has claimed job 7 since our snapshot. SKIP LOCKED alone would follow the row
-- to its new version and lock that. This is slow, and keeps the owner from settling job 7. So this
-- looks at `xmax`, the last transaction that has locked or changed the row.
-- It is only a hint, because it misses the locks of subtransactions.
--   $12 passes_busy bool   pass over such rows. If false, each row counts as free
(ready.xmax = 0
  -- An enqueue that holds the row is asked to leave it alone next time.
  OR {schema}.may_be_held(ready.id, ready.dedup_key) AND {schema}.lock_or_want(ready.id)
  OR NOT $12::bool
  -- A row may keep the lock of the transaction that wrote it.
  OR ready.xmax = ready.xmin
  -- That transaction had ended by our snapshot: it is none of the next 100,000 to begin, and it was
  -- not in progress.
  OR age(ready.xmax)
      NOT BETWEEN -100000 AND (SELECT age(xid(pg_snapshot_xmax(pg_current_snapshot()))))
    AND ready.xmax <> ALL (ARRAY(SELECT xid(pg_snapshot_xip(pg_current_snapshot())))))

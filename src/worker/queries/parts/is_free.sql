-- Passes over rows that a concurrent transaction has locked or changed. SKIP LOCKED alone would follow a row that another worker has
-- claimed since our snapshot, and lock it. That is slow, and keeps its owner from settling it.
--   $15 passes_busy bool
-- It is a hint: it misses the locks of subtransactions. A row may keep the lock of the transaction that wrote it.
-- An enqueue that holds the row is asked to leave it alone next time.
(r.xmax = 0 OR {schema}.may_be_held(r.id, r.dedup_key) AND {schema}.lock_or_want(r.id)
 OR NOT $15::bool OR r.xmax = r.xmin
 OR age(r.xmax) NOT BETWEEN -100000 AND (SELECT age(xid(pg_snapshot_xmax(pg_current_snapshot()))))
    AND r.xmax <> ALL (ARRAY(SELECT xid(pg_snapshot_xip(pg_current_snapshot())))))

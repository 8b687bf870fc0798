-- find_steps: are the steps there that a run has stored in transactions of its handler?
--   $1 id bigint  $2 names text[]  $3 xids bigint[]  $4 row_xids bigint[]  as store_steps has returned them
--   $5 reads_journal bool  look for the rows of other transactions, which a failover may have lost after their commit
-- Rows: name text, is_there bool, is_open bool (it is neither committed nor rolled back).  Locks: none.  Index: journal_step.
-- Trap: under SERIALIZABLE, transactions that read the journal and also write to it conflict with each other. So the status of the
--   writer answers wherever it can.
SELECT s.name,
  CASE WHEN s.xid = txid_current_if_assigned() THEN txid_status(s.row_xid) = 'in progress'
       WHEN NOT $5::bool THEN txid_status(s.row_xid) = 'committed'
       ELSE (SELECT true FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
             WHERE e.job_id = $1::bigint AND e.note BETWEEN s.name AND s.name AND e.event > {event.before_steps} AND (e.event = {event.signal}) = false
             ORDER BY e.note LIMIT 1) END IS TRUE AS is_there,
  -- A snapshot may count its own transaction as ended.
  CASE WHEN s.xid IS DISTINCT FROM txid_current_if_assigned() AND txid_visible_in_snapshot(s.xid, txid_current_snapshot()) THEN false
       ELSE txid_status(s.row_xid) IS DISTINCT FROM 'aborted' END AS is_open
FROM unnest($2::text[], $3::bigint[], $4::bigint[]) s (name, xid, row_xid)

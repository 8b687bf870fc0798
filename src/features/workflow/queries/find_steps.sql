-- find_steps: are the steps there that a run has stored in transactions of its handler?
--   $1 id bigint  $2 names text[]  $3 xids bigint[]  their transactions
-- Rows: name text, is_there bool, is_open bool (its transaction has not ended).  Locks: none.  Index: journal_step.
SELECT s.name, e.id IS NOT NULL AS is_there, NOT txid_visible_in_snapshot(s.xid, txid_current_snapshot()) AS is_open
FROM unnest($2::text[], $3::bigint[]) s (name, xid)
LEFT JOIN LATERAL (
  SELECT e.id FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
  WHERE e.job_id = $1::bigint AND e.note BETWEEN s.name AND s.name AND e.event > 12 AND (e.event = 14) = false
  ORDER BY e.note LIMIT 1) e ON true

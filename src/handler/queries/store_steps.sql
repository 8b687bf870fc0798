-- store_steps: store the results of steps, if their runs still have their jobs. It may be sent again.
--   $1 worker text  $2 ids bigint[]  $3 runs int[] (run_count as claimed)  $4 names text[]
--   $5 results json[] (NULL: a wait for the signal of this name has ended without one)  $6 parts_of text[]
--   $7 began timestamptz[] (from check_claims, or NULL)  $8 last_steps text[] (as in check_claims)
-- Rows: one per step, in the order of the input: answer, result, xid (of this transaction), row_xid (of the savepoint, if any)
--   0 stored
--   1 there already: `result` is what was stored, by an earlier attempt or, for the end of a wait, by the sender of the signal
--   2 lost: the claim is not this run's any more, or a failover has lost its last step. Nothing was stored
--   3 again: another transaction has just stored this name, and this statement can't see it yet
-- Locks: FOR KEY SHARE on the jobs, which lets renewals pass. It waits for a transaction that stores the same name.
-- Index: live_pkey; journal_step only for a last step, and for a step that was not stored.
-- Trap: under SERIALIZABLE, a scan of all of live or any read of the journal would conflict with the steps of other jobs.
WITH asked AS MATERIALIZED (
  SELECT * FROM unnest($2::bigint[], $3::int[], $4::text[], $5::json[], $6::text[], $7::timestamptz[], $8::text[])
    WITH ORDINALITY a (id, run, name, result, part_of, began, last_step, nth)),
held AS MATERIALIZED (
  SELECT a.*
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT l.id FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.id BETWEEN a.id AND a.id AND l.run_count = a.run AND l.claimed_by = $1::text AND l.state + 0 = {state.claimed}
    ORDER BY l.id LIMIT 1 FOR KEY SHARE OF l) l
  WHERE CASE WHEN a.last_step IS NULL THEN true ELSE (
    SELECT true FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = a.id AND e.note BETWEEN a.last_step AND a.last_step AND e.event > {event.before_steps} AND (e.event = {event.signal}) = false
    ORDER BY e.note LIMIT 1) END),
stored AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, at, note, attachment, part_of, claimed_at)
  SELECT h.id, h.run, CASE WHEN h.result IS NULL THEN {event.signal} ELSE {event.step} END, statement_timestamp(), h.name, h.result, h.part_of, h.began
  FROM held h ORDER BY h.id, h.name
  ON CONFLICT DO NOTHING
  RETURNING job_id, note, event = {event.signal} AS is_signal, xmin::text::bigint AS writer)
SELECT CASE WHEN s.writer IS NOT NULL THEN {step.stored}
            WHEN NOT EXISTS (SELECT 1 FROM held h WHERE h.nth = a.nth) THEN {step.lost}
            WHEN e.id IS NOT NULL THEN {step.earlier}
            ELSE {step.again} END::smallint AS answer, e.attachment AS result, txid_current() AS xid,
  -- xmin has only the lower 32 bits.
  txid_current() + ((s.writer - txid_current()) & 4294967295) AS row_xid
FROM asked a
LEFT JOIN LATERAL (
  SELECT s.writer FROM stored s WHERE s.job_id = a.id AND s.note = a.name AND s.is_signal = (a.result IS NULL) LIMIT 1) s ON true
LEFT JOIN LATERAL (
  SELECT e.* FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
  WHERE s.writer IS NULL AND e.job_id = a.id AND e.note BETWEEN a.name AND a.name
    AND e.event > {event.before_steps} AND (e.event = {event.signal}) = (a.result IS NULL)
  ORDER BY e.note LIMIT 1) e ON true
ORDER BY a.nth

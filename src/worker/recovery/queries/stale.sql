-- stale: find claims of other workers whose lease has run out. The caller decides what happens to them: recover.sql.
--   $1 most int      rows per pass
--   $2 worker text   this worker, whose own claims are left alone
-- Rows: id, run_count, kind, failure_count (before this failure), claimed_by, at (now); the longest expired first.
--   resets   only failures in a row count for its kind, and the lost run has stored a step. Then
--     failure_count is 0
--   was_suspect   it was claimed as a suspected poison job
--   in_a_row      its kind counts only failures in a row
--   attempts, delay (after this failure), least_delay, jitter   the policy of its kind. Without a
--     delay, it has the default one
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits. Locked rows do not count, so they hide no
--   other claims. It finds those that only signals or steps hold, so that recover.sql can make
--   their senders give way.
-- Index: live_running, live_pkey, policy_pkey; journal_step for such kinds.
WITH known AS MATERIALIZED (SELECT {schema}.current_mark() AS mark),
{running}
SELECT s.id, s.run_count, s.kind, f.failure_count, s.claimed_by, now() AS at, r.resets,
  s.losses >= {losses.of_suspect} AS was_suspect, p.in_a_row,
  p.attempts, p.delays[least(greatest(f.failure_count, 0), cardinality(p.delays) - 1) + 1] AS delay, p.least_delay, p.jitter
FROM (
  SELECT s.id, s.run_count, s.kind, s.failure_count, s.claimed_by, s.losses
  FROM {schema}.live s
  WHERE s.id = ANY (ARRAY(
      SELECT run.id
      FROM running run
      WHERE run.claim_expires_at < now() AND run.claimed_by <> $2::text))
    -- Its worker may have renewed or ended it meanwhile.
    AND s.state {hint.no_index} = {state.claimed} AND s.claim_expires_at < now()
  ORDER BY s.claim_expires_at
  LIMIT $1::int
  FOR NO KEY UPDATE OF s SKIP LOCKED) s
LEFT JOIN LATERAL (SELECT * FROM {schema}.policy p WHERE p.kind = s.kind OFFSET 0) p ON true
CROSS JOIN LATERAL (
  SELECT CASE WHEN p.in_a_row AND s.failure_count > 0 THEN (
    SELECT e.id FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = s.id AND e.event > {event.before_steps}
      AND e.run_no + 0 = s.run_count AND e.event + 0 IN ({event.step}, {event.children}) AND e.part_of IS NULL
    ORDER BY e.note LIMIT 1) IS NOT NULL
    ELSE false END AS resets
  OFFSET 0) r
CROSS JOIN LATERAL (SELECT CASE WHEN r.resets THEN 0 ELSE s.failure_count END AS failure_count) f

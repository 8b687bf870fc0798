-- check_claims: do these runs still have their jobs? A run asks before it begins a step.
--   $1 worker text  $2 ids bigint[]  $3 runs int[] (run_count as claimed)
--   $4 last_steps text[]  the last step that each run has stored, or NULL
-- Rows: one per run, in the order of the input: cancelled bool; lease float8, the seconds that are left (NULL: the claim is lost);
--   at timestamptz, which counts as the beginning of the step; has_lost_step bool: a failover has lost that step, but not the claim.
-- Locks: none.  Index: live_pkey, wake_pkey, journal_step.
-- Trap: this also runs in handlers' transactions, without our session settings. The order makes it use the indexes.
SELECT l.cancel_requested_at IS NOT NULL OR (
    -- A cancel has met a lock on the job.
    SELECT true FROM {schema}.wake w, generate_series(1, (SELECT 1)) in_order
    WHERE w.job_id BETWEEN r.id AND r.id AND w.cancels > false ORDER BY w.job_id LIMIT 1) IS NOT NULL AS cancelled,
  extract(epoch FROM l.claim_expires_at)::float8 - extract(epoch FROM clock_timestamp())::float8 AS lease,
  statement_timestamp() AS at,
  CASE WHEN r.last_step IS NULL THEN false ELSE (
    SELECT true FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = r.id AND e.note BETWEEN r.last_step AND r.last_step AND e.event > {event.before_steps} AND (e.event = {event.signal}) = false
    ORDER BY e.note LIMIT 1) IS NULL END AS has_lost_step
FROM unnest($2::bigint[], $3::int[], $4::text[]) WITH ORDINALITY r (id, run_count, last_step, nth)
LEFT JOIN LATERAL (
  SELECT l.cancel_requested_at, l.claim_expires_at
  FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
  WHERE l.id BETWEEN r.id AND r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = {state.claimed}
  ORDER BY l.id LIMIT 1) l ON true
ORDER BY r.nth

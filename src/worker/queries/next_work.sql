-- next_work: is there work other than ready jobs, and when will there be some?
--
-- Nothing notifies a worker at the moment when a job becomes due or a lease runs out. So the worker
-- asks before it sleeps. If a retry is due in 12 s and a lease of another worker ends in 25 s, it
-- wakes up after 12 s, and need not poll in between.
--
--   $1 kinds text[]       registered kinds
--   $2 worker text        its own leases don't count
--   $3 horizon float8     seconds. The worker asks again within them, so it needs no later due time
-- Rows: one:
--   wakes bool            the table `wake` has rows, so the wait of a job may be over
--   due bool              a scheduled job is due already, or waits for this worker to try if it
--                         can read it: promote
--   stale bool            a lease of another worker has run out: recover
--   next_due float8       seconds until the next scheduled job is due. NULL: none is, up to the
--                         horizon
--   next_expiry float8    seconds until the next lease of another worker ends. NULL: there is none
--   at timestamptz        now
-- Locks: none.
-- Index: live_scheduled (two probes per kind), live_running, wake_order (one probe),
--   live_unreadable (one probe per kind).
WITH known AS MATERIALIZED (SELECT {schema}.current_mark() AS mark),
{running}
SELECT EXISTS (
    SELECT 1
    FROM known
    CROSS JOIN LATERAL {schema}.xid_ranges(known.mark, 'wake') span
    CROSS JOIN LATERAL (
      SELECT 1
      FROM {schema}.wake wake, {hint.in_index_order}
      WHERE wake.xid BETWEEN span.first_xid AND span.last_xid
      ORDER BY wake.xid
      LIMIT 1) wake) AS wakes,

  EXISTS (
    SELECT 1
    FROM known
    CROSS JOIN unnest($1::text[]) asked (kind)
    CROSS JOIN LATERAL {schema}.time_ranges(known.mark, 'scheduled', asked.kind) span
    CROSS JOIN LATERAL (
      SELECT 1
      FROM {schema}.live job
      WHERE job.state = {state.scheduled}
        AND job.kind = asked.kind
        AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
        AND job.visible_at <= least(span.last_at, now())
      ORDER BY job.visible_at, job.id
      LIMIT 1) overdue)
  OR EXISTS (
    SELECT 1
    FROM unnest($1::text[]) asked (kind),
      (SELECT $2::text) reader (name),
      known,
      {schema}.time_ranges(known.mark, 'unreadable', asked.kind) span
    CROSS JOIN LATERAL (
      SELECT 1
      {untried}
      ORDER BY untried.kind, untried.unreadable_at
      LIMIT 1) job) AS due,

  leases.stale,

  (SELECT min(extract(epoch FROM upcoming.visible_at) - extract(epoch FROM now()))::float8
   FROM unnest($1::text[]) asked (kind)
   CROSS JOIN LATERAL (
     SELECT job.visible_at
     FROM {schema}.live job
     WHERE job.state = {state.scheduled}
       AND job.kind = asked.kind
       AND job.visible_at > now()
       -- Trap: a wait that has ended early leaves an entry at its timeout, which no mark can pass
       -- yet. Without the horizon, this reads all that an old snapshot keeps of those.
       AND job.visible_at <= now() + make_interval(secs => $3::float8)
     ORDER BY job.kind, job.visible_at
     LIMIT 1) upcoming) AS next_due,

  -- The times are subtracted as numbers, because one may be 'infinity'.
  (extract(epoch FROM leases.next_end) - extract(epoch FROM now()))::float8 AS next_expiry,
  now() AS at
FROM (
  SELECT bool_or(run.claim_expires_at < now()) IS TRUE AS stale,
    min(run.claim_expires_at) FILTER (WHERE run.claim_expires_at >= now()) AS next_end
  FROM running run
  WHERE run.claimed_by <> $2::text) leases

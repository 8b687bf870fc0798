-- next_work: is there work other than ready jobs, and when will there be some?
--
-- Nothing notifies a worker at the moment when a job becomes due or a lease runs out. So the worker
-- asks before it sleeps. If a retry is due in 12 s and a lease of another worker ends in 25 s, it
-- wakes up after 12 s, and need not poll in between.
--
--   $1 kinds text[]       registered kinds
--   $2 worker text        its own leases don't count
--   $3 look_back float8   seconds, for `due` and `stale`: what is older is not read. NULL: no bound
--   $4 horizon float8     seconds until the worker asks again: leases that end later are not read
-- Rows: one:
--   wakes bool            the table `wake` has rows, so the wait of a job may be over
--   due bool              a scheduled job is due already, or waits for this worker to try if it
--                         can read it: promote
--   stale bool            a lease of another worker has run out: recover
--   next_due float8       seconds until the next scheduled job is due. NULL: there is none
--   next_expiry float8    seconds until the next lease of another worker ends. NULL: none does
--                         within the horizon
--   at timestamptz        now
-- Locks: none.
-- Index: live_scheduled (two probes per kind), live_lease (two probes), wake_pkey (one probe),
--   live_unreadable (one probe per kind).
SELECT (SELECT wake.job_id FROM {schema}.wake wake ORDER BY wake.job_id LIMIT 1) IS NOT NULL
    AS wakes,

  EXISTS (
    SELECT 1
    FROM unnest($1::text[]) asked (kind)
    CROSS JOIN LATERAL (
      SELECT 1
      FROM {schema}.live job
      WHERE job.state = {state.scheduled}
        AND job.kind = asked.kind
        AND job.visible_at >= coalesce(now() - make_interval(secs => $3::float8), '-infinity')
        AND job.visible_at <= now()
      ORDER BY job.kind, job.visible_at
      LIMIT 1) overdue)
  OR EXISTS (
    SELECT 1
    FROM unnest($1::text[]) asked (kind),
      (SELECT $2::text, coalesce(now() - make_interval(secs => $3::float8), '-infinity'))
        reader (name, since)
    CROSS JOIN LATERAL (
      SELECT 1
      {untried}
      ORDER BY untried.kind, untried.unreadable_at
      LIMIT 1) job) AS due,

  EXISTS (
    SELECT 1
    FROM {schema}.live run
    WHERE run.state = {state.claimed}
      AND run.claim_expires_at < now()
      AND run.claim_expires_at >= coalesce(now() - make_interval(secs => $3::float8), '-infinity')
      AND run.claimed_by <> $2::text) AS stale,

  (SELECT min(extract(epoch FROM upcoming.visible_at) - extract(epoch FROM now()))::float8
   FROM unnest($1::text[]) asked (kind)
   CROSS JOIN LATERAL (
     SELECT job.visible_at
     FROM {schema}.live job
     WHERE job.state = {state.scheduled}
       AND job.kind = asked.kind
       AND job.visible_at > now()
     ORDER BY job.kind, job.visible_at
     LIMIT 1) upcoming) AS next_due,

  (SELECT (extract(epoch FROM run.claim_expires_at) - extract(epoch FROM now()))::float8
   FROM {schema}.live run
   WHERE run.state = {state.claimed}
     AND run.claim_expires_at >= now()
     -- Trap: the index keeps the entries of jobs that are done, until vacuum removes them or an old
     -- snapshot ends. Their leases would end minutes from now. Without the horizon, this reads them
     -- all (100,000: 170 ms).
     AND run.claim_expires_at <= now() + make_interval(secs => $4::float8)
     AND run.claimed_by <> $2::text
   ORDER BY run.claim_expires_at
   LIMIT 1) AS next_expiry,

  now() AS at

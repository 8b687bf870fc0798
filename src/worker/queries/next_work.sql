-- next_work: is there work other than ready jobs, and when will there be some?
--   $1 kinds text[]        registered kinds
--   $2 worker text
--   $3 look_back float8    seconds (as stale.sql), for due and stale
--   $4 horizon float8      seconds until the worker asks again: leases that end later are not read
-- Rows: one:
--   due bool              a scheduled one is due already: promote
--   stale bool            a claim of another worker has run out: recover
--   wakes bool            the table `wake` has rows
--   next_due float8       seconds until the next scheduled one is due (NULL: none)
--   next_expiry float8    seconds until the next lease of another worker ends (NULL: none within the horizon)
--   at timestamptz        now
-- Trap: the lease index keeps entries of jobs that are done, until vacuum removes them or an old snapshot ends. Their leases
--   would end minutes from now. Without the horizon this reads them all (100,000: 170 ms).
-- Locks: none.  Index: live_scheduled (two probes per kind), live_lease (two probes), wake_pkey (one probe).
SELECT (SELECT w.job_id FROM {schema}.wake w ORDER BY w.job_id LIMIT 1) IS NOT NULL AS wakes,
       EXISTS (
         SELECT 1 FROM unnest($1::text[]) k (kind)
         CROSS JOIN LATERAL (
           SELECT 1 FROM {schema}.live s
           WHERE s.state = {state.scheduled} AND s.kind = k.kind
             AND s.visible_at >= coalesce(now() - make_interval(secs => $3::float8), '-infinity') AND s.visible_at <= now()
           ORDER BY s.kind, s.visible_at LIMIT 1) s) AS due,
       EXISTS (
         SELECT 1 FROM {schema}.live s
         WHERE s.state = {state.claimed} AND s.claim_expires_at < now()
           AND s.claim_expires_at >= coalesce(now() - make_interval(secs => $3::float8), '-infinity') AND s.claimed_by <> $2::text) AS stale,
       (SELECT min(extract(epoch FROM n.visible_at) - extract(epoch FROM now()))::float8 FROM unnest($1::text[]) k (kind)
        CROSS JOIN LATERAL (
          SELECT s.visible_at FROM {schema}.live s WHERE s.state = {state.scheduled} AND s.kind = k.kind AND s.visible_at > now()
          ORDER BY s.kind, s.visible_at LIMIT 1) n) AS next_due,
       (SELECT (extract(epoch FROM s.claim_expires_at) - extract(epoch FROM now()))::float8 FROM {schema}.live s
        WHERE s.state = {state.claimed} AND s.claim_expires_at >= now()
          AND s.claim_expires_at <= now() + make_interval(secs => $4::float8) AND s.claimed_by <> $2::text
        ORDER BY s.claim_expires_at LIMIT 1) AS next_expiry,
       now() AS at

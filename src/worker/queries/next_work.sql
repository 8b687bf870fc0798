-- next_work: what is there to do, and when? A worker asks before it goes to sleep.
--   $1 kinds text[]        registered kinds
--   $2 worker text
--   $3 look_back float8    seconds (as stale.sql), for due and stale
--   $4 horizon float8      seconds until the worker asks again: leases that end later are not read
--   $5 open text[]         those of the kinds of which more may run, for ready
--   $6 skip bigint[]       jobs that a claim leaves alone (as claim.sql)
--   $7 suspect bool        count suspects as ready (as claim.sql)
--   $8 finds_lanes bool    answer `lanes`
--   $9 finds_wakes bool    answer `wakes`
-- Rows: one: ready bool   a claim of the open kinds would find a job now
--   due bool              a scheduled one is due already: promote
--   stale bool            a claim of another worker has run out: recover
--   lanes bool            some of the kinds have limits or ready jobs in lanes, so claims have to go through the lanes
--   wakes bool            the table `wake` has rows
--   next_due float8       seconds until the next scheduled one is due (NULL: none)
--   next_expiry float8    seconds until the next lease of another worker ends (NULL: none within the horizon)
--   at timestamptz        now
-- Trap: the lease index keeps entries of jobs that are done, until vacuum removes them or an old snapshot ends. Their leases
--   would end minutes from now. Without the horizon this reads them all (100,000: 170 ms).
-- priority >= 0, as in claim. Otherwise a row that was written by hand would stay ready, and no claim would find it.
-- Locks: none.  Index: live_ready, live_lanes (one probe per kind), live_scheduled (two probes), live_lease (two probes);
--   kind_state_pkey, all of it; wake_pkey (one probe).
SELECT EXISTS (
         SELECT 1 FROM unnest($5::text[]) k (kind)
         CROSS JOIN LATERAL (
           SELECT 1 FROM {schema}.live r
           WHERE r.state = {state.ready} AND r.kind = k.kind AND r.priority >= 0 AND r.id <> ALL ($6::bigint[])
             AND ($7::bool OR r.losses < 2)
           ORDER BY r.kind, r.priority, r.created_at, r.id LIMIT 1) r
         WHERE k.kind <> ALL (
           {closed_kinds})) AS ready,
       $8::bool AND EXISTS (
         SELECT 1 FROM unnest($1::text[]) k (kind)
         WHERE EXISTS (SELECT 1 FROM {schema}.live w WHERE w.state = {state.ready_in_lane} AND w.kind = k.kind OFFSET 0)
           OR EXISTS (SELECT 1 FROM {schema}.kind_state p WHERE p.kind = k.kind AND p.needs = 1 OFFSET 0)) AS lanes,
       $9::bool AND (SELECT w.job_id FROM {schema}.wake w ORDER BY w.job_id LIMIT 1) IS NOT NULL AS wakes,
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

-- diagnose: read what the server shows of its own state and the queue's.
-- Rows: one, whose columns are the facts in src/features/doctor/queries/facts.rs.
-- Locks: none.  Index: live_ready, live_again, live_scheduled, live_running, finished_age,
--   live_pkey, finished_pkey, journal_pkey, throughput_pkey.
-- For an operator's call, not for a loop. Every role can read the views here. Without pg_read_all_stats the server hides what other
-- users' sessions do; these sessions are counted.
WITH
{known},
{counted_kinds},
{running},
-- The first jobs of each kind that are due. The kinds share what the doctor reads.
share AS MATERIALIZED (SELECT greatest(25000 / greatest(count(*), 1), 200)::int AS most FROM kinds),
due AS MATERIALIZED (
  SELECT job.*
  FROM known, kinds, share, {schema}.first_due_now(known.mark, kinds.kind, share.most) found
  CROSS JOIN LATERAL (
    SELECT job.id, job.kind, job.state, job.lane, job.created_at, job.visible_at, job.claimed_at
    FROM {schema}.live job
    WHERE job.id = found.id
    {hint.keep_subquery}) job),
due_kinds AS MATERIALIZED (
  SELECT job.kind,
    min(job.visible_at) FILTER (WHERE job.state = {state.ready}) AS plain_since,
    min(job.visible_at) FILTER (WHERE job.state = {state.ready} OR NOT EXISTS (
      SELECT FROM {schema}.lane cooling
      WHERE cooling.kind IN (job.kind, '') AND cooling.lane = job.lane
        AND cooling.cools_until > now()
      {hint.keep_subquery})) AS uncooled_since,
    array_agg(DISTINCT job.lane) FILTER (WHERE job.lane > '') AS lanes,
    (array_agg(job.id) FILTER (WHERE job.state = {state.ready}))[1:1]
      || (array_agg(job.id) FILTER (WHERE job.state = {state.ready_in_lane}))[1:100]
      || (array_agg(job.id) FILTER (WHERE job.state = {state.scheduled}))[1:1] AS first_jobs,
    count(*) >= (SELECT share.most FROM share) AS is_cut
  FROM due job
  GROUP BY job.kind),
-- The oldest jobs of all kinds. Beside many dead rows, those above stand in for them.
oldest AS MATERIALIZED (
  (SELECT job.id, job.kind, job.state, job.lane, job.created_at, job.visible_at, job.claimed_at
   FROM {schema}.live job
   WHERE (SELECT (known.mark).xid IS NULL FROM known)
   ORDER BY job.id
   LIMIT 25000)
  UNION ALL
  SELECT * FROM due WHERE (SELECT (known.mark).xid IS NOT NULL FROM known)),
served_lanes AS MATERIALIZED (
  SELECT f.kind, f.lane FROM {schema}.finished f
  WHERE f.status = ANY ('{{status.completed},{status.dead},{status.cancelled}}'::smallint[]) AND f.finished_at > now() - interval '10 minutes' AND f.lane > ''
    AND (f.status < {status.cancelled} OR f.claimed_at > now() - interval '10 minutes')
  GROUP BY f.kind, f.lane)
SELECT now() AS at,
  (SELECT max(m.version) FROM {schema}.migration m) AS version,
  (SELECT held.transactions FROM {schema}.horizon_age() held) AS horizon_transactions,
  x.seconds AS transaction_seconds, x.who AS transaction_who,
  (SELECT count(*) FROM pg_catalog.pg_stat_activity a
   WHERE a.query = '<insufficient privilege>' AND a.datname = current_database()) AS hidden,
  (SELECT string_agg(format('%s (%s, %s transactions behind)', s.slot_name,
       CASE WHEN s.active THEN 'in use' ELSE 'nobody uses it' END, age(s.xmin)), ', ' ORDER BY s.slot_name)
   FROM pg_catalog.pg_replication_slots s
   WHERE s.xmin IS NOT NULL AND (NOT s.active OR age(s.xmin) > 1000000)) AS slots,
  -- The server does not say which database a standby is for.
  (SELECT string_agg(format('%s (%s transactions behind)', a.application_name, age(a.backend_xmin)), ', ')
   FROM pg_catalog.pg_stat_activity a
   WHERE a.datid IS NULL AND a.usesysid IS NOT NULL AND age(a.backend_xmin) > 1000000) AS standbys,
  p.seconds AS prepared_seconds, p.who AS prepared_who,
  coalesce(t.n_live_tup, 0) AS live_rows, coalesce(t.n_dead_tup, 0) AS dead_rows,
  pg_catalog.pg_relation_size(c.oid) AS bytes, pg_catalog.pg_indexes_size(c.oid) AS index_bytes,
  current_setting('autovacuum')::bool AND current_setting('track_counts')::bool AS autovacuum,
  (SELECT n.setting::bigint FROM pg_catalog.pg_settings n WHERE n.name = 'autovacuum_naptime') AS naptime,
  coalesce(c.reloptions, '{}') AS options,
  coalesce((SELECT o.option_value::bool FROM pg_catalog.pg_options_to_table(c.reloptions) o
            WHERE o.option_name = 'autovacuum_enabled'), true) AS autovacuum_live,
  (SELECT count(*) FROM running l WHERE l.claim_expires_at < now()) AS expired,
  ARRAY(
    SELECT format('%s (jobs: %s)', run.claimed_by, count(*))
    FROM running run
    WHERE run.claim_expires_at >= now()
    GROUP BY run.claimed_by
    HAVING NOT {schema}.is_live_worker(run.claimed_by)
    ORDER BY run.claimed_by
    LIMIT 20) AS lost_workers,
  ARRAY(SELECT k.kind FROM due_kinds k
    WHERE k.uncooled_since < now() - interval '1 minute'
      AND NOT EXISTS (SELECT FROM {schema}.kind_state s WHERE s.kind = k.kind AND (s.paused_at IS NOT NULL OR s.cools_until > now()))
      AND NOT EXISTS (SELECT FROM running h WHERE h.kind = k.kind AND h.claim_expires_at >= now())
      AND NOT EXISTS (SELECT FROM due b
        WHERE b.state = {state.scheduled} AND b.kind = k.kind
          AND b.claimed_at > now() - interval '10 minutes' {hint.keep_subquery})
      AND NOT EXISTS (
        SELECT
        FROM known, kinds,
          {schema}.first_due_later(known.mark, kinds.kind, kinds.last_due, most => NULL) b
        WHERE kinds.kind = k.kind AND b.claimed_at > now() - interval '10 minutes'
        {hint.keep_subquery})
      AND NOT EXISTS (SELECT FROM {schema}.throughput t WHERE t.minute > now() - interval '10 minutes' AND t.kind = k.kind)
      -- A live worker is not to blame if limits hold back the first jobs.
      AND CASE WHEN EXISTS (SELECT FROM {schema}.worker w WHERE w.expires_at > now() AND k.kind = ANY (w.kinds)) THEN EXISTS (
        SELECT FROM unnest(k.first_jobs) j (id)
        WHERE ({schema}.waits_for(j.id)).reason IN ('free worker', 'newer worker')) ELSE true END
    ORDER BY k.kind) AS unserved,
  ARRAY(SELECT s.kind || s.remark FROM (
      SELECT p.kind, '' AS remark FROM {schema}.kind_state p WHERE p.paused_at IS NOT NULL
      UNION ALL
      SELECT p.kind, ' (it cools down)' FROM {schema}.kind_state p WHERE p.cools_until > now()
      UNION ALL
      SELECT k.kind, ' (its limit is 0)' FROM due_kinds k
      CROSS JOIN LATERAL (SELECT coalesce((SELECT n.names FROM {schema}.kind_state n WHERE n.kind = k.kind), ARRAY[k.kind])) n (names)
      CROSS JOIN LATERAL {schema}.limits_of_kind(k.kind) c
      WHERE c.in_all = 0 OR c.per_lane = 0 AND EXISTS (
        SELECT FROM unnest(k.lanes) j (lane)
        WHERE NOT EXISTS (
          SELECT FROM {schema}.limits o
          WHERE o.kind = ANY (n.names) AND o.lane = j.lane AND o.per_lane IS NOT NULL OFFSET 0))) s
    WHERE s.kind IN (SELECT kind FROM due_kinds)
    ORDER BY s.kind) AS paused,
  o.seconds AS run_seconds, o.who AS run_who,
  -- Workers that seem to have no free slot: it would have taken the job that waits.
  ARRAY(SELECT format('%s (%s jobs)', w.worker, w.jobs) FROM (
      SELECT l.claimed_by AS worker, count(*) AS jobs, max(l.claimed_at) AS latest
      FROM running l WHERE l.claim_expires_at >= now() GROUP BY l.claimed_by) w
    LEFT JOIN {schema}.worker d ON d.name = w.worker
    WHERE w.latest < now() - interval '1 minute' AND w.jobs >= coalesce(d.slots, 0)
      AND EXISTS (SELECT FROM due_kinds r WHERE r.plain_since < now() - interval '1 minute'
        AND (d.name IS NULL OR r.kind = ANY (d.kinds))
        AND NOT EXISTS (SELECT FROM {schema}.kind_state s WHERE s.kind = r.kind AND (s.paused_at IS NOT NULL OR s.cools_until > now())))
    ORDER BY w.worker LIMIT 20) AS full_workers,
  -- Kinds whose jobs fail again and again, each with the last error of its newest one. They are among the oldest that have run.
  ARRAY(SELECT format('%s (jobs: %s%s; the last error of job %s: %s)', g.kind, g.jobs,
      CASE WHEN g.is_cut THEN '+' END, g.newest, g.error)
    FROM (
      SELECT j.kind, count(*) AS jobs, max(j.id) AS newest,
        (array_agg(left(r.error, 200) ORDER BY j.id DESC))[1] AS error,
        bool_or(j.is_cut OR bounds.is_cut) AS is_cut
      FROM bounds, (VALUES (true), (false)) p (has_failed)
      CROSS JOIN LATERAL (
        SELECT l.*, count(*) OVER () = 10000 AS is_cut
        FROM (
          SELECT l.id, l.kind, l.state, l.run_count, l.failure_count, l.visible_at
          {again}
            AND l.id BETWEEN bounds.first_id AND bounds.last_id
          ORDER BY l.failure_count > 0, l.id LIMIT 10000) l) j
      CROSS JOIN LATERAL (
        {last_run}
        OFFSET 0) r
      WHERE j.state < {state.claimed} AND greatest(j.run_count, j.failure_count) >= 5 AND r.error IS NOT NULL
        AND (j.failure_count >= 5 OR 5 <= (
          SELECT (a.attachment -> 'failed' ->> 0)::bigint FROM {schema}.journal a, generate_series(1, (SELECT 1)) in_order
          WHERE r.step IS NOT NULL AND a.job_id = j.id AND CASE WHEN a.part_of = r.step THEN a.attachment::text ^@ '{"failed"' END
          ORDER BY a.id DESC LIMIT 1))
      GROUP BY j.kind) g
    ORDER BY g.jobs DESC, g.kind LIMIT 20) AS failing,
  -- Schedules that store no jobs, each with the reason.
  ARRAY(
    SELECT format('%s: %s', own.name, CASE
      WHEN own.problem IS NOT NULL THEN own.problem
      WHEN own.declared IS NOT NULL AND NOT own.is_made_by_hand AND NOT EXISTS (
        SELECT FROM {schema}.worker alive WHERE alive.schedules -> own.name IS NOT NULL)
      THEN 'no running worker declares it'
      ELSE 'its time has come, and no worker with the feature `schedules` has stored its job' END)
    FROM {schema}.schedule own
    WHERE own.paused_at IS NULL
      AND (own.problem IS NOT NULL
        OR coalesce(own.next_at, own.counts_from) < now() - interval '5 minutes')
    ORDER BY own.name
    LIMIT 20) AS stopped_schedules,
  -- Schedules that skip their occurrences. A job may run for a little longer than its interval.
  ARRAY(
    SELECT format('%s: it skips its occurrences until job %s has %s', own.name, skipped.id,
      CASE WHEN own.overlap THEN 'started' ELSE 'ended' END)
    FROM {schema}.schedule own
    CROSS JOIN LATERAL (
      {skipped_for}) skipped
    WHERE NOT skipped.is_running OR own.skips_since < now() - interval '5 minutes'
    ORDER BY own.name
    LIMIT 20) AS skipping_schedules,
  -- Schedules whose definition is not that of a worker, for longer than a rollout takes.
  ARRAY(
    SELECT format('%s: the worker %s declares it in another way', own.name, min(alive.name))
    FROM {schema}.worker alive
    CROSS JOIN jsonb_each(alive.schedules) named
    JOIN {schema}.schedule own ON own.name = named.key
    WHERE alive.expires_at > now()
      AND alive.started_at < now() - interval '1 day'
      AND (named.value ->> 'hash')::bigint
        IS DISTINCT FROM hashtextextended(own.declared, own.revision)
    GROUP BY own.name
    ORDER BY own.name
    LIMIT 20) AS odd_schedules,
  -- Name, times and zone of each schedule, one after another.
  ARRAY(SELECT t.part FROM {schema}.schedule s, unnest(ARRAY[s.name, s.times, s.zone]) WITH ORDINALITY t (part, nth)
    WHERE s.problem IS NULL AND s.retired_at IS NULL ORDER BY s.name, t.nth) AS schedule_times,
  -- Lanes that have not started a job for 10 minutes, each with the reason. Their jobs are among the oldest ones.
  ARRAY(SELECT format('%s of %s (jobs: %s%s; the oldest waits for: %s)', w.lane, w.kind, w.jobs,
      (SELECT '+' FROM known
       WHERE CASE
         WHEN (known.mark).xid IS NULL THEN (SELECT count(*) FROM oldest) = 25000
         ELSE (SELECT k.is_cut FROM due_kinds k WHERE k.kind = w.kind)
       END),
      ({schema}.waits_for(w.oldest)).reason)
    FROM (
      SELECT r.kind, r.lane, count(*) AS jobs, min(r.visible_at) AS since, max(r.claimed_at) AS claimed_at,
        (array_agg(r.id ORDER BY r.created_at, r.id))[1] AS oldest
      FROM oldest r
      WHERE r.state = {state.ready_in_lane} AND r.lane IS NOT NULL GROUP BY r.kind, r.lane) w
    WHERE greatest(w.since, w.claimed_at) < now() - interval '10 minutes'
      AND NOT EXISTS (SELECT FROM {schema}.kind_state s WHERE s.kind = w.kind AND s.paused_at IS NOT NULL)
      AND NOT EXISTS (
        SELECT FROM {schema}.live b
        WHERE b.state > {state.ready} AND b.run_count > 0 AND b.kind = w.kind AND b.lane = w.lane
          -- With the list of states, the time bounds the scan of live_begun.
          AND b.state = ANY ('{{state.scheduled},{state.claimed}}')
          AND {schema}.begun_key(b.state, b.visible_at, b.claimed_at)
            > now() - interval '10 minutes'
          AND b.claimed_at > now() - interval '10 minutes'
        {hint.keep_subquery})
      AND NOT EXISTS (SELECT FROM served_lanes s WHERE s.kind = w.kind AND s.lane = w.lane)
    ORDER BY w.since LIMIT 20) AS waiting_lanes,
  -- Ordered lanes that a dead job has stopped. Only a kind with limits can have any.
  ARRAY(SELECT format('%s of %s (job %s)', stopped.lane, limited.kind, stopped.job)
    FROM {schema}.kind_state limited, {schema}.stopped_lanes(limited.kind) stopped
    WHERE limited.needs > {needs.nothing}
    ORDER BY stopped.job LIMIT 20) AS stopped_lanes,
  current_setting('synchronous_commit') AS commits, current_setting('fsync')::bool AS fsync,
  current_setting('server_encoding') AS encoding,
  (SELECT citus.extversion FROM pg_catalog.pg_extension citus WHERE citus.extname = 'citus') AS citus,
  w.connections, w.role_connections, w.database_connections,
  (current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
   - coalesce(current_setting('reserved_connections', true)::int, 0))::bigint AS room,
  (SELECT o.rolconnlimit::bigint FROM pg_catalog.pg_roles o
   WHERE o.rolname = session_user AND o.rolconnlimit >= 0 AND NOT o.rolsuper) AS role_room,
  (SELECT d.datconnlimit::bigint FROM pg_catalog.pg_database d
   WHERE d.datname = current_database() AND d.datconnlimit >= 0) AS database_room
FROM pg_catalog.pg_class c
LEFT JOIN pg_catalog.pg_stat_all_tables t ON t.relid = c.oid
LEFT JOIN LATERAL (
  SELECT extract(epoch FROM clock_timestamp() - a.xact_start)::float8 AS seconds,
    format('process %s of %s (%s), %s', a.pid, a.usename, a.application_name, a.state) AS who
  FROM pg_catalog.pg_stat_activity a
  WHERE a.pid <> pg_catalog.pg_backend_pid() AND a.datname = current_database() AND a.backend_type = 'client backend'
    AND (a.backend_xmin IS NOT NULL OR a.backend_xid IS NOT NULL)
  ORDER BY a.xact_start LIMIT 1) x ON true
LEFT JOIN LATERAL (
  SELECT extract(epoch FROM clock_timestamp() - g.prepared)::float8 AS seconds, format('%s of %s', g.gid, g.owner) AS who
  FROM pg_catalog.pg_prepared_xacts g WHERE g.database = current_database()
  ORDER BY g.prepared LIMIT 1) p ON true
LEFT JOIN LATERAL (
  SELECT extract(epoch FROM now() - l.claimed_at)::float8 AS seconds,
    format('job %s (%s) on worker %s', l.id, l.kind, l.claimed_by) AS who
  FROM running l WHERE l.claim_expires_at >= now() AND l.claimed_at IS NOT NULL
  ORDER BY l.claimed_at LIMIT 1) o ON true
-- The server hides the type of a session if it hides everything else of it.
CROSS JOIN LATERAL (
  SELECT count(*) AS connections,
    count(*) FILTER (WHERE b.usesysid = (SELECT o.oid FROM pg_catalog.pg_roles o WHERE o.rolname = session_user))
      AS role_connections,
    count(*) FILTER (WHERE b.datname = current_database()) AS database_connections
  FROM pg_catalog.pg_stat_activity b
  WHERE b.datid IS NOT NULL AND coalesce(b.backend_type, 'client backend') = 'client backend') w
WHERE c.oid = E'{schema_in_text}.live'::pg_catalog.regclass

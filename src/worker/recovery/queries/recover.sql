-- recover: put jobs back whose lease ran out, or end them as dead, as the caller decided about what stale.sql found.
--   $1 ids bigint[]  $2 runs int[] (run_count as found)  $3 claimants text[]
--   $4 dead bool[]         end it: it has no attempt left
--   $5 delay float8[]      seconds until it may run again (0: ready at once)
--   $6 suspects bool[]     the job becomes a suspect, even after its first loss
--   $7 resets bool[]       its earlier failures no longer count
--   $8 last_item bigint    the highest number that an item of output can have
-- Rows: the jobs that were still as found, still expired and not locked: id, run_count, kind, delay;
--   vacated text    the kind for whose limits it counted; '*' in a shared lane, or if it has several names
--   parent bigint   the job that may go on, because this one has ended. wake.sql has to follow when this is committed.
--   status smallint  its status now:
--   0 pending   4 dead   5 cancelled, because someone had asked for that, whatever the caller decided
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input; never waits.
-- Index: live_pkey, kind_state_pkey, policy_pkey.
-- Writes journal (event 9), or finished (outcome 9); wanted_lock for a locked row; output.
-- A job that was claimed too late keeps its deadline, because no handler has begun.
-- One that was fetched ahead may not have begun. Whatever the caller decided, it is ready at once,
-- without a failure and with its deadline (migrations/functions/fetch_ahead.sql).
-- least(), greatest() and ON CONFLICT are for rows that were written by hand, as in settle.
WITH held AS MATERIALIZED (
  SELECT l.id, l.run_count AS lost_run, l.kind AS output_kind,
         {schema}.with_origin(l.origins, l.kind, l.lane) AS output_origins,
         l.claimed_by, l.is_ahead, (NOT l.is_ahead)::int AS failed, v.suspect, v.resets,
         CASE WHEN l.is_ahead THEN 0 ELSE v.delay END AS delay,
         CASE WHEN l.cancel_requested_at IS NOT NULL THEN {status.cancelled}
              WHEN v.dead AND NOT l.is_ahead THEN {status.dead} END AS status,
         format('lease expired at %s, held by %s%s',
                to_char(l.claim_expires_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'), l.claimed_by,
                CASE WHEN l.is_ahead THEN '; no failure, because it was fetched ahead' END) AS note
  FROM unnest($1::bigint[], $2::int[], $3::text[], $4::bool[], $5::float8[], $6::bool[], $7::bool[])
    v (id, run_count, claimed_by, dead, delay, suspect, resets)
  CROSS JOIN LATERAL (
    SELECT l.*, (l.ahead_run = l.run_count) IS TRUE AS is_ahead FROM {schema}.live l
    WHERE l.id = v.id AND l.run_count = v.run_count AND l.claimed_by = v.claimed_by
      AND l.state + 0 = {state.claimed} AND l.claim_expires_at < now()
    FOR UPDATE SKIP LOCKED) l),
gone AS (
  DELETE FROM {schema}.live j USING held h WHERE h.status IS NOT NULL AND j.id = ANY (ARRAY[h.id])
  RETURNING j.*, h.status, {event.stale_recovered} AS outcome, h.failed, NULL::json AS new_carry,
    h.note, NULL::json AS attachment, NULL::text AS failed_step, h.delay),
stored AS (
  {finish}
  ON CONFLICT DO NOTHING
  RETURNING id),
back AS (
  UPDATE {schema}.live j SET
    state            = CASE WHEN h.delay > 0 THEN {state.scheduled} ELSE {ready} END,
    visible_at       = clock_timestamp() + make_interval(secs => h.delay),
    failure_count    = CASE WHEN h.resets THEN 0 ELSE greatest(least(j.failure_count, greatest(j.run_count, 1) - 1), 0) END + h.failed,
    losses           = CASE WHEN h.is_ahead THEN greatest(j.losses, 1)
                            ELSE greatest(least(j.losses, 32766), h.suspect::int) + 1 END,
    start_by         = {schema}.next_deadline(
      j.kind, j.start_by, j.visible_at,
      has_begun => (h.is_ahead OR j.start_by < j.claimed_at) IS NOT TRUE),
    claimed_by       = NULL,
    claim_expires_at = NULL
  FROM held h
  WHERE h.status IS NULL AND j.id = ANY (ARRAY[h.id])
  RETURNING j.id, j.kind, j.run_count, j.lane, j.claimed_at, h.claimed_by, h.delay, h.note),
noted AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, note)
  SELECT id, greatest(run_count, 0), {event.stale_recovered}, claimed_by, claimed_at, note FROM back
  UNION ALL
  SELECT id, greatest(run_count, 0), {event.stale_recovered}, claimed_by, claimed_at, note FROM gone WHERE id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING),
-- Nobody knows what the lost run had in its buffer. So a row without items ends its output, in
-- which readers find a gap. A job that had stored nothing also needs its head row.
gaps AS (
  INSERT INTO {schema}.output (job_id, run_no, last_no, after_run, after_no, bytes, bytes_so_far,
    items, steps)
  SELECT held.id, held.lost_run, $8::bigint, held.lost_run, $8::bigint, 0,
    coalesce((
      SELECT newest.bytes_so_far
      FROM {schema}.output newest
      WHERE newest.job_id = held.id
      ORDER BY newest.run_no DESC, newest.last_no DESC
      LIMIT 1), 0),
    '[]', '[]'
  FROM held
  WHERE held.lost_run > 0
  ON CONFLICT DO NOTHING),
heads AS (
  INSERT INTO {schema}.output (job_id, run_no, last_no, check_at, kind, origins)
  SELECT held.id, 0, 0, now() + interval '10 minutes', held.output_kind, held.output_origins
  FROM held
  ON CONFLICT DO NOTHING),
missed AS MATERIALIZED (
  SELECT {schema}.want_job(job.id)
  FROM unnest($1::bigint[], $2::int[]) found (id, run_count)
  CROSS JOIN LATERAL (
    SELECT job.id FROM {schema}.live job
    WHERE job.id = found.id AND job.run_count = found.run_count
      AND (job.claim_expires_at < now()) IS TRUE
    OFFSET 0) job
  WHERE found.id NOT IN (SELECT held.id FROM held))
SELECT id, run_count, kind, status::smallint AS status, delay,
  CASE WHEN lane IS NULL THEN NULL
       WHEN lane ^@ '/' OR (SELECT s.names IS NOT NULL FROM {schema}.kind_state s WHERE s.kind = r.kind) THEN '*' ELSE kind END AS vacated, parent
FROM (SELECT id, run_count, kind, status, delay, lane, parent FROM gone UNION ALL SELECT id, run_count, kind, {status.pending}, delay, lane, NULL FROM back) r
-- The server runs `missed` only if something reads it.
WHERE (SELECT count(*) FROM missed) >= 0

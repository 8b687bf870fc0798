-- recover: put jobs back whose lease ran out, or end them as dead, as the caller decided about what stale.sql found.
--   $1 ids bigint[]  $2 runs int[] (run_count as found)  $3 claimants text[]
--   $4 dead bool[]         end it: it has no attempt left
--   $5 delay float8[]      seconds until it may run again (0: ready at once)
--   $6 suspects bool[]     the job becomes a suspect, even after its first loss
--   $7 resets bool[]       its earlier failures no longer count
-- Rows: the jobs that were still as found, still expired and not locked: id, run_count, kind, delay;
--   vacated text    the kind for whose limits it counted; '*' in a shared lane, or if it has several names
--   parent bigint   the job that may go on, because this one has ended. wake.sql has to follow when this is committed.
--   status smallint  its status now:
--   0 pending   4 dead   5 cancelled, because someone had asked for that, whatever the caller decided
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input; never waits.  Index: live_pkey, kind_state_pkey.
-- Writes journal (event 9), or finished (outcome 9).
-- A job that was claimed too late keeps its deadline, because no handler has begun.
-- least(), greatest() and ON CONFLICT are for rows that were written by hand, as in settle.
WITH held AS MATERIALIZED (
  SELECT l.id, l.claimed_by, v.delay, v.suspect, v.resets,
         CASE WHEN l.cancel_requested_at IS NOT NULL THEN 5 WHEN v.dead THEN 4 END AS status,
         format('lease expired at %s, held by %s',
                to_char(l.claim_expires_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'), l.claimed_by) AS note
  FROM unnest($1::bigint[], $2::int[], $3::text[], $4::bool[], $5::float8[], $6::bool[], $7::bool[])
    v (id, run_count, claimed_by, dead, delay, suspect, resets)
  CROSS JOIN LATERAL (
    SELECT l.* FROM "venturi".live l
    WHERE l.id = v.id AND l.run_count = v.run_count AND l.claimed_by = v.claimed_by
      AND l.state + 0 = 2 AND l.claim_expires_at < now()
    FOR UPDATE SKIP LOCKED) l),
gone AS (
  DELETE FROM "venturi".live j USING held h WHERE h.status IS NOT NULL AND j.id = ANY (ARRAY[h.id])
  RETURNING j.*, h.status, 9 AS outcome, 1 AS failed, NULL::json AS new_carry, h.note, NULL::json AS attachment, h.delay),
stored AS (
  -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
  --   status, outcome      as in finished
  --   failed int           1 if this end is a failure
  --   new_carry json       NULL: the carry stays
  --   note, attachment     of the last run
  -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows are the columns that a job takes along as they are, from live to finished and back.
  -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
  -- because of least(), greatest() and coalesce().
  -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
  INSERT INTO "venturi".finished (id, created_at, visible_at, finished_at, run_count, failure_count,
    priority, status, outcome, claimed_by, claimed_at, carry, note, attachment, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
  SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
    greatest(least(failure_count, run_count - failed), 0) + failed,
    greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
    is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
  FROM gone
  ON CONFLICT DO NOTHING
  RETURNING id),
back AS (
  UPDATE "venturi".live j SET
    state            = CASE WHEN h.delay > 0 THEN 1 ELSE CASE WHEN lane > '' THEN -1 ELSE 0 END END,
    visible_at       = clock_timestamp() + make_interval(secs => h.delay),
    failure_count    = CASE WHEN h.resets THEN 0 ELSE greatest(least(j.failure_count, greatest(j.run_count, 1) - 1), 0) END + 1,
    losses           = greatest(least(j.losses, 32766), h.suspect::int) + 1,
    start_by         = CASE WHEN j.start_by < j.claimed_at THEN j.start_by END,
    claimed_by       = NULL,
    claim_expires_at = NULL
  FROM held h
  WHERE h.status IS NULL AND j.id = ANY (ARRAY[h.id])
  RETURNING j.id, j.kind, j.run_count, j.lane, j.claimed_at, h.claimed_by, h.delay, h.note),
noted AS (
  INSERT INTO "venturi".journal (job_id, run_no, event, claimed_by, claimed_at, note)
  SELECT id, greatest(run_count, 0), 9, claimed_by, claimed_at, note FROM back
  UNION ALL
  SELECT id, greatest(run_count, 0), 9, claimed_by, claimed_at, note FROM gone WHERE id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING)
SELECT id, run_count, kind, status::smallint AS status, delay,
  CASE WHEN lane IS NULL THEN NULL
       WHEN lane ^@ '/' OR (SELECT s.names IS NOT NULL FROM "venturi".kind_state s WHERE s.kind = r.kind) THEN '*' ELSE kind END AS vacated, parent
FROM (SELECT id, run_count, kind, status, delay, lane, parent FROM gone UNION ALL SELECT id, run_count, kind, 0, delay, lane, NULL FROM back) r

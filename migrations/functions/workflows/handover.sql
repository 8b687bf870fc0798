-- A job that continues as a new one, its successor. The journal of each has an entry with the ID of the other.

-- The schedules that have stored this job, and still count it as an overlap.
CREATE OR REPLACE FUNCTION {schema}.schedules_of(job bigint) RETURNS text[]
LANGUAGE plpgsql STABLE
SET enable_bitmapscan = on
AS $venturi_schedules_of$
BEGIN
  RETURN ARRAY(SELECT s.name FROM schedule s WHERE (s.earlier_jobs || s.last_job) @> ARRAY[job]);
END
$venturi_schedules_of$;

-- Locks the other rows that a handover changes: the job's once keys, its unfinished children and its schedule. Returns false if one is busy.
CREATE OR REPLACE FUNCTION {schema}.lock_for_handover(job bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_for_handover$
DECLARE
  schedules CONSTANT text[] := schedules_of(job);
BEGIN
  RETURN (SELECT count(*) FROM once o WHERE o.job_id = job)
       = (SELECT count(*) FROM (SELECT FROM once o WHERE o.job_id = job FOR UPDATE SKIP LOCKED) locked)
     AND (SELECT count(*) FROM live c WHERE c.parent = job AND c.cancel_requested_at IS NULL)
       = (SELECT count(*) FROM (SELECT FROM live c WHERE c.parent = job AND c.cancel_requested_at IS NULL FOR NO KEY UPDATE SKIP LOCKED) locked)
     AND cardinality(schedules)
       = (SELECT count(*) FROM (
            SELECT FROM schedule s WHERE schedules <> '{}' AND s.name = ANY (schedules) FOR NO KEY UPDATE SKIP LOCKED) locked);
END
$venturi_lock_for_handover$;

-- Gives the once keys of a job to its successor, with the IDs of its signals.
CREATE OR REPLACE FUNCTION {schema}.pass_on_keys(job bigint, successor bigint, next_kind text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_pass_on_keys$
BEGIN
  -- The kind was renamed. Senders find the successor under either name, whichever version of the code they have.
  INSERT INTO once (kind, key, job_id, lane, expires_at, is_over)
  SELECT DISTINCT ON (o.key) next_kind, o.key, job, o.lane, o.expires_at, o.is_over FROM once o
  WHERE o.job_id = job AND is_once_key(o.key) AND o.kind <> next_kind COLLATE "C"
    AND NOT EXISTS (
      SELECT FROM once taken
      WHERE taken.kind = next_kind COLLATE "C" AND taken.key = o.key AND holds_key(taken.job_id, o.key, true)
      {hint.keep_subquery})
  ON CONFLICT (kind, key) DO UPDATE SET job_id = job;
  PERFORM remember_signal_ids(job, NULL, true);
  UPDATE once o SET job_id = successor, lane = (SELECT l.lane FROM live l WHERE l.id = successor)
  WHERE o.job_id = job AND is_once_key(o.key);
END
$venturi_pass_on_keys$;

-- Moves the unread signals of a job to its successor. They keep their order and their times, and are numbered from 1.
-- A move writes no large value again. A plain signal that came too late stays, or it would pass for the first one of the successor.
CREATE OR REPLACE FUNCTION {schema}.pass_on_signals(job bigint, successor bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_pass_on_signals$
BEGIN
  UPDATE journal e SET job_id = successor, run_no = 0, note = signal_note(m.name, m.nth::int)
  FROM (
    SELECT s.tid, u.name, row_number() OVER (PARTITION BY u.name ORDER BY u.nth) AS nth
    FROM unread_signals(job) u
    CROSS JOIN LATERAL (SELECT s.ctid AS tid FROM journal s WHERE s.job_id = job AND s.id = u.entry AND s.claimed_at IS NULL {hint.keep_subquery}) s) m
  -- Trap: only a plain equality joins by TID. With ANY, the server reads the journals of all jobs.
  WHERE e.ctid = m.tid;
END
$venturi_pass_on_signals$;

-- Fails if `push_or_start` has given the key of a job to a new one, after the job had closed its series.
-- A successor would be a second chain, and no key would reach it.
CREATE OR REPLACE FUNCTION {schema}.refuse_if_replaced(job bigint) RETURNS void
LANGUAGE plpgsql STABLE
AS $venturi_refuse_if_replaced$
BEGIN
  IF NOT EXISTS (SELECT FROM once o WHERE o.job_id = job AND is_once_key(o.key)) AND EXISTS (
    SELECT FROM journal e
    WHERE e.job_id = job AND e.event {hint.no_index} = {event.signal} AND e.attachment IS NULL AND e.part_of IS NOT NULL)
  THEN
    RAISE EXCEPTION 'venturi: job % has closed a series, and a new job has taken its key; let it complete', job
      USING ERRCODE = '22023';
  END IF;
END
$venturi_refuse_if_replaced$;

-- Stores the successor of a job. The caller has locked the job FOR UPDATE under the fence of its claim, so no signal is on its way.
-- It then completes the job, or deletes it if `is_discarded`. The journal is deleted here then, because the caller's snapshot still
-- has the signals that were moved. Returns the successor. NULL means that another row is busy, and that nothing was changed.
-- `next_lane` is the lane of the successor's task. It counts only if the job has none.
CREATE OR REPLACE FUNCTION {schema}.hand_over(
  job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_hand_over$
DECLARE
  is_large  CONSTANT boolean := octet_length(next_payload::text) > 1024;
  schedules CONSTANT text[] := schedules_of(job);
  ending    record;
  successor bigint;
  adopted   bigint;
BEGIN
  IF NOT lock_for_handover(job) THEN
    RETURN NULL;
  END IF;
  SELECT l.run_count, l.priority, l.trace, l.unique_key, l.origins,
    coalesce(nullif(l.lane, ''), next_lane) AS lane,
    -- The job of a schedule is as old as the time that it is for.
    CASE WHEN schedules <> '{}' THEN l.created_at ELSE now() END AS created_at
  INTO STRICT ending
  FROM live l WHERE l.id = job;
  IF ending.unique_key IS NOT NULL THEN
    PERFORM refuse_if_replaced(job);
  END IF;
  INSERT INTO live AS j (state, lane, kind, priority, payload, trace, unique_key, origins, created_at)
    VALUES (CASE WHEN ending.lane IS NULL THEN {state.ready} ELSE {state.ready_in_lane} END, ending.lane, next_kind, ending.priority,
            CASE WHEN NOT is_large THEN next_payload END, ending.trace, ending.unique_key, ending.origins, ending.created_at)
    RETURNING j.id INTO successor;
  PERFORM link_successor(job, successor);
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (successor, next_payload);
  END IF;
  INSERT INTO journal (job_id, run_no, event, note, attachment, part_of)
    VALUES (successor, 0, {event.step}, 'continue_as (predecessor)', json_build_object('predecessor', job), 'continue_as');
  PERFORM pass_on_keys(job, successor, next_kind);
  PERFORM pass_on_signals(job, successor);
  -- So that a cancel of the successor reaches them.
  UPDATE live c SET parent = successor WHERE c.parent = job AND c.cancel_requested_at IS NULL;
  GET DIAGNOSTICS adopted = ROW_COUNT;
  -- So that it counts as an overlap.
  UPDATE schedule s SET earlier_jobs = array_replace(s.earlier_jobs, job, successor), last_job = CASE s.last_job WHEN job THEN successor ELSE s.last_job END
  -- Trap: an empty array implies the condition of any partial index, so the planner may read one whole.
  WHERE schedules <> '{}' AND s.name = ANY (schedules);
  IF is_discarded THEN
    DELETE FROM journal e WHERE e.job_id = job;
  ELSE
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
      VALUES (job, ending.run_count, {event.step}, clock_timestamp(), 'continue_as (successor)',
              json_build_object('successor', successor, 'children', adopted), 'continue_as')
      ON CONFLICT DO NOTHING;
  END IF;
  RETURN successor;
END
$venturi_hand_over$;

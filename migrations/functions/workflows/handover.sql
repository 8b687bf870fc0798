-- In a handover, a job continues as a new one, its successor. The journal of each of the two has an
-- entry with the ID of the other.

-- The schedules that have stored this job, and still count it as an overlap.
CREATE OR REPLACE FUNCTION {schema}.schedules_of(job bigint) RETURNS text[]
LANGUAGE plpgsql STABLE
SET enable_bitmapscan = on
AS $venturi_schedules_of$
BEGIN
  RETURN ARRAY(
    SELECT own.name
    FROM schedule own
    WHERE (own.earlier_jobs || own.last_job) @> ARRAY[job]);
END
$venturi_schedules_of$;

-- Locks the other rows that a handover changes: the job's once keys, its unfinished children and
-- its schedule. Returns false if one of these rows is busy.
CREATE OR REPLACE FUNCTION {schema}.lock_for_handover(job bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_for_handover$
DECLARE
  schedules CONSTANT text[] := schedules_of(job);
BEGIN
  -- In each table, the rows that it could lock must be as many as there are.
  RETURN
    (SELECT count(*) FROM once own WHERE own.job_id = job) = (
      SELECT count(*)
      FROM (
        SELECT FROM once own
        WHERE own.job_id = job
        FOR UPDATE SKIP LOCKED) locked)

    AND (
      SELECT count(*)
      FROM live child
      WHERE child.parent = job AND child.cancel_requested_at IS NULL
    ) = (
      SELECT count(*)
      FROM (
        SELECT FROM live child
        WHERE child.parent = job AND child.cancel_requested_at IS NULL
        FOR NO KEY UPDATE SKIP LOCKED) locked)

    -- The test for an empty array is for the planner, as in `hand_over`.
    AND cardinality(schedules) = (
      SELECT count(*)
      FROM (
        SELECT FROM schedule own
        WHERE schedules <> '{}' AND own.name = ANY (schedules)
        FOR NO KEY UPDATE SKIP LOCKED) locked);
END
$venturi_lock_for_handover$;

-- Gives the once keys of a job to its successor, with the IDs of its signals.
CREATE OR REPLACE FUNCTION {schema}.pass_on_keys(
  job bigint, successor bigint, next_kind text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_pass_on_keys$
BEGIN
  -- If the kind was renamed, each key gets a row under the new name, too. Senders then find the
  -- successor under either name, whichever version of the code they have.
  INSERT INTO once (kind, key, job_id, lane, expires_at, is_over)
  SELECT DISTINCT ON (own.key) next_kind, own.key, job, own.lane, own.expires_at, own.is_over
  FROM once own
  WHERE own.job_id = job
    AND own.kind <> next_kind COLLATE "C"
    AND NOT EXISTS (
      SELECT FROM once taken
      WHERE taken.kind = next_kind COLLATE "C"
        AND taken.key = own.key
        AND holds_key(taken.job_id, own.key, until_ended => true)
      {hint.keep_subquery})
  ON CONFLICT (kind, key) DO UPDATE SET job_id = job;

  PERFORM remember_signal_ids(job, series => NULL, binds_next_job => true);

  UPDATE once own
  SET job_id = successor,
      lane = (SELECT new_job.lane FROM live new_job WHERE new_job.id = successor)
  WHERE own.job_id = job;
END
$venturi_pass_on_keys$;

-- Moves the unread signals of a job to its successor. They keep their order and their times, and
-- are numbered from 1. Unlike a copy, a move does not write a large value again.
-- A plain signal that came too late (it has `claimed_at`) stays, or it would pass for the first
-- signal of the successor.
CREATE OR REPLACE FUNCTION {schema}.pass_on_signals(job bigint, successor bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_pass_on_signals$
BEGIN
  UPDATE journal entry
  SET job_id = successor, run_no = 0, note = signal_note(moved.name, moved.nth::int)
  FROM (
    SELECT in_time.tid, unread.name,
      row_number() OVER (PARTITION BY unread.name ORDER BY unread.nth) AS nth
    FROM unread_signals(job) unread
    CROSS JOIN LATERAL (
      SELECT sent.ctid AS tid
      FROM journal sent
      WHERE sent.job_id = job AND sent.id = unread.entry AND sent.claimed_at IS NULL
      {hint.keep_subquery}) in_time) moved
  -- Trap: only a plain equality joins by TID. With ANY, the server reads the journals of all jobs.
  WHERE entry.ctid = moved.tid;
END
$venturi_pass_on_signals$;

-- Fails if `push_or_start` has given the key of a job to a new job, after the job had closed its
-- series. A successor would be a second chain, and no key would reach it.
CREATE OR REPLACE FUNCTION {schema}.refuse_if_replaced(job bigint) RETURNS void
LANGUAGE plpgsql STABLE
AS $venturi_refuse_if_replaced$
BEGIN
  IF NOT EXISTS (SELECT FROM once own WHERE own.job_id = job)
    AND EXISTS (
      SELECT FROM journal closing
      WHERE closing.job_id = job
        AND closing.event {hint.no_index} = {event.signal}
        AND closing.attachment IS NULL
        AND closing.part_of IS NOT NULL)
  THEN
    RAISE EXCEPTION
      'venturi: job % has closed a series, and a new job has taken its key; let it complete', job
      USING ERRCODE = '22023';
  END IF;
END
$venturi_refuse_if_replaced$;

-- The `created_at` for the successor of a job with this kind, lane and `created_at`.
--
-- In an ordered lane, the successor takes the position of the job. The order is that of
-- (`created_at`, `id`), and the jobs of one transaction have the same time. So with its higher ID,
-- the successor has to be a microsecond older than the job.
CREATE OR REPLACE FUNCTION {schema}.age_of_successor(
  kind text, lane text, age timestamptz, is_of_schedule boolean) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_age_of_successor$
#variable_conflict use_variable
BEGIN
  -- The job of a schedule has the time of its occurrence, which its successors keep.
  IF coalesce(lane, '') = '' OR NOT is_ordered_lane(kind, lane) THEN
    RETURN CASE WHEN is_of_schedule THEN age ELSE now() END;
  END IF;

  -- That time changes only if it must, because another schedule has the same occurrence and lane.
  IF is_of_schedule AND NOT EXISTS (
    SELECT
    FROM unnest(names_of(kind)) own (kind), unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN LATERAL (
      SELECT
      FROM live job
      WHERE job.state = {state.ready_in_lane}
        AND job.kind = own.kind AND job.priority = level.priority AND job.lane = lane
        AND job.created_at = age
      ORDER BY job.id
      LIMIT 1) job)
  THEN
    RETURN age;
  END IF;
  RETURN age - interval '1 microsecond';
END
$venturi_age_of_successor$;

-- Stores the successor of a job, and returns its ID. NULL means that another row is busy, and that
-- nothing was changed. The caller has locked the job FOR UPDATE under the fence of its claim, so no
-- signal is on its way.
--   is_discarded  the caller then deletes the job, instead of completing it. The journal is deleted
--                 here, because the caller's snapshot still has the signals that were moved
--   next_lane     the lane of the successor's task. It applies only if the job has no lane
CREATE OR REPLACE FUNCTION {schema}.hand_over(
  job bigint, next_kind text, next_payload json, is_discarded boolean, next_lane text)
RETURNS bigint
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

  SELECT own.run_count, own.priority, own.trace, own.unique_key, own.origins, own.follows,
    own.dedup_key, coalesce(own.first_round, job) AS first_round,
    coalesce(own.first_cause, job) AS first_cause, own.causes,
    coalesce(nullif(own.lane, ''), next_lane) AS lane,
    age_of_successor(own.kind, own.lane, own.created_at, is_of_schedule => schedules <> '{}')
      AS created_at
  INTO STRICT ending
  FROM live own
  WHERE own.id = job;
  IF ending.unique_key IS NOT NULL THEN
    PERFORM refuse_if_replaced(job);
  END IF;

  INSERT INTO live AS new_job (
    state, lane, kind, priority, payload, trace, unique_key, origins, follows, created_at,
    first_round, first_cause, causes)
  VALUES (
    CASE WHEN ending.lane IS NULL THEN {state.ready} ELSE {state.ready_in_lane} END,
    ending.lane, next_kind, ending.priority,
    CASE WHEN NOT is_large THEN next_payload END,
    ending.trace, ending.unique_key, ending.origins, ending.follows, ending.created_at,
    ending.first_round, ending.first_cause, ending.causes)
  RETURNING new_job.id INTO successor;
  PERFORM link_successor(job, successor);
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (successor, next_payload);
  END IF;
  INSERT INTO journal (job_id, run_no, event, note, attachment, part_of)
  VALUES (successor, 0, {event.step}, 'continue_as (predecessor)',
          json_build_object('predecessor', job), 'continue_as');

  PERFORM pass_on_keys(job, successor, next_kind);
  PERFORM pass_on_signals(job, successor);
  -- The successor has no dedup key, so a cancel by that key finds the chain through this job.
  IF NOT starts_with(ending.dedup_key, 'equal:') THEN
    PERFORM mark_newest_tasks(ARRAY[job]);
  END IF;

  -- The successor adopts the children, so that its cancel reaches them.
  UPDATE live child
  SET parent = successor
  WHERE child.parent = job AND child.cancel_requested_at IS NULL;
  GET DIAGNOSTICS adopted = ROW_COUNT;

  -- The successor replaces the job in its schedules, so that it counts as an overlap.
  UPDATE schedule own
  SET earlier_jobs = array_replace(own.earlier_jobs, job, successor),
      last_job = CASE own.last_job WHEN job THEN successor ELSE own.last_job END
  -- Trap: an empty array implies the condition of any partial index, so without the first test the
  -- planner may read such an index whole.
  WHERE schedules <> '{}' AND own.name = ANY (schedules);

  IF is_discarded THEN
    DELETE FROM journal entry WHERE entry.job_id = job;
  ELSE
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
    VALUES (job, ending.run_count, {event.step}, clock_timestamp(), 'continue_as (successor)',
            json_build_object('successor', successor, 'children', adopted), 'continue_as')
    ON CONFLICT DO NOTHING;
  END IF;
  RETURN successor;
END
$venturi_hand_over$;

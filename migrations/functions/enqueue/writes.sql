-- What store_keyed writes. `at` is the time of the call.

-- So many seconds later, but 100 years at most. NULL gives NULL.
CREATE OR REPLACE FUNCTION {schema}.seconds_after(at timestamptz, seconds double precision)
RETURNS timestamptz
LANGUAGE sql STABLE
AS $venturi_seconds_after$
  SELECT at + make_interval(secs => float8smaller(float8larger(seconds, 0), 3153600000))
$venturi_seconds_after$;

-- When a task is due, at the end of the year 9999 at the latest.
--   job, keeps   as in debounced_due
CREATE OR REPLACE FUNCTION {schema}.due_time(
  task {schema}.new_task, at timestamptz, job bigint, keeps boolean)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_due_time$
BEGIN
  IF task.debounce_at_most IS NOT NULL THEN
    RETURN debounced_due(job, keeps, task.delay, task.debounce_at_most, at);
  ELSIF task.due_at IS NULL THEN
    RETURN seconds_after(at, coalesce(task.delay, 0));
  END IF;
  RETURN least(greatest(task.due_at, at), to_timestamp(253402300799));
END
$venturi_due_time$;

-- Stores a task as a job of its own.
--   replaces_earlier   as in replacing.sql. Such a job is never ready at once, so that workers
--                      hear of a due time, and promotion decides
CREATE OR REPLACE FUNCTION {schema}.insert_task(
  task {schema}.new_task, at timestamptz, replaces_earlier boolean)
RETURNS {schema}.stored_task
LANGUAGE plpgsql VOLATILE
AS $venturi_insert_task$
DECLARE
  asked    CONSTANT timestamptz := due_time(task, at, job => NULL, keeps => false);
  due      CONSTANT timestamptz :=
    greatest(asked, CASE WHEN replaces_earlier THEN at + interval '1 ms' END);
  is_large CONSTANT boolean := octet_length(task.payload::text) > 1024;
  job      bigint;
BEGIN
  INSERT INTO live (
    created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by,
    unique_key, replaces_earlier, keeps_place)
  VALUES (
    at, due,
    CASE
      WHEN due > at THEN {state.scheduled}
      WHEN task.lane IS NOT NULL THEN {state.ready_in_lane}
      ELSE {state.ready}
    END,
    task.lane, task.kind, task.priority, task.dedup_key,
    CASE WHEN NOT is_large THEN task.payload END,
    task.trace,
    seconds_after(due, task.start_within),
    CASE WHEN task.until_ended THEN task.once_key END,
    nullif(replaces_earlier, false),
    -- That millisecond must not cost it its position in an ordered lane.
    nullif(replaces_earlier AND asked = at AND task.lane IS NOT NULL, false))
  RETURNING id INTO job;
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (job, task.payload);
  END IF;

  RETURN ('inserted'::text, job, due, true);  -- answer, id, due, wakes
END
$venturi_insert_task$;

-- Drops a task for the locked job. That gets the later deadline, and debounce postpones it.
CREATE OR REPLACE FUNCTION {schema}.keep_job(
  task {schema}.new_task, pending {schema}.merge_candidate, at timestamptz)
RETURNS {schema}.stored_task
LANGUAGE plpgsql VOLATILE
AS $venturi_keep_job$
DECLARE
  due      CONSTANT timestamptz := due_time(task, at, pending.id, keeps => true);
  -- The job may wait for a retry that comes after its deadline, and the task would expire with it.
  deadline CONSTANT timestamptz := deadline_of_task(
    task,
    greatest(due, at, CASE WHEN pending.visible_at > pending.start_by THEN pending.visible_at END));
BEGIN
  IF pending.start_by < coalesce(deadline, 'infinity') THEN
    UPDATE live job
    SET start_by = deadline
    WHERE job.id = pending.id
      -- Each write in one transaction makes the next one slower. So for the tasks of a transaction,
      -- the deadline moves in steps of a second, or of a hundredth of their time.
      AND (age(job.xmin) > 0
        OR (deadline < seconds_after(job.start_by, least(task.start_within / 100, 1))) IS NOT TRUE);
  END IF;

  IF task.debounce_at_most IS NULL OR due <= greatest(pending.visible_at, at) THEN
    RETURN ('kept'::text, pending.id, pending.visible_at, false);  -- answer, id, due, wakes
  END IF;

  UPDATE live job SET visible_at = due, state = {state.scheduled} WHERE job.id = pending.id;
  RETURN ('kept'::text, pending.id, due, pending.state <> {state.scheduled});
END
$venturi_keep_job$;

-- Gives the locked job the payload of a task.
--   is_of_both   true for the decision 'with', and false for 'replace'
CREATE OR REPLACE FUNCTION {schema}.rewrite_job(
  task {schema}.new_task, pending {schema}.merge_candidate, is_of_both boolean, at timestamptz)
RETURNS {schema}.stored_task
LANGUAGE plpgsql VOLATILE
AS $venturi_rewrite_job$
DECLARE
  is_large     boolean;
  is_new_work  boolean := false;
  due          timestamptz := due_time(task, at, pending.id, keeps => false);
  deadline     timestamptz;
  failures     int := 0;
  is_scheduled boolean;
BEGIN
  -- SQL may leave out the lane of a task, and the job must not lose its position in the meantime.
  task.lane := coalesce(task.lane, nullif(pending.lane, ''));

  -- The idempotency key depends on the text of the payload and on `created_at`. So the same task
  -- keeps its text. Another one makes the job a microsecond older, so that on, off and on get three
  -- keys.
  IF pending.run_count > 0 THEN
    is_new_work  := NOT is_same_json(task.payload, pending.payload);
    task.payload := CASE WHEN is_new_work THEN task.payload ELSE pending.payload END;
  END IF;
  is_large := octet_length(task.payload::text) > 1024;

  -- A job that still has its work keeps its failures and its urgency.
  IF pending.failure_count > 0 OR pending.priority < task.priority THEN
    IF is_of_both OR is_same_json(task.payload, pending.payload) THEN
      failures      := pending.failure_count;
      task.priority := least(task.priority, pending.priority);
    END IF;
  END IF;
  IF pending.is_deferred OR failures > 0 AND last_run_has_failed(pending.id) THEN
    due := greatest(due, pending.visible_at);
  END IF;
  deadline := deadline_of_task(task, greatest(due, at));
  IF is_of_both AND deadline < coalesce(pending.start_by, 'infinity') THEN
    deadline := pending.start_by;
  END IF;
  -- As in insert_task.
  IF pending.state = {state.scheduled} THEN
    is_scheduled := (SELECT job.replaces_earlier FROM live job WHERE job.id = pending.id);
  END IF;
  IF is_scheduled THEN
    due := greatest(due, at + interval '1 ms');
  END IF;
  -- A time that a task names belongs to its payload, so the replaced payload takes its time along.
  IF task.debounce_at_most IS NULL AND (is_of_both OR task.due_at IS NULL) THEN
    due := least(due, pending.visible_at);
  END IF;
  is_scheduled := due > at OR is_scheduled IS TRUE;

  UPDATE live job
  SET visible_at = due,
    state = CASE
      WHEN is_scheduled THEN {state.scheduled}
      WHEN task.lane IS NOT NULL THEN {state.ready_in_lane}
      ELSE {state.ready}
    END,
    created_at = job.created_at - is_new_work::int * interval '1 microsecond',
    lane = task.lane,
    payload = CASE WHEN NOT is_large THEN task.payload END,
    priority = task.priority,
    carry = CASE WHEN is_of_both THEN coalesce(task.carry, job.carry) END,
    failure_count = failures,
    trace = coalesce(task.trace, job.trace),
    start_by = deadline
  WHERE job.id = pending.id;
  IF is_large THEN
    INSERT INTO payload (job_id, body) VALUES (pending.id, task.payload)
    ON CONFLICT (job_id) DO UPDATE SET body = excluded.body;
  ELSIF pending.is_large THEN
    DELETE FROM payload large WHERE large.job_id = pending.id;
  END IF;

  RETURN (
    CASE WHEN is_of_both THEN 'merged' ELSE 'replaced' END,
    pending.id,
    due,
    -- Whether to wake the workers.
    due < pending.visible_at
      OR task.priority < pending.priority
      OR coalesce(task.lane, '') <> coalesce(pending.lane, '')
      -- Workers claim only after their own promotion, so they must hear of another change of the
      -- state.
      OR (pending.state = {state.scheduled}) <> is_scheduled);
END
$venturi_rewrite_job$;

-- Carries out the decision about the locked job, and notes it in the journal.
CREATE OR REPLACE FUNCTION {schema}.merge_task(
  task {schema}.new_task, pending {schema}.merge_candidate, decision text, at timestamptz)
RETURNS {schema}.stored_task
LANGUAGE plpgsql VOLATILE
AS $venturi_merge_task$
#variable_conflict use_variable
DECLARE
  stored CONSTANT stored_task := CASE decision
    WHEN 'keep' THEN keep_job(task, pending, at)
    ELSE rewrite_job(task, pending, is_of_both => decision = 'with', at => at)
  END;
BEGIN
  INSERT INTO journal (job_id, run_no, event, at, note)
  VALUES (pending.id, pending.run_count, {event.merged}, at, stored.answer);
  RETURN stored;
END
$venturi_merge_task$;

-- Merges a task into the locked job of its dedup key, or else stores it as a job of its own.
--   formerly   the former names of the kind in the caller's code
CREATE OR REPLACE FUNCTION {schema}.store_with_key(
  task {schema}.new_task, pending {schema}.merge_candidate, decision text, formerly text[],
  at timestamptz)
RETURNS {schema}.stored_task
LANGUAGE plpgsql VOLATILE
AS $venturi_store_with_key$
DECLARE
  replaces boolean;
  names    text[];
BEGIN
  -- A task is only merged into a job of its own name, and a later job may have another one.
  IF pending.id IS NOT NULL THEN
    names := CASE
      WHEN formerly <> '{}' THEN with_declared_names(task.kind || formerly)
      ELSE names_of(task.kind)
    END;
    IF cardinality(names) > 1 THEN
      IF EXISTS (
        SELECT FROM jobs_with_key(array_remove(names, task.kind), task.dedup_key) other
        WHERE other.id > pending.id)
        -- The payload of 'with' has the earlier task already.
        AND decision <> 'with'
      THEN
        pending.id := NULL;
      END IF;
    END IF;
  END IF;

  IF decision = 'occurrence' AND pending.id IS NOT NULL THEN
    decision := CASE WHEN is_same_json(task.payload, pending.payload) THEN 'keep' ELSE 'auto' END;
  END IF;
  IF pending.id IS NOT NULL AND decision <> 'auto' THEN
    RETURN merge_task(task, pending, decision, at);
  END IF;

  replaces := kind_replaces(task.kind);
  IF pending.id IS NOT NULL AND replaces THEN
    RETURN merge_task(task, pending, 'replace', at);
  -- Before the first worker of a kind or of its new name, both tasks stay. That worker's promotion
  -- then decides.
  ELSIF replaces OR replaces IS NULL AND (pending.id IS NOT NULL OR formerly <> '{}') THEN
    names := with_declared_names(task.kind || formerly);
    RETURN insert_task(
      task, at,
      replaces_earlier => follows_earlier_task(
        task.kind, names, task.dedup_key, task.lane, has_jobs => pending.state IS NOT NULL));
  END IF;
  RETURN insert_task(task, at, replaces_earlier => false);
END
$venturi_store_with_key$;

-- Gives a job the once key of its task.
--   used_names   an earlier job had the key under one of these. NULL: there was none
CREATE OR REPLACE FUNCTION {schema}.store_once_key(
  task {schema}.new_task, job bigint, at timestamptz, used_names text[])
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_store_once_key$
BEGIN
  IF used_names IS NOT NULL THEN
    PERFORM keep_former_jobs(used_names, task.once_key);
    PERFORM take_key(used_names, task.once_key, job, task.lane);
  END IF;

  INSERT INTO once (kind, key, job_id, lane, expires_at)
  VALUES (task.kind, task.once_key, job, task.lane, seconds_after(at, task.once_for))
  ON CONFLICT (kind, key) DO UPDATE
  SET job_id = excluded.job_id,
    lane = excluded.lane,
    expires_at = excluded.expires_at,
    is_over = NULL;

  IF task.until_ended THEN
    UPDATE live own SET unique_key = task.once_key WHERE own.id = job AND own.unique_key IS NULL;
  END IF;
END
$venturi_store_once_key$;

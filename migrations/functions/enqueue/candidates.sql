-- How store_keyed takes the keys of a task, and finds the jobs that have them.

-- Locks these keys in their order, until the transaction ends. False if one is busy and the caller
-- does not wait.
CREATE OR REPLACE FUNCTION {schema}.lock_task_keys(keys text[], wait boolean) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_task_keys$
DECLARE
  key     text;
  lock_id bigint;
BEGIN
  -- A caller that does not wait is a queue's own connection, which holds them for one statement.
  IF wait THEN
    FOREACH key IN ARRAY keys LOOP
      PERFORM give_way(job => NULL, key_lock => key_lock_id(key));
    END LOOP;
  END IF;

  FOREACH key IN ARRAY keys LOOP
    lock_id := key_lock_id(key);
    IF NOT pg_try_advisory_xact_lock(lock_id) THEN
      IF wait IS NOT TRUE THEN
        PERFORM want_lock(lock_id);
        RETURN false;
      END IF;
      PERFORM pg_advisory_xact_lock(lock_id);
    END IF;
  END LOOP;
  RETURN true;
END
$venturi_lock_task_keys$;

-- The pending job that a task with a dedup key meets. Its id is NULL if there is none.
-- Only the newest job of the key can be that. An older one would get a later task than the newest
-- has, and then run before it, or be replaced by it.
CREATE OR REPLACE FUNCTION {schema}.find_candidate(task {schema}.new_task, skip bigint[])
RETURNS {schema}.merge_candidate
LANGUAGE plpgsql VOLATILE
AS $venturi_find_candidate$
DECLARE
  pending merge_candidate;
BEGIN
  SELECT job.id,
    -- The version. One transaction never gives two versions of a row the same ctid.
    format('%s.%s.%s.%s', job.id, job.run_count, job.xmin, job.ctid),
    job.state, job.priority, job.lane,
    coalesce(job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)),
    job.payload IS NULL,  -- is_large
    job.carry, job.created_at, job.visible_at, job.start_by, job.run_count, job.failure_count,
    job.deferred_run = job.run_count  -- is_deferred
  INTO pending
  FROM (
    SELECT newest.*, newest.xmin, newest.ctid
    FROM live newest, {hint.in_index_order}
    WHERE newest.kind = task.kind AND newest.dedup_key = task.dedup_key
    ORDER BY newest.created_at DESC, newest.id DESC
    LIMIT 1) job
  WHERE job.state < {state.claimed}
    AND job.id <> ALL (coalesce(skip, '{}'))
    -- A job has only one unique key.
    AND (job.unique_key IS NULL OR task.until_ended IS NOT TRUE)
    AND takes_tasks(job.id, job.run_count);
  RETURN pending;
END
$venturi_find_candidate$;

-- False if a worker waits for this pending job, or if it has begun its work.
CREATE OR REPLACE FUNCTION {schema}.takes_tasks(job bigint, run_count int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_takes_tasks$
BEGIN
  RETURN NOT has_begun_work(job, run_count)
    AND NOT EXISTS (
      SELECT FROM wanted_job wanted
      WHERE wanted.job_id = job AND wanted.run_no = run_count);
END
$venturi_takes_tasks$;

-- Locks the candidate if it is the expected one. Otherwise the answer is 'changed' or 'busy'.
CREATE OR REPLACE FUNCTION {schema}.hold_candidate(
  task {schema}.new_task, expected text, skip bigint[], wait boolean,
  OUT answer text, OUT pending {schema}.merge_candidate)
LANGUAGE plpgsql VOLATILE
AS $venturi_hold_candidate$
DECLARE
  held    bigint;
  ignored boolean;
BEGIN
  -- It looks once more after the lock, because the job may have changed before that.
  LOOP
    pending := find_candidate(task, skip);
    IF expected IS DISTINCT FROM '*' AND expected IS DISTINCT FROM pending.version THEN
      answer := 'changed';
    END IF;
    EXIT WHEN answer IS NOT NULL OR pending.id IS NULL OR pending.id = held;

    -- FOR UPDATE also waits for a signal that is on its way.
    IF wait THEN
      PERFORM give_way(pending.id, key_lock => NULL);
      SELECT job.id INTO held
      FROM live job
      WHERE job.id = pending.id AND job.state {hint.no_index} < {state.claimed}
      FOR UPDATE;
    ELSE
      SELECT job.id INTO held
      FROM live job
      WHERE job.id = pending.id AND job.state {hint.no_index} < {state.claimed}
      FOR UPDATE SKIP LOCKED;
      IF held IS NULL THEN
        answer := 'busy';
        RETURN;
      END IF;
    END IF;
    ignored := show_hold(held);
  END LOOP;
END
$venturi_hold_candidate$;

-- Locks the keys of a task, and looks for their jobs.
--   names        those under which its once key counts
-- Returns
--   answer       as store_keyed gives it. NULL: the task is to be stored
--   earlier_job  the job that has the once key, or had it last
--   pending      the candidate. It is locked if there is no answer
CREATE OR REPLACE FUNCTION {schema}.meet_keys(
  task {schema}.new_task, names text[], expected text, skip bigint[], wait boolean,
  OUT answer text, OUT earlier_job bigint, OUT pending {schema}.merge_candidate)
LANGUAGE plpgsql VOLATILE
AS $venturi_meet_keys$
DECLARE
  limits_wait CONSTANT boolean := wait AND current_setting('lock_timeout') = '0';
  keys        text[];
  held        record;
  ignored     text;
BEGIN
  IF NOT sees_new_commits() THEN
    RAISE EXCEPTION
      'venturi: a job with a dedup key or a once key cannot be enqueued in a transaction that is %',
      current_setting('transaction_isolation')
    USING ERRCODE = 'VT001',
      DETAIL = 'Its snapshot does not show what others have enqueued while it waited for the key.',
      HINT = 'Use a transaction that is READ COMMITTED.';
  END IF;

  IF limits_wait THEN
    ignored := set_config('lock_timeout', '5s', true);
  END IF;
  IF task.once_key IS NOT NULL THEN
    keys := ARRAY(SELECT name || ' once ' || task.once_key FROM unnest(names) name);
  END IF;

  -- The statements after the locks have later snapshots, which show what the last holder has
  -- committed.
  IF NOT lock_task_keys(array_remove(keys || (task.kind || ' ' || task.dedup_key), NULL), wait) THEN
    answer := 'busy';
  ELSIF task.once_key IS NOT NULL THEN
    -- One statement, so that key and job are seen on the same side of a handover.
    SELECT call.job_id,
      CASE
        WHEN call.expires_at > clock_timestamp() AND call.is_over IS NULL THEN 'repeated'
        -- A unique job that enqueues a task with its own key hands that key on.
        WHEN call.job_id = ANY (skip) THEN NULL
        WHEN holds_key(call.job_id, task.once_key, task.until_ended) THEN 'repeated'
      END
    INTO earlier_job, answer
    FROM once call
    WHERE call.kind = ANY (names COLLATE "C") AND call.key = task.once_key
    ORDER BY 2 NULLS LAST
    LIMIT 1;
    IF answer = 'repeated' THEN
      ignored := check_dropped_task(earlier_job, task.once_key, skip);
    END IF;
  END IF;
  IF answer IS NULL AND task.dedup_key IS NOT NULL THEN
    held    := hold_candidate(task, expected, skip, wait);
    answer  := held.answer;
    pending := held.pending;
  END IF;

  IF wait IS NOT TRUE THEN
    PERFORM review_wanted_keys(keys, task.kind || ' ' || task.dedup_key, expected, answer);
  END IF;

  -- An error resets it as well, because the setting is the transaction's.
  IF limits_wait THEN
    ignored := set_config('lock_timeout', '0', true);
  END IF;
END
$venturi_meet_keys$;

-- True if each statement of this transaction has a new snapshot.
CREATE OR REPLACE FUNCTION {schema}.sees_new_commits() RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_sees_new_commits$
  SELECT current_setting('transaction_isolation') IN ('read committed', 'read uncommitted')
$venturi_sees_new_commits$;

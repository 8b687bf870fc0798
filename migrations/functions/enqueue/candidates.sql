-- How store_keyed locks the keys of a task, and finds the jobs that have them.
--
-- Two requests enqueue a task with the dedup key `price:7` at the same time. Neither sees the row
-- of the other, so there would be two jobs. So an enqueue first takes an advisory lock on each key,
-- and looks for jobs in a later statement. The pending job that it finds is the *candidate*. It
-- locks that row, too, or a worker could claim the job before the task is merged into it.
--
-- There are two sorts of callers, and `wait` tells them apart:
--
-- * A transaction of the application waits for a lock, and keeps it until its commit.
-- * A queue's own connection stores the jobs of many callers, so it never waits. It answers 'busy',
--   and tries again later. Claims skip a locked row, too.
--
-- Transactions that overlap would thus keep a queue or a claim out for ever. So they give way:
--
--   want_lock           a queue notes that it has missed a key              ../giving_way.sql
--   give_way            a transaction waits while such a note is fresh      ../giving_way.sql
--   review_wanted_keys  the queue removes its note, or renews it            ../giving_way.sql
--   show_hold           lets a claim note that it has missed the candidate  wanted.sql
--
-- A job that a claim has missed is no candidate any more (takes_tasks), so nobody locks it again.
--
-- meet_keys is the entry. Its parameters `expected`, `skip` and `wait` are those of store_keyed.

-- Locks these keys in their order, until the transaction ends. False if one is busy and the caller
-- does not wait.
CREATE OR REPLACE FUNCTION {schema}.lock_task_keys(keys text[], wait boolean) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_task_keys$
DECLARE
  key     text;
  lock_id bigint;
BEGIN
  -- A queue need not give way, because it holds the keys for only one statement. A transaction does
  -- so before its first lock, so that it holds none of these keys while it waits.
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
-- Without a candidate, `state` is still that of the newest job. So NULL says that the key has no
-- unfinished job, which spares most enqueues their further searches.
CREATE OR REPLACE FUNCTION {schema}.find_candidate(task {schema}.new_task, skip bigint[])
RETURNS {schema}.merge_candidate
LANGUAGE plpgsql VOLATILE
AS $venturi_find_candidate$
DECLARE
  pending merge_candidate;
  nobody  merge_candidate;
  span    tstzrange;
BEGIN
  -- A loop costs less than a join with key_ranges.
  FOREACH span IN ARRAY times_of_key(task.kind, task.dedup_key) LOOP
    SELECT
      CASE
        WHEN job.state < {state.claimed}
          AND job.id <> ALL (coalesce(skip, '{}'))
          -- A job has only one unique key.
          AND (job.unique_key IS NULL OR task.until_ended IS NOT TRUE)
          AND takes_tasks(job.id, job.run_count)
        THEN job.id
      END,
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
        AND newest.created_at BETWEEN lower(span) AND upper(span)
      ORDER BY newest.created_at DESC, newest.id DESC
      LIMIT 1) job;
    EXIT WHEN FOUND;
  END LOOP;

  IF pending.id IS NULL THEN
    nobody.state := pending.state;
    RETURN nobody;
  END IF;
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
-- A caller that merges payloads reads the candidate in one call, and writes in the next. It expects
-- the version that it has read, so that it overwrites no task that has come in between.
CREATE OR REPLACE FUNCTION {schema}.hold_candidate(
  task {schema}.new_task, expected text, skip bigint[], wait boolean,
  OUT answer text, OUT pending {schema}.merge_candidate)
LANGUAGE plpgsql VOLATILE
AS $venturi_hold_candidate$
DECLARE
  -- What a caller expects whose decision does not depend on the candidate, such as 'replace'.
  any_version CONSTANT text := '*';
  held        bigint;
  ignored     boolean;
BEGIN
  -- It looks once more after the lock, because the job may have changed before that.
  LOOP
    pending := find_candidate(task, skip);
    IF expected IS DISTINCT FROM any_version AND expected IS DISTINCT FROM pending.version THEN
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
    -- An assignment costs much less than PERFORM.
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
  -- A forgotten transaction with the key must not block requests for ever. A timeout that the
  -- session has set takes precedence.
  longest_wait CONSTANT text := '5s';
  limits_wait  CONSTANT boolean := wait AND current_setting('lock_timeout') = '0';
  -- The keys with their kinds, as key_lock_id takes them. NULL: the task has no such key.
  dedup_lock   CONSTANT text := task.kind || ' ' || task.dedup_key;
  once_locks   text[];
  held         record;
  ignored      text;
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
    ignored := set_config('lock_timeout', longest_wait, true);
  END IF;
  IF task.once_key IS NOT NULL THEN
    once_locks := ARRAY(SELECT name || ' once ' || task.once_key FROM unnest(names) name);
  END IF;

  -- The statements after the locks have later snapshots, which show what the last holder has
  -- committed.
  IF NOT lock_task_keys(array_remove(once_locks || dedup_lock, NULL), wait) THEN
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
    FROM unnest(names) known (name)
    CROSS JOIN LATERAL (
      SELECT call.job_id, call.expires_at, call.is_over
      FROM once call
      -- From the end, it mostly finds the row before the versions that an old snapshot keeps.
      -- Unlike `=`, BETWEEN keeps the key in the order.
      WHERE call.kind = known.name COLLATE "C"
        AND call.key BETWEEN task.once_key AND task.once_key
      ORDER BY call.key DESC
      LIMIT 1) call
    -- A renamed kind may have the key under several names. One that still counts decides.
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
    PERFORM review_wanted_keys(once_locks, dedup_lock, expected, answer);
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

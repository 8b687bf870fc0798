-- Signals and enqueues hold a job's row or a key until the commit. Workers and queues never wait
-- for such a lock, but try again later. So transactions that overlap would keep them out for ever.
--
-- Whoever misses a lock therefore notes it in `wanted_lock`. New holders wait while that note is
-- fresh, so the lock is free as soon as its present holders have committed:
--
--     0 ms   request A signals job 7, in a transaction of 200 ms
--    50 ms   the run of job 7 ends. Its worker misses the row, and notes that
--   100 ms   request B is about to signal job 7, and waits
--   200 ms   A commits
--   350 ms   the worker's next try stores the result, and B goes on
--
-- Claims have a note of their own, because an enqueue need not wait for them (enqueue/wanted.sql).
-- The functions that use the table have the rights of their owner, so no role needs a grant on it.

-- The number of a job's row. `run` is its current run, or NULL. So a note about a run no longer
-- counts when that run is settled.
CREATE OR REPLACE FUNCTION {schema}.row_lock_id(job bigint, run int) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_row_lock_id$
  SELECT hashtextextended(format('venturi %s row %s %s', (current_schemas(false))[2], job, run), 0)
$venturi_row_lock_id$;

-- The advisory lock of a key, which is given with its kind.
CREATE OR REPLACE FUNCTION {schema}.key_lock_id(key text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_key_lock_id$
  SELECT hashtextextended(format('venturi %s %s', (current_schemas(false))[2], key), 0)
$venturi_key_lock_id$;

-- The run that has this job. NULL means that it is not claimed.
CREATE OR REPLACE FUNCTION {schema}.current_run(job bigint) RETURNS int
LANGUAGE plpgsql STABLE
AS $venturi_current_run$
BEGIN
  RETURN (
    SELECT own.run_count
    FROM live own
    WHERE own.id = job
      AND own.state + 0 = {state.claimed});
END
$venturi_current_run$;

-- Notes that the caller has missed a lock, and tries again within `lasts`. A queue does so after
-- 100 ms at most.
CREATE OR REPLACE FUNCTION {schema}.want_lock(lock_id bigint, lasts interval DEFAULT '250 ms')
RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_want_lock$
#variable_conflict use_variable
DECLARE
  -- An import may hold any number of rows, and each holder reads all fresh notes.
  most_notes CONSTANT int := 32;
  notes      CONSTANT int := coalesce(nullif(current_setting('venturi.wants', true), '')::int, 0);
  at         CONSTANT timestamptz := clock_timestamp();
  first_miss record;
BEGIN
  IF notes >= most_notes OR NOT session_may_insert('finished') THEN
    RETURN;
  END IF;
  PERFORM set_config('venturi.wants', (notes + 1)::text, true);

  -- Holders give up 3 seconds after the first miss, because one transaction may keep the lock for
  -- an hour. They are asked again when all transactions of that time have ended. One of those may
  -- have nothing to do with the lock, so they are also asked after half a minute.
  SELECT note.since, note.since_xid INTO first_miss
  FROM wanted_lock note
  WHERE note.until > at
    AND note.lock_id = lock_id
    AND note.since BETWEEN at - interval '30 s' AND at
    AND (note.since > at - interval '3 s'
      OR note.since_xid >= txid_snapshot_xmin(txid_current_snapshot()))
  ORDER BY note.since DESC
  LIMIT 1;
  INSERT INTO wanted_lock (until, lock_id, since, since_xid)
  VALUES (at + lasts, lock_id, coalesce(first_miss.since, at),
          coalesce(first_miss.since_xid, txid_current()))
  ON CONFLICT DO NOTHING;
END
$venturi_want_lock$;

-- The caller has got a lock, so holders need not wait for the end of its notes. Whoever else has
-- missed it says so again.
CREATE OR REPLACE FUNCTION {schema}.stop_wanting(lock_id bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_stop_wanting$
#variable_conflict use_variable
DECLARE
  at    CONSTANT timestamptz := clock_timestamp();
  notes CONSTANT tid[] := ARRAY(
    SELECT note.ctid
    FROM wanted_lock note
    WHERE note.until > at
      AND note.lock_id = lock_id
    FOR UPDATE SKIP LOCKED);
BEGIN
  IF notes <> '{}' AND session_may_insert('finished') THEN
    DELETE FROM wanted_lock note
    WHERE note.ctid = ANY (notes);
  END IF;
END
$venturi_stop_wanting$;

-- Keeps or ends a queue's turn at the keys of a task, after one round of store_keyed.
--   once_keys, dedup_key  with their kinds
--   expected, answer      as meet_keys has them
-- A queue reads the pending job in one round, and writes in the next. If transactions came in
-- between, each of them would change the job, and a distant queue would never get to write.
CREATE OR REPLACE FUNCTION {schema}.review_wanted_keys(
  once_keys text[], dedup_key text, expected text, answer text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_review_wanted_keys$
BEGIN
  IF answer IS NULL OR answer = 'repeated' THEN
    -- Several queues may miss each other all the time, which must not keep transactions out.
    PERFORM stop_wanting(key_lock_id(own.key))
    FROM unnest(array_remove(once_keys || dedup_key, NULL)) own (key);
  ELSIF answer = 'changed' AND expected <> 'look' THEN
    -- Its decision came too late. Short transactions can cause that each time, although the queue
    -- never meets their lock. It gets as long for the next one as among the calls of its own queue.
    PERFORM want_lock(key_lock_id(dedup_key), lasts => '1 s');
  END IF;
END
$venturi_review_wanted_keys$;

-- Notes that the caller has missed the row of a job. It returns `answer`, so that a statement can
-- call it where it answers that the job is busy.
CREATE OR REPLACE FUNCTION {schema}.want_job(job bigint, answer int DEFAULT 0) RETURNS int
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_want_job$
DECLARE
  run CONSTANT int := current_run(job);
BEGIN
  -- Settling and recovery try again after 1.3 seconds at most.
  IF run IS NOT NULL THEN
    PERFORM want_lock(row_lock_id(job, run), lasts => '1.5 s');
    RETURN answer;
  END IF;
  PERFORM want_lock(row_lock_id(job, NULL));
  -- A retry needs the keys, too.
  PERFORM want_lock(key_lock_id(ended.kind || ' ' || own.key))
  FROM finished ended
  CROSS JOIN LATERAL (VALUES ('once ' || ended.unique_key), (ended.dedup_key)) own (key)
  WHERE ended.id = job
    AND own.key IS NOT NULL;
  RETURN answer;
END
$venturi_want_job$;

-- Notes that a signal on a queue's own connection has met a lock. The arguments are those of
-- store_signal. Returns the job, if there is one.
CREATE OR REPLACE FUNCTION {schema}.want_recipient(id bigint, kinds text[], once_key text)
RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_want_recipient$
DECLARE
  names CONSTANT text[] := CASE WHEN id IS NULL THEN with_declared_names(kinds) END;
  job   CONSTANT bigint := coalesce(current_job(id), (key_holders(names, once_key))[1]);
BEGIN
  PERFORM want_lock(key_lock_id(known.name || ' once ' || once_key))
  FROM unnest(names) known (name);
  IF job IS NOT NULL THEN
    PERFORM want_lock(row_lock_id(job, NULL));
  END IF;
  RETURN job;
END
$venturi_want_recipient$;

-- True if a new holder should stay away from this job's row, or else from the lock of a key.
CREATE OR REPLACE FUNCTION {schema}.is_lock_wanted(job bigint, key_lock bigint) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_is_lock_wanted$
DECLARE
  at       CONSTANT timestamptz := clock_timestamp();
  run      CONSTANT int := CASE WHEN job IS NOT NULL THEN current_run(job) END;
  own_lock CONSTANT bigint := coalesce(key_lock, row_lock_id(job, NULL));
  run_lock CONSTANT bigint := CASE WHEN run IS NOT NULL THEN row_lock_id(job, run) END;
BEGIN
  -- A handler that completes its job can't commit a note, so complete_jobs takes this lock instead.
  IF run IS NOT NULL AND (
    CASE WHEN pg_try_advisory_lock_shared(run_lock) THEN NOT pg_advisory_unlock_shared(run_lock)
         ELSE true END)
  THEN
    RETURN true;
  END IF;
  RETURN EXISTS (
    SELECT FROM wanted_lock note
    WHERE note.until > at
      AND note.lock_id + 0 IN (own_lock, run_lock)
      AND note.since BETWEEN at - interval '3 s' AND at);
END
$venturi_is_lock_wanted$;

-- True if another session waits for a lock of this one. Hardened databases revoke the view
-- pg_locks, so this calls the function behind it.
CREATE OR REPLACE FUNCTION {schema}.holds_up_others() RETURNS boolean
LANGUAGE sql VOLATILE
AS $venturi_holds_up_others$
  SELECT EXISTS (
    SELECT FROM pg_lock_status() waiter
    WHERE NOT waiter.granted
      AND pg_backend_pid() = ANY (pg_blocking_pids(waiter.pid)))
$venturi_holds_up_others$;

-- Waits while somebody wants this job's row, or else the lock of a key. The caller takes it next.
CREATE OR REPLACE FUNCTION {schema}.give_way(job bigint, key_lock bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_give_way$
DECLARE
  jobs     CONSTANT bigint[] := nullif(current_setting(setting_of_schema('held_jobs'), true), '');
  keys     CONSTANT bigint[] := nullif(current_setting('venturi.held_keys', true), '');
  deadline timestamptz;
  sleeps   int := 0;
  ignored  text;
BEGIN
  -- A transaction that has the lock already would wait for itself. After so many locks it is an
  -- import, which the others have to wait for anyway.
  IF job = ANY (jobs) OR key_lock = ANY (keys) OR cardinality(jobs || keys) >= 64 THEN
    RETURN;
  ELSIF job IS NULL THEN
    ignored := set_config('venturi.held_keys', (keys || key_lock)::text, true);
  ELSE
    ignored := set_config(setting_of_schema('held_jobs'), (jobs || job)::text, true);
  END IF;

  -- With an older snapshot, it would not see that the other one has got through.
  WHILE sees_new_commits() AND is_lock_wanted(job, key_lock) LOOP
    -- Others wait for the commit of this transaction. If they gave way to each other, the server
    -- would not see that deadlock.
    EXIT WHEN EXISTS (SELECT FROM unnest(jobs) held (id) WHERE is_lock_wanted(held.id, NULL))
      OR EXISTS (SELECT FROM unnest(keys) held (id) WHERE is_lock_wanted(NULL, held.id));
    -- The wait is a courtesy, so it must not cause a timeout of this session. A statement or a
    -- transaction may give way many times, so it does so only in the first quarter of its time.
    -- PostgreSQL has `transaction_timeout` since 17.
    deadline := coalesce(deadline, least(
      clock_timestamp() + interval '3 s',
      clock_timestamp() + nullif(current_setting('lock_timeout')::interval, '0'),
      statement_timestamp() + nullif(current_setting('statement_timeout')::interval, '0') / 4,
      now() + nullif(current_setting('transaction_timeout', true)::interval, '0') / 4));
    EXIT WHEN clock_timestamp() >= deadline;
    PERFORM pg_sleep(0.005);
    sleeps := sleeps + 1;
    -- Nor may it delay another transaction for long, which may even be the holder of the wanted
    -- lock. This is asked only after each 50 ms, because it reads all locks of the server. So
    -- requests that queue up for a row of the application still leave a gap between them.
    IF sleeps % 10 = 0 THEN
      EXIT WHEN holds_up_others();
    END IF;
  END LOOP;
END
$venturi_give_way$;

-- The process of a transaction that locks a row with this `xmax`. NULL means that none is known.
CREATE OR REPLACE FUNCTION {schema}.row_holder(row_xmax xid) RETURNS int
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, pg_temp
AS $venturi_row_holder$
DECLARE
  lockers xid[] := ARRAY[row_xmax];
BEGIN
  -- SQL can't tell whether the number stands for one transaction, or for a group of them.
  BEGIN
    lockers := lockers || ARRAY(SELECT member.xid FROM pg_get_multixact_members(row_xmax) member);
  EXCEPTION WHEN OTHERS THEN
    NULL;
  END;
  RETURN (
    SELECT own.pid
    FROM pg_locks own
    WHERE own.transactionid = ANY (lockers)
      AND own.mode = 'ExclusiveLock'
      AND own.pid <> pg_backend_pid()
    ORDER BY own.transactionid = row_xmax DESC
    LIMIT 1);
END
$venturi_row_holder$;

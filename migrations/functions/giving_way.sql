-- Signals and enqueues hold a job's row or a key until the commit. Workers and operators never wait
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

-- Notes that the caller has missed a lock, and tries again within `lasts`. Always returns false.
CREATE OR REPLACE FUNCTION {schema}.want_lock(lock_id bigint, lasts interval) RETURNS boolean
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
  since      timestamptz;
BEGIN
  IF notes >= most_notes OR NOT session_may_insert('finished') THEN
    RETURN false;
  END IF;
  PERFORM set_config('venturi.wants', (notes + 1)::text, true);

  -- Only the first note of a minute deletes the old ones, because a dump keeps their index entries.
  IF (SELECT date_trunc('minute', max(note.until)) FROM wanted_lock note)
     < date_trunc('minute', at + lasts)
  THEN
    DELETE FROM wanted_lock note
    WHERE note.ctid = ANY (ARRAY(
      SELECT expired.ctid
      FROM wanted_lock expired
      WHERE expired.until < at
      FOR UPDATE SKIP LOCKED));
  END IF;

  -- Holders give up after 3 seconds, because one transaction may have the lock for an hour. After
  -- half a minute, they are asked again.
  SELECT max(note.since) INTO since
  FROM wanted_lock note
  WHERE note.until > at
    AND note.lock_id = lock_id
    AND note.since BETWEEN at - interval '30 s' AND at;
  INSERT INTO wanted_lock (until, lock_id, since)
  VALUES (at + lasts, lock_id, coalesce(since, at))
  ON CONFLICT DO NOTHING;
  RETURN false;
END
$venturi_want_lock$;

-- The same for the row of a job. It returns `answer`, so that a statement can call it where it
-- answers that the job is busy.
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
  -- Settling and recovery try again after 1.3 seconds at most, and a queue after 50 ms.
  IF run IS NOT NULL THEN
    PERFORM want_lock(row_lock_id(job, run), lasts => '1.5 s');
    RETURN answer;
  END IF;
  -- A retry needs the keys, too. A sender that took one meanwhile would hold it while it waits.
  PERFORM want_lock(key_lock_id(ended.kind || ' ' || own.key), lasts => '250 ms')
  FROM finished ended
  CROSS JOIN LATERAL (VALUES ('once ' || ended.unique_key), (ended.dedup_key)) own (key)
  WHERE ended.id = job
    AND own.key IS NOT NULL;
  PERFORM want_lock(row_lock_id(job, NULL), lasts => '250 ms');
  RETURN answer;
END
$venturi_want_job$;

-- True if a new holder should stay away from this job's row, or else from this key.
CREATE OR REPLACE FUNCTION {schema}.is_lock_wanted(job bigint, key text) RETURNS boolean
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_is_lock_wanted$
#variable_conflict use_variable
DECLARE
  at      CONSTANT timestamptz := clock_timestamp();
  run     CONSTANT int := CASE WHEN job IS NOT NULL THEN current_run(job) END;
  lock_id CONSTANT bigint :=
    CASE WHEN job IS NULL THEN key_lock_id(key) ELSE row_lock_id(job, run) END;
BEGIN
  -- A handler that completes its job can't commit a note, so complete_jobs takes this lock instead.
  IF run IS NOT NULL AND (
    CASE WHEN pg_try_advisory_lock_shared(lock_id) THEN NOT pg_advisory_unlock_shared(lock_id)
         ELSE true END)
  THEN
    RETURN true;
  END IF;
  RETURN EXISTS (
    SELECT FROM wanted_lock note
    WHERE note.until > at
      AND note.lock_id = lock_id
      AND note.since BETWEEN at - interval '3 s' AND at);
END
$venturi_is_lock_wanted$;

-- Waits while somebody wants this job's row, or else this key. The caller locks it next.
CREATE OR REPLACE FUNCTION {schema}.give_way(job bigint, key text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_give_way$
DECLARE
  held     CONSTANT text := coalesce(current_setting('venturi.held', true), '');
  own      CONSTANT text := format('(%s)', coalesce(job, hashtext(key)));
  deadline timestamptz;
  ignored  text;
BEGIN
  -- A transaction that has the lock already would wait for itself. After some 100 locks it is an
  -- import, which the others have to wait for anyway.
  IF strpos(held, own) > 0 OR length(held) > 1000 THEN
    RETURN;
  END IF;
  ignored := set_config('venturi.held', held || own, true);

  -- With an older snapshot, it would not see that the other one has got through.
  WHILE sees_new_commits() AND is_lock_wanted(job, key) LOOP
    -- The wait is a courtesy, so it must not cause a timeout.
    deadline := coalesce(deadline, clock_timestamp() + least(
      interval '3 s',
      nullif(current_setting('lock_timeout')::interval, '0'),
      nullif(current_setting('statement_timeout')::interval, '0') / 4));
    EXIT WHEN clock_timestamp() >= deadline;
    PERFORM pg_sleep(0.005);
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

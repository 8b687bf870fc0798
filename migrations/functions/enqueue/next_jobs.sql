-- The jobs that a handler has left to the completion of its own, with `context.enqueue`.
--
-- One statement settles many jobs, so a busy key must neither fail it nor leave half of a job's
-- tasks stored. So lock_next_jobs first takes all that store_next_jobs will need.
--
--   job    the job that completes. It can't stand for one of its own tasks
--   tasks  an array, in the format of src/job/next_jobs.rs
--   wait   as in store_keyed

-- The tasks in their order, each with the decision and the former names for store_keyed.
CREATE OR REPLACE FUNCTION {schema}.read_next_jobs(tasks json)
RETURNS TABLE (task {schema}.new_task, decision text, formerly text[])
LANGUAGE sql STABLE
AS $venturi_read_next_jobs$
  -- The payload comes as a string, or the payload `null` would become NULL.
  SELECT
    (given.kind, given.payload::json, given.priority, given.delay,
      to_timestamp(0) + given.due_at * interval '1 microsecond', given.dedup_key,
      NULL, given.trace, given.start_within, given.once_key, given.once_for, given.lane,
      given.debounce_at_most, given.until_ended)::new_task,
    given.decision,
    given.formerly
  FROM json_to_recordset(tasks) given (
    kind text, payload text, priority int, delay double precision, due_at bigint,
    dedup_key text, trace text, start_within double precision, once_key text,
    once_for double precision, lane text, debounce_at_most double precision, until_ended boolean,
    decision text, formerly text[])
$venturi_read_next_jobs$;

-- Locks the keys of the tasks, and the pending jobs that have them. False if one is busy.
CREATE OR REPLACE FUNCTION {schema}.lock_next_jobs(job bigint, tasks json, wait boolean)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET plan_cache_mode = force_generic_plan
SET jit = off
AS $venturi_lock_next_jobs$
DECLARE
  keyed record;
  met   record;
BEGIN
  FOR keyed IN
    SELECT given.task, given.formerly
    FROM read_next_jobs(tasks) given
    WHERE (given.task).once_key IS NOT NULL OR (given.task).dedup_key IS NOT NULL
    -- The order that store_keyed asks for, so that two transactions don't wait for each other.
    ORDER BY (given.task).kind, (given.task).once_key, (given.task).dedup_key
  LOOP
    met := meet_keys(
      keyed.task, with_declared_names((keyed.task).kind || keyed.formerly),
      expected => '*', skip => ARRAY[job], wait => wait);
    IF met.answer = 'busy' THEN
      RETURN false;
    END IF;
  END LOOP;
  RETURN true;
END
$venturi_lock_next_jobs$;

-- The dedup key of the job, if a later task has taken that over. The job is then obsolete. If it
-- enqueued itself again, its old payload would replace the new one.
CREATE OR REPLACE FUNCTION {schema}.lost_key(job bigint, OUT names text[], OUT of_key text)
LANGUAGE plpgsql STABLE
AS $venturi_lost_key$
BEGIN
  -- The transaction of a handler has moved the job already.
  SELECT with_declared_names(ARRAY[own.kind]), own.dedup_key INTO names, of_key
  FROM (
    SELECT running.kind, running.dedup_key FROM live running WHERE running.id = job
    UNION ALL
    SELECT ended.kind, ended.dedup_key FROM finished ended WHERE ended.id = job
    LIMIT 1) own
  WHERE own.dedup_key IS NOT NULL AND kind_replaces(own.kind);

  IF NOT EXISTS (SELECT FROM jobs_with_key(names, of_key) other WHERE other.id > job) THEN
    of_key := NULL;
  END IF;
END
$venturi_lost_key$;

-- Stores the tasks with one statement, if they have one kind and no key. Returns false otherwise.
-- For a newsletter to 10,000 readers, that is several times as fast as a call for each.
CREATE OR REPLACE FUNCTION {schema}.insert_next_jobs(job bigint, tasks json) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_insert_next_jobs$
BEGIN
  PERFORM link_rounds(job, (insert_jobs(
    'v1;' || CASE WHEN min(kind) ~ '[,;]' THEN '*' ELSE min(kind) END, array_agg(kind),
    array_agg(priority::smallint), array_agg(payload), array_agg(dedup_key), array_agg(delay),
    array_agg(due_at), array_agg(trace), array_agg(start_within), array_agg(lane))).ids)
  FROM (SELECT (given.task).*, given.decision FROM read_next_jobs(tasks) given) task
  HAVING min(kind) = max(kind) AND bool_and(decision = 'independent' AND once_key IS NULL);
  RETURN FOUND;
END
$venturi_insert_next_jobs$;

-- Stores the tasks after lock_next_jobs, and returns true. The commit wakes the workers.
CREATE OR REPLACE FUNCTION {schema}.store_next_jobs(job bigint, tasks json, wait boolean)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET plan_cache_mode = force_generic_plan
SET jit = off
AS $venturi_store_next_jobs$
DECLARE
  given   record;
  task    new_task;
  outcome record;
  lost    record;
BEGIN
  IF insert_next_jobs(job, tasks) THEN
    RETURN true;
  END IF;

  lost := lost_key(job);
  FOR given IN SELECT * FROM read_next_jobs(tasks) LOOP
    task := given.task;
    CONTINUE WHEN task.kind = ANY (lost.names) AND task.dedup_key = lost.of_key;

    outcome := store_keyed(
      task.kind, task.payload, task.priority, task.delay, task.due_at, task.dedup_key,
      decision         => given.decision,
      expected         => '*',  -- any candidate, or none
      carry            => NULL,
      skip             => ARRAY[job],
      wait             => wait,
      notify           => true,
      trace            => task.trace,
      start_within     => task.start_within,
      once_key         => task.once_key,
      once_for         => task.once_for,
      created_at       => NULL,
      lane             => task.lane,
      debounce_at_most => task.debounce_at_most,
      until_ended      => task.until_ended,
      formerly         => given.formerly);
    -- A running job with the key has become pending since the locks were taken. The worker treats
    -- this code as any other lock, and sends its results again.
    IF outcome.answer = 'busy' THEN
      RAISE EXCEPTION 'venturi: another transaction has locked the pending % with the key %',
        task.kind, quote_literal(task.dedup_key)
        USING ERRCODE = '55P03';
    END IF;
  END LOOP;
  RETURN true;
END
$venturi_store_next_jobs$;

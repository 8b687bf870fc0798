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

-- Stores the tasks after lock_next_jobs, and returns their number. The commit wakes the workers.
CREATE OR REPLACE FUNCTION {schema}.store_next_jobs(job bigint, tasks json, wait boolean)
RETURNS int
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
AS $venturi_store_next_jobs$
DECLARE
  given   record;
  task    new_task;
  outcome record;
  stored  int := 0;
BEGIN
  FOR given IN SELECT * FROM read_next_jobs(tasks) LOOP
    task    := given.task;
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
    stored := stored + 1;
  END LOOP;
  RETURN stored;
END
$venturi_store_next_jobs$;

-- Which of several jobs with one key stands for it. Enqueues, cancels, retries and ordered lanes
-- all ask here. docs/internals/storage.md has the same rules as a table.

-- True if a job still stands for the calls with its once key, although the period of the key is
-- over. `until_ended` is that of the new call. It is enough if either call has it.
CREATE OR REPLACE FUNCTION {schema}.holds_key(job bigint, once_key text, until_ended boolean)
RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_holds_key$
BEGIN
  RETURN EXISTS (
    SELECT FROM live holder
    WHERE holder.id = job
      AND (until_ended OR holder.unique_key = once_key COLLATE "C")
      -- A job that is asked to end would not do the work of a new call.
      AND holder.cancel_requested_at IS NULL
      -- Nor would one whose next run comes after its deadline.
      AND (holder.start_by < CASE holder.state
        WHEN {state.claimed} THEN holder.claimed_at
        ELSE greatest(holder.visible_at, clock_timestamp())
      END) IS NOT TRUE
      -- Nor would one that no worker can read. In a deployment, a new worker comes sooner.
      AND (holder.unreadable_since < now() - interval '5 min'
        AND holder.visible_at IN (holder.unreadable_since, holder.unreadable_until)
        -- The worker that has it now may be able to read it.
        AND holder.state {hint.no_index} <> {state.claimed}
        -- A workflow that has only passed over an unreadable signal still waits for the next one.
        AND NOT EXISTS (
          SELECT FROM journal run
          WHERE run.job_id = holder.id AND run.run_no = holder.run_count
            AND run.claimed_by IS NOT NULL AND run.event = {event.paused}
          {hint.keep_subquery})) IS NOT TRUE);
END
$venturi_holds_key$;

-- A task is about to be dropped for the job that has its once key. That must not be the job which
-- enqueues it, because nobody would do the task's work. The library names that job in `callers`.
-- From SQL it shows only if this transaction completes the job, so complete_jobs reads the setting.
CREATE OR REPLACE FUNCTION {schema}.check_dropped_task(job bigint, once_key text, callers bigint[])
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_check_dropped_task$
DECLARE
  setting CONSTANT text := setting_of_schema('repeated_runs');
  noted   CONSTANT bigint[] := nullif(current_setting(setting, true), '');
BEGIN
  IF job = ANY (callers) THEN
    RAISE EXCEPTION 'venturi: job % enqueues a task with its own once key %, which would drop it',
      job, quote_literal(once_key)
      USING ERRCODE = '22023', HINT = 'Give the task another key, or continue the job as it.';
  ELSIF (job = ANY (noted)) IS NOT TRUE AND EXISTS (
    SELECT FROM live own WHERE own.id = job AND own.state {hint.no_index} = {state.claimed})
  THEN
    PERFORM set_config(setting, (noted || job)::text, true);
  END IF;
END
$venturi_check_dropped_task$;

-- The other job that has the unique key of this finished one, under any name of its kind.
CREATE OR REPLACE FUNCTION {schema}.other_holder(job bigint, kind text, unique_key text)
RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_other_holder$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT call.job_id
    FROM unnest(with_declared_names(ARRAY[kind])) known (name)
    CROSS JOIN LATERAL (
      SELECT call.*
      FROM once call
      WHERE call.kind = known.name COLLATE "C"
        AND call.key = unique_key COLLATE "C"
      {hint.keep_subquery}) call
    WHERE call.job_id <> job
      AND (call.expires_at > clock_timestamp() AND call.is_over IS NULL
        OR holds_key(call.job_id, call.key, until_ended => true))
    LIMIT 1);
END
$venturi_other_holder$;

-- True if a job has steps, signals or waits. Those are about the task that it has, so its dedup key
-- no longer finds it. `run_count` is NULL if the caller doesn't know it.
CREATE OR REPLACE FUNCTION {schema}.has_begun_work(job bigint, run_count int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_begun_work$
BEGIN
  IF EXISTS (
    SELECT FROM journal step
    WHERE step.job_id = job
      AND step.event > {event.before_steps})
  THEN
    RETURN true;
  ELSIF run_count = 0 THEN
    RETURN false;
  END IF;

  -- A wait stores its step only when it is over.
  RETURN (
    SELECT run.waits <> '[]'
    FROM journal run, {hint.in_index_order}
    WHERE run.job_id = job
      AND run.claimed_by IS NOT NULL
    ORDER BY run.run_no DESC
    LIMIT 1) IS TRUE;
END
$venturi_has_begun_work$;

-- An unfinished job that stands for the dedup key of a finished one.
CREATE OR REPLACE FUNCTION {schema}.pending_rival(kind text, dedup_key text) RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_pending_rival$
BEGIN
  RETURN (
    SELECT other.id
    FROM jobs_with_key(with_declared_names(ARRAY[kind]), dedup_key) other
    WHERE CASE other.state
      -- The retry would run concurrently with it, and might end last.
      WHEN {state.claimed}
        THEN is_replaceable(other.id, other.kind, dedup_key, other.lane, other.run_count)
      ELSE NOT has_begun_work(other.id, other.run_count)
    END
    LIMIT 1);
END
$venturi_pending_rival$;

-- True if the chain of this job is unfinished, or if a bulk retry could bring it back. False means
-- that it was cancelled, so that only a retry by its ID could. NULL means that it is over.
CREATE OR REPLACE FUNCTION {schema}.chain_goes_on(job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_chain_goes_on$
DECLARE
  latest CONSTANT bigint := current_job(job);
BEGIN
  RETURN coalesce(
    (SELECT own.cancel_requested_at IS NULL
     FROM live own
     WHERE own.id = latest),
    (SELECT own.status = {status.dead} AND own.cancel_requested_at IS NULL
     FROM finished own
     WHERE own.id = latest
       AND own.status {hint.no_index} > {status.completed}));
END
$venturi_chain_goes_on$;

-- A new job is about to take a key. The earlier ones may go on beside it, or be retried. So the key
-- remembers 100 of them for a cancel, and of those that were cancelled only the last few.
CREATE OR REPLACE FUNCTION {schema}.keep_former_jobs(names text[], once_key text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_keep_former_jobs$
BEGIN
  UPDATE once call
  SET former_jobs = nullif(ARRAY(
    SELECT first_job(ranked.id)
    FROM (
      SELECT former.id, judged.goes_on,
        row_number() OVER (PARTITION BY judged.goes_on ORDER BY former.id DESC) AS nth
      FROM unnest(array_remove(call.former_jobs, call.job_id) || call.job_id) former (id)
      CROSS JOIN LATERAL chain_goes_on(former.id) judged (goes_on)) ranked
    WHERE ranked.nth <= CASE ranked.goes_on WHEN true THEN 100 WHEN false THEN 5 END), '{}')
  WHERE call.kind = ANY (names COLLATE "C")
    AND call.key = once_key COLLATE "C"
    AND (call.former_jobs IS NOT NULL OR chain_goes_on(call.job_id) IS NOT NULL);
END
$venturi_keep_former_jobs$;

-- When a job with a dedup key got its task: at its enqueue, or at the last merge that changed it.
CREATE OR REPLACE FUNCTION {schema}.task_time(job bigint, created_at timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_task_time$
BEGIN
  RETURN greatest(created_at, (
    SELECT max(entry.at)
    FROM journal entry
    WHERE entry.job_id = job
      AND entry.event = {event.merged}
      AND entry.note <> 'kept'));
END
$venturi_task_time$;

-- Records these jobs, where theirs is the newest task of a dedup key. They have died, were
-- cancelled, or take the key over from such a job. A retry then passes over each older task.
CREATE OR REPLACE FUNCTION {schema}.mark_newest_tasks(jobs bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_mark_newest_tasks$
BEGIN
  -- In an ordered lane, later tasks have not taken the key over, but may run once these have ended.
  jobs := jobs || ARRAY(
    SELECT later.id
    FROM unnest(jobs) given (id)
    CROSS JOIN LATERAL (
      SELECT own.kind, own.dedup_key
      FROM finished own
      WHERE own.id = given.id
        AND CASE WHEN own.lane > '' AND NOT starts_with(own.dedup_key, 'equal:')
          THEN is_ordered_lane(own.kind, own.lane)
        END
      {hint.keep_subquery}) ended
    CROSS JOIN LATERAL jobs_with_key(ARRAY[ended.kind], ended.dedup_key) later);

  INSERT INTO requeue_marker AS marker (kind, dedup_key, job_id, lane, task_at)
  SELECT DISTINCT ON (job.kind, job.dedup_key)
    job.kind, job.dedup_key, job.id, job.lane,
    -- A clock that was ahead may have left a time in the future.
    least(task_time(job.id, job.created_at), clock_timestamp()) AS task_at
  FROM unnest(jobs) given (id)
  CROSS JOIN LATERAL (
    SELECT own.id, own.kind, own.dedup_key, own.lane, own.created_at
    FROM live own
    WHERE own.id = given.id
    UNION ALL
    SELECT own.id, own.kind, own.dedup_key, own.lane, own.created_at
    FROM finished own
    WHERE own.id = given.id
      AND own.status {hint.no_index} > {status.completed}
    {hint.keep_subquery}) job
  WHERE job.dedup_key IS NOT NULL
  -- All callers lock the markers in this order, so that none can deadlock.
  ORDER BY job.kind, job.dedup_key, task_at DESC, job.id DESC
  ON CONFLICT (kind, dedup_key) DO UPDATE
  SET job_id = excluded.job_id, lane = excluded.lane, task_at = excluded.task_at
  WHERE (excluded.task_at, excluded.job_id) > (marker.task_at, marker.job_id);
END
$venturi_mark_newest_tasks$;

-- The jobs that a cancel by a dedup key has to reach, the newest first: those that are unfinished,
-- and those that a bulk retry could bring back, or that may have handed over.
CREATE OR REPLACE FUNCTION {schema}.targets_of_cancel(names text[], of_key text) RETURNS bigint[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_targets_of_cancel$
DECLARE
  ended bigint[] := ARRAY(SELECT marked.id FROM marked_jobs(names, of_key) marked);
BEGIN
  -- In a kind that combines, a retry takes each dead job, and not only the one of the marker.
  IF ended <> '{}' AND kind_replaces(names[1]) IS NOT TRUE THEN
    ended := ended || ARRAY(
      SELECT dead.id
      FROM finished dead, {hint.in_index_order}
      WHERE dead.status > {status.completed}
        AND dead.status {hint.no_index} = {status.dead}
        AND dead.kind = ANY (names COLLATE "C")
        AND dead.dedup_key = of_key COLLATE "C"
        AND dead.cancel_requested_at IS NULL
      ORDER BY dead.id);
  END IF;
  RETURN ARRAY(
    SELECT other.id FROM jobs_with_key(names, of_key) other
    UNION
    SELECT unnest(ended)
    ORDER BY 1 DESC);
END
$venturi_targets_of_cancel$;

-- `rival` has the key of a dead job, and would keep that one from coming back. Returns NULL instead
-- if the rival is in an ordered lane that the dead job stops, because each would wait for the
-- other.
--   died_at   -infinity for a job that stops no lane, because it was cancelled or has completed
CREATE OR REPLACE FUNCTION {schema}.unless_held_up(
  rival bigint, kind text, lane text, died_at timestamptz)
RETURNS bigint
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_unless_held_up$
#variable_conflict use_variable
BEGIN
  PERFORM FROM live other
  WHERE other.id = rival
    AND nullif(other.lane, '') = lane COLLATE "C";
  IF FOUND AND stops_lane(kind, lane, died_at) THEN
    RETURN NULL;
  END IF;
  RETURN rival;
END
$venturi_unless_held_up$;

-- The key that a job lacks although its kind's code gives one to each task: 'dedup', 'unique' or
-- NULL. Only that code can compute the key, and a job without it could overtake a later one, or run
-- beside its twin. So other callers have to pass it. SQL callers may not read `policy` themselves.
CREATE OR REPLACE FUNCTION {schema}.missing_key(
  kind text, has_dedup_key boolean, has_once_key boolean)
RETURNS text
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_missing_key$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT CASE
      WHEN own.needs_key AND NOT has_dedup_key THEN 'dedup'
      WHEN own.is_unique AND NOT has_once_key THEN 'unique'
    END
    FROM policy own
    WHERE own.kind = kind COLLATE "C");
END
$venturi_missing_key$;

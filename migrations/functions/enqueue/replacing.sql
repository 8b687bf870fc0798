-- In a kind that replaces, the last task with a dedup key wins.
--
-- A task replaces the pending job of its key in place. But say job 1 is writing the price 100 when
-- the price 200 is enqueued as job 2. If job 1 is slow, or fails and is retried, it writes last.
--
--   1. So job 2 is stored as scheduled, with `replaces_earlier` (follows_earlier_task).
--   2. Promotion makes it ready only when job 1 no longer runs (take_over_key).
--   3. If job 1 is to run again, it ends as replaced instead (replace_job).
--   4. If job 1 is dead, `requeue_marker` names job 2, and no retry brings job 1 back.
--
-- Step 2 reads the tables anew each time. So it also holds if job 2 is committed after job 1 has
-- failed, and no lock is needed between an enqueue and a settlement.

-- True if the workers of a kind declare that a task replaces an earlier one with its key. Otherwise
-- the kind combines, and each of its tasks counts. NULL means that it has no policy: no worker has
-- declared it yet, or it combines. SQL callers may not read `policy` themselves.
CREATE OR REPLACE FUNCTION {schema}.kind_replaces(kind text) RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_kind_replaces$
#variable_conflict use_variable
BEGIN
  RETURN (SELECT own.replaces FROM policy own WHERE own.kind = kind COLLATE "C");
END
$venturi_kind_replaces$;

-- False for the jobs that keep rules of their own. An equal job has no older payload, the steps of
-- a workflow belong to its task, and an ordered lane runs the earlier job first anyway.
CREATE OR REPLACE FUNCTION {schema}.is_replaceable(
  job bigint, kind text, dedup_key text, lane text, run_count int)
RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_replaceable$
BEGIN
  IF starts_with(dedup_key, 'equal:') OR has_begun_work(job, run_count) THEN
    RETURN false;
  ELSIF lane > '' THEN
    RETURN NOT is_ordered_lane(kind, lane);
  END IF;
  RETURN true;
END
$venturi_is_replaceable$;

-- The unfinished jobs with a dedup key under each name of its kind, the newest of each name first.
CREATE OR REPLACE FUNCTION {schema}.jobs_with_key(names text[], of_key text)
RETURNS TABLE (
  id bigint, kind text, lane text, state smallint, run_count int, visible_at timestamptz,
  replaces_earlier boolean, priority smallint)
LANGUAGE sql STABLE
AS $venturi_jobs_with_key$
  SELECT job.*
  FROM unnest(names) known (name)
  CROSS JOIN LATERAL key_ranges(known.name, of_key) span
  CROSS JOIN LATERAL (
    SELECT job.id, job.kind, job.lane, job.state, job.run_count, job.visible_at,
      job.replaces_earlier, job.priority
    FROM live job, {hint.in_index_order}
    WHERE job.kind = known.name COLLATE "C" AND job.dedup_key = of_key COLLATE "C"
      AND job.created_at BETWEEN span.first_at AND span.last_at
    ORDER BY job.created_at DESC
    LIMIT {hint.all_rows}) job
$venturi_jobs_with_key$;

-- The jobs that the markers of a dedup key name, under each name of its kind.
CREATE OR REPLACE FUNCTION {schema}.marked_jobs(names text[], of_key text) RETURNS TABLE (id bigint)
LANGUAGE sql STABLE
AS $venturi_marked_jobs$
  SELECT marker.job_id
  FROM unnest(names) known (name)
  CROSS JOIN LATERAL (
    SELECT marker.job_id
    FROM requeue_marker marker
    -- From the end, it mostly finds the row before the versions that an old snapshot keeps.
    -- Unlike `=`, BETWEEN keeps the key in the order.
    WHERE marker.kind = known.name COLLATE "C"
      AND marker.dedup_key BETWEEN (of_key COLLATE "C") AND (of_key COLLATE "C")
    ORDER BY marker.dedup_key DESC
    LIMIT 1) marker
$venturi_marked_jobs$;

-- True if a new job with this key has to take it over from another one, which is unfinished or may
-- be retried. It is one statement, so a job that dies meanwhile is seen in one of the two tables.
--   has_jobs  false: the caller has locked the key, and has found no unfinished job of `kind`
CREATE OR REPLACE FUNCTION {schema}.follows_earlier_task(
  kind text, names text[], dedup_key text, lane text, has_jobs boolean)
RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_follows_earlier_task$
#variable_conflict use_variable
BEGIN
  RETURN EXISTS (
    SELECT
    FROM jobs_with_key(
      CASE WHEN has_jobs THEN names ELSE array_remove(names, kind) END, dedup_key) other
    -- Among unfinished jobs, the order of its lane decides instead.
    WHERE (lane IS NULL OR NOT is_ordered_lane(kind, lane))
      AND is_replaceable(other.id, other.kind, dedup_key, other.lane, other.run_count)
    UNION ALL
    SELECT FROM marked_jobs(names, dedup_key) marked
    WHERE EXISTS (
      SELECT FROM finished ended
      WHERE ended.id = marked.id AND ended.status {hint.no_index} > {status.completed}
      {hint.keep_subquery}));
END
$venturi_follows_earlier_task$;

-- Ends a pending job as cancelled, if a later job is there to take over its key. Returns false if
-- there is none, or if another transaction holds the row.
CREATE OR REPLACE FUNCTION {schema}.replace_job(job bigint, names text[], of_key text)
RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_replace_job$
DECLARE
  later CONSTANT bigint := (
    SELECT other.id
    FROM jobs_with_key(names, of_key) other
    WHERE other.replaces_earlier AND other.id > job
    LIMIT 1);
BEGIN
  IF later IS NULL THEN
    RETURN false;
  END IF;
  PERFORM FROM live own
  WHERE own.id = job AND own.state {hint.no_index} < {state.claimed}
  FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    RETURN false;
  END IF;

  WITH gone AS (
    DELETE FROM live own
    WHERE own.id = job
    RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, carry,
      is_cancelled_alone, start_by, {kept_columns},
      {status.cancelled} AS status, {event.cancelled} AS outcome, 0 AS failed,
      'replaced by job ' || later AS note,
      NULL::timestamptz AS claimed_at, NULL::text AS failed_step,
      NULL::json AS new_carry, NULL::json AS attachment)
  {finish}
  ON CONFLICT DO NOTHING;
  PERFORM mark_newest_tasks(ARRAY[later]);
  RETURN true;
END
$venturi_replace_job$;

-- The earlier job with this key whose run a job has to wait for, or NULL. A job that a worker wants
-- counts as started (wanted.sql). Otherwise the jobs of a busy key could replace each other for
-- ever, and none would run. Readers of the view `jobs` may not read `wanted_job` themselves.
CREATE OR REPLACE FUNCTION {schema}.earlier_run(job bigint, names text[], of_key text)
RETURNS bigint
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_earlier_run$
BEGIN
  RETURN (
    SELECT other.id
    FROM jobs_with_key(names, of_key) other
    WHERE CASE
      WHEN other.id >= job THEN false
      WHEN other.state = {state.claimed}
        OR other.visible_at <= clock_timestamp() AND is_wanted(other.id, other.run_count)
        THEN is_replaceable(other.id, other.kind, of_key, other.lane, other.run_count)
    END
    LIMIT 1);
END
$venturi_earlier_run$;

-- Decides about a due job with `replaces_earlier`, which promotion has locked.
--   obstacle  NULL: it may become ready. Otherwise the job that is in the way, or its own ID if a
--             later job has replaced it
--   replaced  the earlier jobs that it has ended. The caller's snapshot still has them, and the
--             server refuses a statement that writes to one
CREATE OR REPLACE FUNCTION {schema}.take_over_key(
  job bigint, OUT obstacle bigint, OUT replaced bigint[])
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_take_over_key$
DECLARE
  read_before CONSTANT bigint := key_entries_read();
  own         record;
  names       text[];
  earlier     bigint;
BEGIN
  SELECT stored.kind, stored.dedup_key, stored.lane, stored.run_count INTO own
  FROM live stored
  WHERE stored.id = job;
  IF NOT FOUND THEN
    -- A later job has replaced it in this same statement.
    obstacle := job;
    RETURN;
  ELSIF kind_replaces(own.kind) IS NOT TRUE THEN
    -- Without a declaration, the kind may yet turn out to replace.
    IF NOT EXISTS (SELECT FROM declaration declared WHERE declared.kind = own.kind) THEN
      obstacle := job;
    END IF;
    RETURN;
  END IF;

  names := with_declared_names(ARRAY[own.kind]);
  IF NOT is_wanted(job, own.run_count)
    AND is_replaceable(job, own.kind, own.dedup_key, own.lane, own.run_count)
  THEN
    IF replace_job(job, names, own.dedup_key) THEN
      obstacle := job;
      RETURN;
    END IF;
  END IF;

  obstacle := earlier_run(job, names, own.dedup_key);
  PERFORM review_key_marks(names, own.dedup_key, read_before);
  IF obstacle IS NOT NULL THEN
    RETURN;
  END IF;
  FOR earlier IN
    SELECT other.id
    FROM jobs_with_key(names, own.dedup_key) other
    WHERE CASE WHEN other.id < job
      THEN is_replaceable(other.id, other.kind, own.dedup_key, other.lane, other.run_count)
    END
  LOOP
    -- It may have been claimed since, or an enqueue holds it.
    IF NOT replace_job(earlier, names, own.dedup_key) THEN
      obstacle := earlier;
      RETURN;
    END IF;
    replaced := replaced || earlier;
  END LOOP;

  -- Most keys have no job that could be retried, and need no marker. One that names a
  -- completed or deleted job keeps all older ones back already. If it moved on, an old snapshot
  -- would keep a version for each job of a busy key.
  IF EXISTS (
    SELECT FROM marked_jobs(names, own.dedup_key) marked
    WHERE EXISTS (SELECT FROM live other WHERE other.id = marked.id {hint.keep_subquery})
      OR EXISTS (
        SELECT FROM finished ended
        WHERE ended.id = marked.id AND ended.status {hint.no_index} > {status.completed}
        {hint.keep_subquery}))
  THEN
    PERFORM mark_newest_tasks(ARRAY[job]);
  END IF;
END
$venturi_take_over_key$;

-- A run of a job with a dedup key has ended, and the job is pending again. Promotion would replace
-- it, too, but might never find it between two runs.
CREATE OR REPLACE FUNCTION {schema}.keyed_run_ended() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_keyed_run_ended$
DECLARE
  read_before CONSTANT bigint := key_entries_read();
BEGIN
  IF kind_replaces(NEW.kind)
    AND is_replaceable(NEW.id, NEW.kind, NEW.dedup_key, NEW.lane, NEW.run_count)
  THEN
    PERFORM replace_job(NEW.id, with_declared_names(ARRAY[NEW.kind]), NEW.dedup_key);
    PERFORM review_key_marks(ARRAY[NEW.kind], NEW.dedup_key, read_before);
  END IF;
  RETURN NULL;
END
$venturi_keyed_run_ended$;

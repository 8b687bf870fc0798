-- A task that coalesces is dropped if an equal job is pending. It locks no key and never waits, so
-- calls at the same time may each store a job. The lock on the row keeps the job from starting
-- before the caller's commit.

-- The dedup key of such a task: a hash of its payload, its lane, and its delay or due time.
CREATE OR REPLACE FUNCTION {schema}.coalescing_key(task {schema}.new_task, at timestamptz)
RETURNS text
LANGUAGE plpgsql STABLE
AS $venturi_coalescing_key$
DECLARE
  timing  CONSTANT text := CASE
    WHEN task.due_at > at THEN 'at ' || extract(epoch FROM task.due_at)
    WHEN task.due_at IS NULL AND task.delay > 0 THEN 'in ' || task.delay::numeric
  END;
  content text;
BEGIN
  BEGIN
    content := task.payload::jsonb;
  EXCEPTION WHEN data_exception OR feature_not_supported THEN
    -- As in is_same_json.
    content := task.payload;
  END;

  content := concat(task.lane, chr(10), timing, chr(10), content);
  RETURN 'equal:' || left(encode(sha256(convert_to(content, getdatabaseencoding())), 'hex'), 32);
END
$venturi_coalescing_key$;

-- True if this job is in an ordered lane, and not its last one. Of the tasks on, off and on, the
-- third must not be dropped for the first. SQL callers may not read the limits themselves.
CREATE OR REPLACE FUNCTION {schema}.is_followed_in_order(job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_is_followed_in_order$
DECLARE
  own record;
BEGIN
  SELECT stored.kind, stored.lane, stored.created_at, stored.visible_at, stored.run_count INTO own
  FROM live stored
  WHERE stored.id = job;
  IF NOT is_ordered_lane(own.kind, own.lane) THEN
    RETURN false;
  END IF;

  RETURN EXISTS (
    SELECT FROM unnest(names_of(own.kind)) known (name)
    CROSS JOIN LATERAL (
      -- Ready jobs
      SELECT FROM (VALUES (0::smallint), (1::smallint), (2::smallint)) each_of (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live later
        WHERE later.state = {state.ready_in_lane}
          AND later.kind = known.name
          AND later.priority = each_of.priority
          AND later.lane = own.lane
          AND (later.created_at, later.id) > (own.created_at, job)
        {hint.keep_subquery}) ready
      UNION ALL
      -- Delayed jobs. One that is due sooner runs first anyway.
      SELECT FROM live later
      WHERE later.kind = known.name
        AND later.lane = own.lane
        AND later.visible_at >=
          CASE own.run_count WHEN 0 THEN own.visible_at ELSE own.created_at END
        AND later.state > {state.ready}
        AND later.run_count = 0
        AND later.lane > ''
        AND later.id {hint.no_index} > job
      {hint.keep_subquery}) later);
END
$venturi_is_followed_in_order$;

-- Drops the task for an equal job, which gets the higher priority, or else stores it.
CREATE OR REPLACE FUNCTION {schema}.coalesce_task(task {schema}.new_task, at timestamptz)
RETURNS {schema}.stored_task
LANGUAGE plpgsql VOLATILE
AS $venturi_coalesce_task$
DECLARE
  read_before CONSTANT bigint := key_entries_read();
  pending     merge_candidate;
  stored      stored_task;
  -- An assignment costs much less than PERFORM.
  ignored     text;
BEGIN
  task.dedup_key := coalescing_key(task, at);
  -- With an older snapshot, the lock would fail the transaction if the job has started since.
  IF sees_new_commits() THEN
    SELECT job.id, job.priority, job.visible_at, job.start_by
    INTO pending.id, pending.priority, pending.visible_at, pending.start_by
    FROM key_ranges(task.kind, task.dedup_key) span
    CROSS JOIN LATERAL (
      SELECT job.id, job.priority, job.visible_at, job.start_by
      FROM live job
      WHERE job.kind = task.kind
        AND job.dedup_key = task.dedup_key
        AND job.state < {state.claimed}
        AND job.created_at BETWEEN span.first_at AND span.last_at
        AND job.cancel_requested_at IS NULL
        -- An operator may have postponed it.
        AND (job.run_count > 0
          OR job.visible_at <= due_time(task, clock_timestamp(), job => NULL, keeps => false))
        AND (job.unique_key IS NULL OR task.until_ended IS NOT TRUE)
        -- With a carry, it would skip a part of the work.
        AND coalesce(job.carry::text, 'null') = 'null'
        AND takes_tasks(job.id, job.run_count)
        -- This call never waits, so it gives way by storing a job.
        AND NOT is_lock_wanted(job.id, key_lock => NULL)
        AND (task.lane IS NULL OR NOT is_followed_in_order(job.id))
        -- A repair may have changed the payload.
        AND is_same_json(task.payload,
          coalesce(
            job.payload, (SELECT large.body FROM payload large WHERE large.job_id = job.id)))
      -- The newest, so that the older ones are free for the workers.
      ORDER BY job.created_at DESC
      LIMIT 1
      FOR UPDATE OF job SKIP LOCKED) job
    LIMIT 1;
    ignored := review_key_marks(ARRAY[task.kind], task.dedup_key, read_before);
  END IF;

  -- A run may have come and stored a step between the snapshot and the lock.
  IF pending.id IS NULL OR NOT takes_tasks(pending.id, run_count => NULL) THEN
    RETURN insert_task(task, at, replaces_earlier => false);
  END IF;

  PERFORM show_hold(pending.id);
  stored := keep_job(task, pending, at);
  IF task.priority < pending.priority THEN
    UPDATE live job SET priority = task.priority WHERE job.id = pending.id;
    stored.wakes := true;
  END IF;
  RETURN stored;
END
$venturi_coalesce_task$;

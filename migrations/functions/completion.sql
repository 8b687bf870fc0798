-- Completing jobs in a transaction of their handler.

-- Completes all of these runs, or none. `ids` are ascending, and their rows are locked in that order.
-- The answer is about the first run that no longer has its job, as src/handler/queries/complete.sql says.
--   slot_wait   the seconds from the claim to the start, if the job was fetched ahead
--   lease       the seconds for which the transaction may be silent from now on (silence.sql)
--   next_jobs   what each job enqueues (enqueue/next_jobs.sql), or NULL
-- Trap: under SERIALIZABLE, a scan of all of live would conflict with each other completion.
CREATE OR REPLACE FUNCTION {schema}.complete_jobs(
  worker text, ids bigint[], runs int[], last_note text, attachments json[],
  slot_wait double precision, lease double precision, next_jobs json[], OUT answer smallint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_complete_jobs$
DECLARE
  twin    record;
  -- It comes first, because a batch that is refused has locked some of its rows, too.
  ignored int := limit_silence(lease);
BEGIN
  -- See check_dropped_task.
  IF ids && nullif(current_setting(setting_of_schema('repeated_runs'), true), '')::bigint[] THEN
    RAISE EXCEPTION
      'venturi: the job has enqueued a task with its own once key, which has dropped that task'
      USING ERRCODE = '22023', HINT = 'Complete a unique job first, and then enqueue the task.';
  END IF;

  FOR nth IN 1 .. cardinality(ids) LOOP
    PERFORM FROM live job
    WHERE job.id = ids[nth] AND job.run_count = runs[nth]
      AND job.claimed_by = worker AND job.state + 0 = {state.claimed}
    FOR UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
      -- The server lets new senders of signals pass a waiting lock. This one makes them give way.
      PERFORM pg_advisory_xact_lock(row_lock_id(ids[nth], runs[nth]));
      PERFORM FROM live job
      WHERE job.id = ids[nth] AND job.run_count = runs[nth]
        AND job.claimed_by = worker AND job.state + 0 = {state.claimed}
      FOR UPDATE;
    END IF;
    IF NOT FOUND THEN
      answer := CASE WHEN has_completed(worker, ids[nth], runs[nth])
                     THEN {settle.completed} ELSE {settle.refused} END;
      RETURN;
    END IF;

    -- As in a settlement. Otherwise no cancel could end a job that enqueues its own rest.
    IF next_jobs[nth] IS NOT NULL THEN
      IF (SELECT job.cancel_requested_at IS NOT NULL FROM live job WHERE job.id = ids[nth]) THEN
        answer := {settle.refused};
        RETURN;
      END IF;
    END IF;
  END LOOP;
  IF NOT check_stored_rounds(ids) THEN
    answer := {settle.refused};
    RETURN;
  END IF;

  -- A row that was written by hand may have an ID that is in finished already. Its end goes to the journal.
  FOR twin IN
    WITH gone AS (
      DELETE FROM live job
      WHERE job.id = ANY (ids)
      RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, carry,
        is_cancelled_alone, start_by, {kept_columns},
        claimed_at + make_interval(secs => slot_wait) AS claimed_at,
        {status.completed} AS status, {event.completed} AS outcome, 0 AS failed,
        NULL::text AS failed_step,
        NULL::json AS new_carry, last_note AS note, attachments[width_bucket(job.id, ids)] AS attachment),
    stored AS (
      {finish}
      ON CONFLICT DO NOTHING
      RETURNING id)
    SELECT gone.id, gone.run_count, gone.claimed_at, gone.attachment
    FROM gone
    WHERE gone.id NOT IN (SELECT stored.id FROM stored)
  LOOP
    INSERT INTO journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment)
    VALUES (twin.id, greatest(twin.run_count, 0), {event.completed}, worker, twin.claimed_at,
            last_note, twin.attachment)
    ON CONFLICT DO NOTHING;
  END LOOP;

  FOR nth IN 1 .. cardinality(ids) LOOP
    CONTINUE WHEN next_jobs[nth] IS NULL;
    PERFORM lock_next_jobs(ids[nth], next_jobs[nth], wait => true);
    PERFORM store_next_jobs(ids[nth], next_jobs[nth], wait => true);
  END LOOP;
  answer := {settle.accepted};
END
$venturi_complete_jobs$;

-- True if this run has completed its job, even if the job was requeued since.
CREATE OR REPLACE FUNCTION {schema}.has_completed(worker text, job bigint, run int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_completed$
BEGIN
  PERFORM FROM finished ended, generate_series(1, (SELECT 1)) in_order
  WHERE ended.id BETWEEN job AND job AND ended.run_count = run
    AND ended.claimed_by = worker AND ended.outcome = {event.completed}
  ORDER BY ended.id LIMIT 1;
  IF NOT FOUND THEN
    PERFORM FROM journal entry, generate_series(1, (SELECT 1)) in_order
    WHERE entry.job_id = job AND entry.run_no BETWEEN run AND run
      AND entry.claimed_by = worker AND entry.event = {event.completed}
    ORDER BY entry.run_no LIMIT 1;
  END IF;
  RETURN FOUND;
END
$venturi_has_completed$;

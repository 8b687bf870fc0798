-- Steps that a worker stores. src/handler/queries/store_steps.sql explains the parameters and the
-- rows.

-- Stores the results of steps, if their runs still have their jobs. It also checks each claim for
-- the next step.
CREATE OR REPLACE FUNCTION {schema}.store_steps(
  worker text, ids bigint[], runs int[], names text[], results json[], parts_of text[],
  begun timestamptz[], last_steps text[], are_copies boolean[])
RETURNS TABLE (answer smallint, result json, lease double precision, at timestamptz)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET lock_timeout = '25ms'
AS $venturi_store_steps$
#variable_conflict use_column
DECLARE
  step record;
BEGIN
  FOR step IN
    WITH asked AS MATERIALIZED (
      SELECT nth, held.id, held.claim_expires_at, held.is_cancelled
      FROM generate_series(1, cardinality(ids)) nth
      LEFT JOIN LATERAL (
        SELECT job.id, job.claim_expires_at,
          -- A row in `wake` stands for a cancel that has met a lock on the job.
          job.cancel_requested_at IS NOT NULL
            OR EXISTS (
              SELECT FROM wake noted
              WHERE noted.job_id = job.id AND noted.cancels
              {hint.keep_subquery}) AS is_cancelled
        FROM live job
        WHERE job.id = ids[nth]
          AND job.run_count = runs[nth]
          AND job.claimed_by = worker
          AND job.state {hint.no_index} = {state.claimed}
          -- A failover may have lost the run's last step.
          AND (last_steps[nth] IS NULL
            OR entry_of_step(job.id, last_steps[nth], is_signal => false) IS NOT NULL)
        FOR KEY SHARE) held ON true),

    -- A step without a result is a wait for a signal that has ended without one.
    stored AS (
      INSERT INTO journal (
        job_id, run_no, event, at, note, attachment, part_of, claimed_at, copies_children)
      SELECT id, runs[nth],
        CASE WHEN results[nth] IS NULL THEN {event.signal} ELSE {event.step} END,
        statement_timestamp(), names[nth], results[nth], parts_of[nth], begun[nth], are_copies[nth]
      FROM asked
      WHERE id IS NOT NULL
      ORDER BY id, names[nth]
      ON CONFLICT DO NOTHING
      RETURNING job_id, note, event = {event.signal} AS is_signal)

    SELECT asked.*,
      EXISTS (
        SELECT FROM stored
        WHERE job_id = asked.id AND note = names[nth] AND is_signal = (results[nth] IS NULL)
        {hint.keep_subquery}) AS is_stored
    FROM asked
    ORDER BY nth
  LOOP
    result := NULL;
    IF step.is_stored THEN
      answer := {step.stored};
    ELSIF step.id IS NULL THEN
      answer := {step.lost};
    ELSE
      SELECT * INTO answer, result
      FROM earlier_step(step.id, names[step.nth], is_signal => results[step.nth] IS NULL);
    END IF;

    at    := clock_timestamp();
    lease := CASE
      WHEN NOT step.is_cancelled
        THEN date_part('epoch', step.claim_expires_at) - date_part('epoch', at)
    END;
    RETURN NEXT;
  END LOOP;
END
$venturi_store_steps$;

-- The ID of the entry that a job has for the step or the signal with this name, or NULL.
CREATE OR REPLACE FUNCTION {schema}.entry_of_step(
  job bigint, name text, is_signal boolean, OUT id bigint)
LANGUAGE plpgsql STABLE
AS $venturi_entry_of_step$
BEGIN
  -- BETWEEN, unlike =, keeps `note` in the order, and so selects the index `journal_step`.
  SELECT entry.id INTO id
  FROM journal entry, {hint.in_index_order}
  WHERE entry.job_id = job
    AND entry.note BETWEEN name AND name
    AND entry.event > {event.before_steps}
    AND (entry.event = {event.signal}) = is_signal
  ORDER BY entry.note
  LIMIT 1;
END
$venturi_entry_of_step$;

-- The answer for a step that was not stored, because its name is taken.
CREATE OR REPLACE FUNCTION {schema}.earlier_step(
  job bigint, name text, is_signal boolean, OUT answer smallint, OUT result json)
LANGUAGE plpgsql STABLE
AS $venturi_earlier_step$
DECLARE
  earlier CONSTANT bigint := entry_of_step(job, name, is_signal);
BEGIN
  SELECT entry.attachment INTO result
  FROM journal entry
  WHERE entry.job_id = job AND entry.id = earlier;
  answer := CASE WHEN FOUND THEN {step.earlier} ELSE {step.again} END;
END
$venturi_earlier_step$;

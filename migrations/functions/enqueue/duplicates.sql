-- The parts of store_keyed that only debounced and failed jobs need.

-- The due time of a debounced job.
--   job      the pending job that takes the call, which the caller has locked.
--            NULL: the call stores a new job
--   keeps    that job keeps its task, so it must not run earlier than before
--   quiet    seconds from `at`, if no other call comes
--   at_most  seconds from the first call that the job has not run for
CREATE OR REPLACE FUNCTION {schema}.debounced_due(
  job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_debounced_due$
#variable_conflict use_variable
DECLARE
  century CONSTANT double precision := 3153600000;
  pending record;
  first   timestamptz;
BEGIN
  SELECT own.created_at, own.visible_at, own.run_count INTO pending
  FROM live own
  WHERE own.id = job;

  IF pending.run_count = 0 THEN
    first := pending.created_at;
  ELSIF pending.run_count > 0 THEN
    -- The first call that was merged into the job after its last run.
    SELECT entry.at INTO first
    FROM journal entry
    WHERE entry.job_id = job
      AND entry.event = {event.merged}
      AND entry.id > coalesce(
        (SELECT run.id
         FROM journal run
         WHERE run.job_id = job AND run.claimed_by IS NOT NULL
         ORDER BY run.run_no DESC
         LIMIT 1),
        0)
    ORDER BY entry.id
    LIMIT 1;
  END IF;

  RETURN greatest(
    least(
      at + make_interval(secs => least(quiet, century)),
      coalesce(first, at) + make_interval(secs => least(at_most, century))),
    CASE WHEN keeps OR pending.visible_at <= at THEN pending.visible_at ELSE at END);
END
$venturi_debounced_due$;

-- True if two payloads differ at most in their spaces and in the order of their keys.
CREATE OR REPLACE FUNCTION {schema}.is_same_json(one json, other json) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_same_json$
BEGIN
  -- As values of jsonb, 5.0 and 5 are equal. But only the second is an integer for a handler.
  RETURN one::text = other::text OR one::jsonb::text = other::jsonb::text;
EXCEPTION WHEN data_exception OR feature_not_supported THEN
  -- The type jsonb takes no NUL, no huge number, and no character that the encoding of the database
  -- lacks.
  RETURN false;
END
$venturi_is_same_json$;

-- True if a pending job waits for its backoff, and not for the end of a pause.
CREATE OR REPLACE FUNCTION {schema}.last_run_has_failed(job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_last_run_has_failed$
BEGIN
  RETURN (
    SELECT run.event IN ({event.retried}, {event.stale_recovered})
    FROM journal run, {hint.in_index_order}
    WHERE run.job_id = job AND run.claimed_by IS NOT NULL
    ORDER BY run.run_no DESC
    LIMIT 1);
END
$venturi_last_run_has_failed$;

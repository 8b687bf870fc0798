-- In a kind that expires, no run begins after a job's deadline, `start_by`.
--
-- Any other job loses its deadline when its first run has begun. In such a kind it stays over all
-- retries and pauses, so the claims need no rule of their own. The library sets it when it enqueues
-- the task. A job that was stored without one, as by SQL, gets it when a worker gives the job back.
-- A worker does that before the handler begins, if the job has waited for too long.
--
-- An ended job keeps its deadline, and no retry brings it back afterwards. It would only end a
-- second time, and get a second follow-up.

-- The seconds after which the jobs of a kind expire, as its workers declare. NULL: never.
-- SQL callers may not read `policy` themselves.
CREATE OR REPLACE FUNCTION {schema}.kind_expires(kind text) RETURNS double precision
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_kind_expires$
#variable_conflict use_variable
BEGIN
  RETURN (SELECT own.expires FROM policy own WHERE own.kind = kind COLLATE "C");
END
$venturi_kind_expires$;

-- The deadline of a job that becomes pending again.
--   deadline   the one that it has, or NULL
--   due        the time from which a new one counts
--   has_begun  a handler has begun with it
CREATE OR REPLACE FUNCTION {schema}.next_deadline(
  kind text, deadline timestamptz, due timestamptz, has_begun boolean)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_next_deadline$
DECLARE
  expires CONSTANT double precision := kind_expires(kind);
BEGIN
  IF expires IS NOT NULL THEN
    RETURN coalesce(deadline, seconds_after(due, expires));
  END IF;
  RETURN CASE WHEN NOT has_begun THEN deadline END;
END
$venturi_next_deadline$;

-- The deadline with which an ended job would come back.
CREATE OR REPLACE FUNCTION {schema}.deadline_of_ended(
  kind text, start_by timestamptz, created_at timestamptz, visible_at timestamptz, run_count int,
  claimed_at timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_deadline_of_ended$
BEGIN
  -- It has none if it came from SQL, or has ended before schema 52. After a second run, its first
  -- due time is lost as well.
  RETURN next_deadline(
    kind, start_by, due => CASE WHEN run_count > 1 THEN created_at ELSE visible_at END,
    has_begun => (claimed_at <= start_by) IS TRUE);
END
$venturi_deadline_of_ended$;

-- The deadline of a job that an operator makes due now, instead of at `due`.
CREATE OR REPLACE FUNCTION {schema}.deadline_from_now(
  kind text, deadline timestamptz, due timestamptz, run_count int)
RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_deadline_from_now$
BEGIN
  RETURN least(
    deadline,
    seconds_after(now(), kind_expires(kind)),
    -- After a run, the deadline counts from an earlier due time, which has passed.
    CASE WHEN run_count = 0 AND isfinite(due) THEN
      seconds_after(now(), extract(epoch FROM deadline) - extract(epoch FROM due))
    END);
END
$venturi_deadline_from_now$;

-- The deadline of a task that is merged into a pending job, which is due at that time.
CREATE OR REPLACE FUNCTION {schema}.deadline_of_task(task {schema}.new_task, due timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_deadline_of_task$
BEGIN
  -- Without its own deadline, a task from SQL would expire with the age of that job.
  RETURN seconds_after(due, coalesce(task.start_within, kind_expires(task.kind)));
END
$venturi_deadline_of_task$;

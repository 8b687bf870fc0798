-- What enqueue_keyed needs only for debounced and unique jobs. `migrate` runs this file after functions.sql, under the same rules.

-- The due time of a debounced job.
--   job      the pending job that takes the call, which the caller has locked. NULL: the call stores a new one
--   keeps    that job keeps its task, so it must not run earlier than before
--   quiet    seconds from `at`, if no other call comes
--   at_most  seconds from the first call that the job has not run for
CREATE OR REPLACE FUNCTION {schema}.debounced_due(job bigint, keeps boolean, quiet double precision, at_most double precision, at timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_debounced_due$
#variable_conflict use_variable
DECLARE
  century CONSTANT double precision := 3153600000;
  pending record;
  first   timestamptz;
BEGIN
  SELECT j.created_at, j.visible_at, j.run_count INTO pending FROM live j WHERE j.id = job;
  IF pending.run_count = 0 THEN
    first := pending.created_at;
  ELSIF pending.run_count > 0 THEN
    SELECT e.at INTO first FROM journal e
    WHERE e.job_id = job AND e.event = 10
      AND e.id > coalesce((SELECT r.id FROM journal r WHERE r.job_id = job AND r.claimed_by IS NOT NULL ORDER BY r.run_no DESC LIMIT 1), 0)
    ORDER BY e.id LIMIT 1;
  END IF;
  RETURN greatest(
    least(at + make_interval(secs => least(quiet, century)), coalesce(first, at) + make_interval(secs => least(at_most, century))),
    CASE WHEN keeps OR pending.visible_at <= at THEN pending.visible_at ELSE at END);
END
$venturi_debounced_due$;

-- True if a job still stands for the calls with its once key, although the period of the key is over.
-- `until_ended` is that of the new call. It is enough if either call has it.
CREATE OR REPLACE FUNCTION {schema}.holds_key(job bigint, once_key text, until_ended boolean) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_holds_key$
BEGIN
  RETURN EXISTS (SELECT FROM live j WHERE j.id = job AND (until_ended OR j.unique_key = once_key COLLATE "C"));
END
$venturi_holds_key$;

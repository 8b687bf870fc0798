-- Notices that the server's clock was ahead, and has come back.
--
-- A clock that is a year ahead for five seconds leaves times that would take a year to come: the
-- next one of a schedule, a backoff, a lease. corrections.sql moves them back. But right times seem
-- to lie in the future, too, while a clock is behind, and moving those would make them early. So
-- the heartbeats keep track of the clock. When it shows an earlier time than it has shown before:
--
--   * If its last leap forward has skipped that time, it has come back.
--   * Otherwise it may be behind, and nothing moves. If it stays there for an hour, it is right.
--
-- An error of less than five minutes is left alone, because it delays nothing by more than that.

-- The latest time at which a schedule was calculated, or one of the last jobs was delayed. It
-- shows a clock that was ahead only between two heartbeats. A busy worker would have noticed that
-- in its replies and sent a heartbeat at once, so the last few jobs are enough.
CREATE OR REPLACE FUNCTION {schema}.latest_write() RETURNS timestamptz
LANGUAGE plpgsql VOLATILE
AS $venturi_latest_write$
DECLARE
  newest CONSTANT bigint := next_id('job_id') - 1;
BEGIN
  RETURN greatest(
    (SELECT own.calculated_at FROM schedule own ORDER BY own.calculated_at DESC LIMIT 1),
    (SELECT max(job.created_at)
     FROM live job
     WHERE job.id BETWEEN newest - 100 AND newest
       -- IS TRUE hides this from the indexes.
       AND (job.state = {state.scheduled} AND job.run_count = 0 AND isfinite(job.created_at))
         IS TRUE));
END
$venturi_latest_write$;

-- The state that follows `known` when the clock shows the time `at`.
--   wrong  the times that the clock has shown while it was ahead. NULL: it has not come back
CREATE OR REPLACE FUNCTION {schema}.next_clock_state(
  INOUT known {schema}.clock_state, at timestamptz, OUT wrong tstzrange)
LANGUAGE plpgsql VOLATILE
AS $venturi_next_clock_state$
DECLARE
  -- Each write leaves a version of the row, which an old snapshot keeps.
  step     CONSTANT interval := '1 min';
  -- Longer than `step` and the time between two heartbeats together.
  leap     CONSTANT interval := '5 min';
  patience CONSTANT interval := '1 h';
  latest   timestamptz;
BEGIN
  IF known.seen_at <= at + step THEN
    known.behind_since := NULL;
    IF known.seen_at < at - leap THEN
      known.skipped := tstzrange(known.seen_at, at);
    ELSIF known.last_job IS NULL THEN
      latest := latest_write();
      wrong  := CASE WHEN latest > at + leap THEN tstzrange(latest, latest, '[]') END;
    END IF;
    IF known.seen_at < at - step THEN
      known.seen_at := at;
    END IF;
  ELSIF known.skipped @> at THEN
    wrong := tstzrange(upper(known.skipped), known.seen_at, '[]');
  ELSIF known.behind_since BETWEEN at - 2 * patience AND at - patience THEN
    wrong := tstzrange(known.seen_at, known.seen_at, '[]');
  ELSIF (known.behind_since BETWEEN at - patience AND at) IS NOT TRUE THEN
    known.behind_since := at;
  END IF;

  IF wrong IS NOT NULL THEN
    -- seen_at, skipped, behind_since, back_at, last_job, is_current
    known := (at, NULL, NULL, at, 9223372036854775807, true);
  END IF;
END
$venturi_next_clock_state$;

-- The part of a heartbeat that follows the clock, and corrects the times of one that was ahead.
-- Returns true if work is left, so that the next heartbeat comes soon. It has the privileges of its
-- owner, because nobody else writes `clock_state`.
-- Locks: it gives up after 25 ms, which is before the server looks for a deadlock.
CREATE OR REPLACE FUNCTION {schema}.follow_clock(OUT goes_on boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
SET lock_timeout = 25
AS $venturi_follow_clock$
DECLARE
  at     CONSTANT timestamptz := clock_timestamp();
  known  clock_state;
  result record;
  next   clock_state;
BEGIN
  goes_on := false;
  IF NOT session_may_insert(table_name => 'worker') THEN
    RETURN;
  END IF;

  SELECT * INTO known FROM clock_state own WHERE own.is_current;
  IF NOT FOUND THEN
    INSERT INTO clock_state (seen_at)
    SELECT newest.applied_at FROM migration newest ORDER BY newest.version DESC LIMIT 1
    ON CONFLICT DO NOTHING;
    SELECT * INTO known FROM clock_state own WHERE own.is_current;
  END IF;

  result  := next_clock_state(known, at);
  next    := result.known;
  goes_on := next.last_job IS NOT NULL AND next.behind_since IS NULL;
  IF next IS NOT DISTINCT FROM known AND NOT goes_on THEN
    RETURN;
  END IF;

  -- Otherwise another worker is at it, or has just been.
  PERFORM FROM clock_state own
  WHERE own.is_current AND ROW(own.*)::clock_state IS NOT DISTINCT FROM known
  FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    RETURN;
  END IF;

  IF result.wrong IS NOT NULL THEN
    PERFORM correct_times(result.wrong, back_at => at);
  END IF;
  IF goes_on THEN
    next.last_job := correct_jobs(next.last_job, next.back_at);
    goes_on       := next.last_job IS NOT NULL;
    PERFORM wake_workers(kind => '*');
  END IF;
  UPDATE clock_state own
  SET seen_at = next.seen_at, skipped = next.skipped, behind_since = next.behind_since,
    back_at = next.back_at, last_job = next.last_job
  WHERE own.is_current;
EXCEPTION WHEN lock_not_available THEN
  -- The heartbeat itself must not fail. The next one tries again.
  RETURN;
END
$venturi_follow_clock$;

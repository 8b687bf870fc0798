-- Jobs that some workers can't read.
--
-- An old worker fails to decode a job, and a new one makes it ready in order to try it. Any claim
-- could get it then, and seven old workers would mostly beat one new one. Three rules prevent that:
--
--   * A worker that has tried a job passes over it while another has yet to try it.
--   * A lane with a backlog is always full, and the worker that frees a permit takes the next job
--     itself. So a worker that has tried a job stops at it, until the lane has been due for 2 s
--     (offers_in_lanes). The lane keeps its turn, so the other workers hear of it, and one of them
--     takes the job. The wait has an end because they may all be busy or gone.
--   * A try in which no handler has begun gives its start back to the lane's rate. A start under
--     `rate_in_all` stays used, because storing a result must not hold the lock of a kind.
--
-- README.md explains the terms and the names that all files of this folder use.

-- True if the worker `reader` has to leave a job to others, which was made ready before its time.
--   tried  the workers that could not read the job
--   until  its due time. From then on any worker may take it, so one that hangs can't hold it up
CREATE OR REPLACE FUNCTION {schema}.leaves_to_others(
  reader text, of_kind text, tried text[], until timestamptz) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_leaves_to_others$
BEGIN
  IF (reader = ANY (tried) AND until > now()) IS NOT TRUE THEN
    RETURN false;
  END IF;
  RETURN EXISTS (
    SELECT FROM listed_workers() other
    WHERE of_kind = ANY (other.kinds) AND other.expires_at > now() AND other.name <> ALL (tried));
END
$venturi_leaves_to_others$;

-- Gives the start of a job back to the rate of its lane. Returns true if it has done so.
-- It never waits, because the statement that stores results calls it. The start stays used if a
-- claim holds the lane, or if the lane has started a later job, whose debt builds on this one.
CREATE OR REPLACE FUNCTION {schema}.return_start(
  of_kind text, of_lane text, claimed_at timestamptz) RETURNS boolean
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_return_start$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
  name  CONSTANT text := CASE WHEN of_lane ^@ '/' THEN '' ELSE of_kind END;
BEGIN
  PERFORM FROM rules_of_lane(names, of_lane) rule WHERE (rule.rate).starts IS NOT NULL;
  IF NOT FOUND OR NOT lock_lane(of_kind, names, of_lane) THEN
    RETURN false;
  END IF;

  UPDATE rate_state latest
  SET debt = latest.debt - 1, starts[1] = latest.starts[1] - 1
  WHERE latest.ctid = (SELECT stored.tid FROM stored_starts(name, of_lane) stored)
    AND latest.times[1] = claimed_at
    AND latest.starts[1] > 0;
  IF NOT FOUND THEN
    RETURN false;
  END IF;

  -- The lane's turn still waits for the next start, and a mere note of capacity would not move it.
  PERFORM note_new_rules(of_kind, of_lane);
  RETURN true;
END
$venturi_return_start$;

-- A claimed job is abandoned if its worker is no longer live. It keeps its permit under each limit
-- until its lease ends. These functions only read, and recovery does not depend on them.

-- True if the last heartbeat of this worker still counts.
CREATE OR REPLACE FUNCTION {schema}.is_live_worker(claimed_by text) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_live_worker$
BEGIN
  RETURN EXISTS (SELECT FROM worker own WHERE own.name = claimed_by COLLATE "C" AND own.expires_at > now());
END
$venturi_is_live_worker$;

-- When the first lease of an abandoned job ends, if a limit of `most` would have capacity without
-- such jobs. Otherwise NULL. `runs` are the jobs that it counts.
CREATE OR REPLACE FUNCTION {schema}.abandoned_until(runs bigint[], most int) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_abandoned_until$
BEGIN
  RETURN (
    SELECT min(run.claim_expires_at)
    FROM live run
    -- The test for an empty array is for the planner, as in `mark_runs`.
    WHERE runs <> '{}' AND run.id = ANY (runs) AND NOT is_live_worker(run.claimed_by)
    HAVING cardinality(runs) - count(*) < most);
END
$venturi_abandoned_until$;

-- The running jobs that count for the limit of a lane, or for `in_all` if the lane is NULL.
CREATE OR REPLACE FUNCTION {schema}.counted_runs(names text[], of_lane text) RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $venturi_counted_runs$
BEGIN
  IF of_lane IS NULL THEN
    RETURN runs_in_kind(names);
  END IF;

  -- The indexes by lane have no ranges, and so would read each run that an old snapshot keeps.
  RETURN ARRAY(
    SELECT run.id
    FROM complete_mark() known, runs_within(known) run
    WHERE run.lane = of_lane AND (of_lane ^@ '/' OR run.kind = ANY (names)));
END
$venturi_counted_runs$;

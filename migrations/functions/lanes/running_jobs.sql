-- Counts running jobs, for the concurrency limits `per_lane` and `in_all`.
--
-- Such a limit is a counting semaphore, and each running job holds one of its permits. But no table
-- stores a counter, because a crash could leave that wrong. A claim locks the lane or the kind, and
-- then counts the claimed rows in `live`. These functions lock nothing; their callers do.
--
-- Example: with `per_lane = 3` and 2 claimed jobs in a lane, 1 more may start. If the worker of
-- those 2 is killed, their permits come back when their leases have expired and they are recovered.
--
-- The functions for a lane return the times of the claims, the earliest first. The length of that
-- array is the count. Their scans read the ranges of the mark (ranges.sql), and so skip the index
-- entries of ended jobs, which no vacuum can remove while an old snapshot is open.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The last column of the index `live_begun`. The server inlines it, and so finds that index.
CREATE OR REPLACE FUNCTION {schema}.begun_key(
  state smallint, visible_at timestamptz, claimed_at timestamptz) RETURNS timestamptz
LANGUAGE sql IMMUTABLE
AS $venturi_begun_key$
  SELECT CASE WHEN state = {state.scheduled} THEN visible_at ELSE claimed_at END
$venturi_begun_key$;

-- When the running jobs of one name in a lane were claimed, the earliest first.
--   since  the caller knows that no running job was claimed before this time,
--   times  nor outside of these
CREATE OR REPLACE FUNCTION {schema}.runs_in_own_lane(
  of_kind text, of_lane text, since timestamptz, times tstzmultirange)
RETURNS TABLE (claims timestamptz[])
LANGUAGE sql STABLE
AS $venturi_runs_in_own_lane$
  SELECT ARRAY(
    SELECT run.claimed_at
    FROM (SELECT unnest(times)) span (times)
    CROSS JOIN LATERAL (
      SELECT run.claimed_at
      FROM live run
      WHERE run.kind = of_kind
        -- `state > ready` and `run_count > 0` select the partial index `live_begun`. The subquery
        -- hides the exact state from the other partial indexes.
        AND run.state > {state.ready}
        AND run.state = (SELECT {state.claimed}::smallint)
        AND run.lane = of_lane
        AND run.run_count > 0
        AND begun_key(run.state, run.visible_at, run.claimed_at)
          BETWEEN greatest(lower(span.times), since) AND upper(span.times)
      ORDER BY begun_key(run.state, run.visible_at, run.claimed_at)
      {hint.keep_subquery}) run
    WHERE upper(span.times) >= since)
$venturi_runs_in_own_lane$;

-- The same for a shared lane. Its name begins with a slash, and the jobs of all kinds count.
CREATE OR REPLACE FUNCTION {schema}.runs_in_shared_lane(
  lane text, since timestamptz, times tstzmultirange)
RETURNS timestamptz[]
LANGUAGE plpgsql STABLE
AS $venturi_runs_in_shared_lane$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT run.claimed_at
    FROM (SELECT unnest(times)) span (times)
    CROSS JOIN LATERAL (
      SELECT run.claimed_at
      FROM live run, {hint.in_index_order}
      WHERE run.lane = lane
        AND run.state = {state.claimed}
        AND run.lane >= '/' AND run.lane < '0'  -- the condition of the partial index `live_shared`
        AND run.claimed_at BETWEEN greatest(lower(span.times), since) AND upper(span.times)
      ORDER BY run.claimed_at
      LIMIT {hint.all_rows}) run
    WHERE upper(span.times) >= since);
END
$venturi_runs_in_shared_lane$;

-- The same for a lane of a renamed kind. The jobs of all its names count.
CREATE OR REPLACE FUNCTION {schema}.runs_under_names(
  names text[], lane text, since timestamptz, times tstzmultirange)
RETURNS timestamptz[]
LANGUAGE plpgsql STABLE
AS $venturi_runs_under_names$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT unnest(runs.claims)
    FROM unnest(names) own (kind), runs_in_own_lane(own.kind, lane, since, times) runs
    ORDER BY 1);
END
$venturi_runs_under_names$;

-- When the running jobs of any lane were claimed. It chooses among the three functions above.
-- The server inlines the usual case, and plans the other two only if they occur.
CREATE OR REPLACE FUNCTION {schema}.runs_in_lane(
  names text[], of_lane text, since timestamptz, times tstzmultirange)
RETURNS TABLE (claims timestamptz[])
LANGUAGE sql STABLE
AS $venturi_runs_in_lane$
  SELECT CASE
    WHEN of_lane ^@ '/' THEN runs_in_shared_lane(of_lane, since, times)
    WHEN names[2] IS NOT NULL THEN runs_under_names(names, of_lane, since, times)
    ELSE usual.claims
  END
  FROM runs_in_own_lane(names[1], of_lane, since, times) usual
$venturi_runs_in_lane$;

-- The running jobs of a whole kind, under all its names.
CREATE OR REPLACE FUNCTION {schema}.runs_in_kind(names text[]) RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $venturi_runs_in_kind$
DECLARE
  known CONSTANT mark := complete_mark();
BEGIN
  RETURN ARRAY(
    SELECT run.id
    FROM unnest(names) own (kind), time_ranges(known, 'running') span
    CROSS JOIN LATERAL (
      SELECT run.id
      FROM live run, {hint.in_index_order}
      WHERE run.state = {state.claimed} AND run.kind = own.kind
        AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
        AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
      ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
      LIMIT {hint.all_rows}) run);
END
$venturi_runs_in_kind$;

-- The end of a run in a lane, which may let the next job of that lane start.
--
-- A lane with `per_lane(2)` has two running jobs, and a third that waits. Claims don't read a full
-- lane, so when a run ends, something has to bring the lane back, or the third job never starts.
-- A change does that: a row of `lane_change`, which makes the next claim check the lane. But most
-- lanes have no waiting job, and a change for each end would cost a write and a search for nothing.
--
-- A trigger on `live` stores a change for each job that leaves a lane (changes.sql). The
-- statement that stores a worker's results switches it off, and calls one of these functions
-- instead. take_vacated hands the lanes to the claim in the same statement. leave_lanes is for the
-- lanes that no such claim will check, and leaves the change out if it is sure that no job waits.
--
-- Why leave_lanes misses no job: a claim that finds a lane full takes it out of the round-robin.
-- The lane's entry there, its turn, then has a job but no due time. Only the holder of the lane's
-- lock writes a turn. So an end that gets the lock and finds no such turn has nothing to store. Any
-- later claim needs that lock, and by then it no longer counts the run.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Returns the kinds whose jobs may wait for these runs. It stores a change for each lane, unless it
-- can lock the lane and finds no waiting job. It never waits for a lock. This transaction or an
-- earlier one has ended the runs.
--   kinds, lanes  the kind and the lane of each run, at the same index
CREATE OR REPLACE FUNCTION {schema}.leave_lanes(kinds text[], lanes text[], OUT waiting text[])
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_leave_lanes$
#variable_conflict use_variable
DECLARE
  -- The server's lock table holds only some thousand locks, for all sessions together.
  most_locks CONSTANT int := 100;
  names      text[];
  lane       text;
  blocked    text[];
BEGIN
  FOR nth IN 1 .. cardinality(lanes) LOOP
    names := names_of(kinds[nth]);
    lane  := lanes[nth];

    IF nth <= most_locks
      AND names[2] IS NULL
      AND lock_lane(names[1], names => NULL, lane => lane)
    THEN
      -- The kind has one name, and the lane is locked. So its turns say for sure if a job waits.
      blocked := blocked_kinds(names[1], lane);
      CONTINUE WHEN blocked IS NULL;
    ELSIF lane ^@ '/' THEN
      -- All kinds share this lane, and without its lock its turns may be outdated. So the worker is
      -- also told to search its own kind. That search takes the change, and wakes whoever waits.
      blocked := names || blocked_kinds(names[1], lane);
    ELSE
      -- Without the lock, assume that a job waits if the lane has a limit. An ordered one has 1.
      blocked := (SELECT names FROM rules_of_lane(names, lane) rule WHERE rule.most IS NOT NULL);
    END IF;

    PERFORM note_room(kinds[nth], lane);
    waiting := waiting || blocked;
  END LOOP;
END
$venturi_leave_lanes$;

-- The kinds whose jobs wait for capacity in a lane: their turns have a job, and no due time.
-- NULL: there are none.
CREATE OR REPLACE FUNCTION {schema}.blocked_kinds(kind text, lane text, OUT kinds text[])
LANGUAGE plpgsql STABLE
AS $venturi_blocked_kinds$
#variable_conflict use_variable
BEGIN
  SELECT array_agg(sharer.kind) INTO kinds
  FROM (SELECT unnest(CASE WHEN lane ^@ '/' THEN kinds_in_lane(lane) ELSE ARRAY[kind] END))
      sharer (kind),
    (SELECT unnest('{0,1,2}'::smallint[])) level (priority),
    latest_turn(sharer.kind, lane, level.priority) own
  -- `since` is the age of its oldest ready job.
  WHERE own.since IS NOT NULL AND own.due IS NULL;
END
$venturi_blocked_kinds$;

-- Locks the lanes of the jobs that this transaction has ended without a change, and returns them as
-- if the claim had taken their changes. It stores a change for each lane that it does not get, and
-- for all of them if one of the kinds has former names.
--   kinds, lanes  the kind and the lane of each job, at the same index
--   most          how many locks to try
CREATE OR REPLACE FUNCTION {schema}.take_vacated(
  kinds text[], lanes text[], most int, at timestamptz) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_vacated$
BEGIN
  RETURN ARRAY(
    SELECT (
      ended.kind,
      NULL,  -- names: the kind has only one
      ended.lane,
      0,     -- priority: any would do, because the claim checks all priorities of a lane
      NULL,  -- since: no job has come
      at)::held_lane
    FROM (
      SELECT given.*, row_number() OVER () AS nth
      FROM (SELECT DISTINCT unnest(kinds), unnest(lanes)) given (kind, lane)) ended
    WHERE CASE
      WHEN ended.nth <= most
        AND NOT EXISTS (
          SELECT FROM kind_state renamed
          WHERE renamed.kind = ANY (kinds) AND renamed.names IS NOT NULL)
        AND lock_lane(ended.kind, names => NULL, lane => ended.lane)
      THEN true
      -- This stores the change and leaves the lane out, because a void result is never NULL.
      ELSE note_room(ended.kind, ended.lane) IS NULL
    END);
END
$venturi_take_vacated$;

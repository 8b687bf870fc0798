-- The end of a run in a lane.
--
-- A job that waits for room has a turn without a due time, and only the holder of the lane's lock
-- stores one. So an end that gets the lock and finds no such turn has nothing to store: any later
-- claim needs that lock, and then no longer counts the run.

-- Returns the kinds whose jobs may wait for these runs, and stores a change for their lanes. The
-- same transaction has ended the runs, or an earlier one. It never waits.
CREATE OR REPLACE FUNCTION {schema}.leave_lanes(kinds text[], lanes text[], OUT waiting text[])
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_leave_lanes$
#variable_conflict use_variable
DECLARE
  -- The server has room for some thousand locks of all sessions.
  most_locks CONSTANT int := 100;
  names      text[];
  lane       text;
  blocked    text[];
BEGIN
  FOR nth IN 1 .. cardinality(lanes) LOOP
    names := names_of(kinds[nth]);
    lane  := lanes[nth];
    IF nth <= most_locks AND names[2] IS NULL AND lock_lane(names[1], NULL, lane) THEN
      blocked := blocked_kinds(names[1], lane);
      CONTINUE WHEN blocked IS NULL;
    ELSIF lane ^@ '/' THEN
      -- The search for these names takes the change, and wakes any other kind that waits by then.
      blocked := names || blocked_kinds(names[1], lane);
    ELSE
      blocked := (SELECT names FROM rules_of_lane(names, lane) rule WHERE rule.most IS NOT NULL);
    END IF;
    PERFORM note_room(kinds[nth], lane);
    waiting := waiting || blocked;
  END LOOP;
END
$venturi_leave_lanes$;

-- The kinds whose turns in a lane wait for room. NULL: there are none.
CREATE OR REPLACE FUNCTION {schema}.blocked_kinds(kind text, lane text, OUT kinds text[])
LANGUAGE plpgsql STABLE
AS $venturi_blocked_kinds$
#variable_conflict use_variable
BEGIN
  SELECT array_agg(own.kind) INTO kinds
  FROM turns_in_lane(kind, lane) own
  WHERE own.since IS NOT NULL AND own.due IS NULL;
END
$venturi_blocked_kinds$;

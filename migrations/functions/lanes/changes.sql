-- How writers tell claims that a lane needs a check.
--
-- A claim reads only the lanes that are in the round-robin (turns.sql). An empty or a full lane is
-- not, so a new job in it, or the end of a running one, would go unnoticed. The writer could put
-- the lane into the round itself, but would then hold the lane until its commit, and claims and
-- other writers would have to wait.
--
-- So each write that may unblock a lane inserts a change in its own transaction: a row of
-- `lane_change`, which says "check this lane". An import of 10,000 jobs of one kind and priority
-- into 3 lanes stores 3 changes. The next claim deletes them, and checks those 3 lanes
-- (../claim/changes.sql). New limits for a kind with a million lanes store only one change for each
-- priority, a sweep, which claims expand into changes for a few lanes at a time.
--
-- Triggers store the changes, so that this also holds for rows that are written by hand. They run
-- with the rights of their owner, so writers need none on `lane_change`. For that reason each of
-- them first checks that its table is in venturi's schema, the second in its path.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Stores a change. A transaction has one for each lane and priority, however many jobs it writes.
--   since   the `created_at` of the ready job that has come or gone, so that the claim knows from
--           where to search the lane. NULL: no job has, but the lane may have more capacity
--   at      the position in the round for a lane that joins it
--   sweeps  true: a claim replaces it with changes for the lanes that have ready jobs, as
--           note_rules and note_new_rules say
CREATE OR REPLACE FUNCTION {schema}.note_change(
  kind text, priority int, lane text, since timestamptz,
  at timestamptz DEFAULT clock_timestamp(), sweeps boolean DEFAULT false)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_change$
#variable_conflict use_variable
BEGIN
  INSERT INTO lane_change AS change (xid, at, since, priority, sweeps, kind, lane)
  VALUES (txid_current(), at, since, priority, sweeps, kind, lane)
  ON CONFLICT ON CONSTRAINT lane_change_pkey DO UPDATE
  -- An older job lowers the bound. It is rounded down, so that many jobs in descending order leave
  -- few versions of the row.
  SET since = date_trunc('minute', excluded.since)
  WHERE excluded.since < coalesce(change.since, 'infinity');
END
$venturi_note_change$;

-- Notes that a lane may have more capacity. Such a change has priority 0, and applies to all
-- priorities. It is stored under each name of the kind. For a shared lane, whose name begins with a
-- slash, it is stored under the empty kind, which the claims of all kinds read.
CREATE OR REPLACE FUNCTION {schema}.note_room(kind text, lane text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_room$
BEGIN
  PERFORM note_change(
    unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names_of(kind) END),
    priority => 0, lane => lane, since => NULL);
END
$venturi_note_room$;

-- A trigger on `live`: a job has entered or left a lane, or has stopped running in it.
CREATE OR REPLACE FUNCTION {schema}.job_changed() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_job_changed$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NEW.state = {state.ready_in_lane} THEN
    ignored := note_change(NEW.kind, NEW.priority, NEW.lane, since => NEW.created_at);
  END IF;

  IF OLD.state = {state.ready_in_lane} THEN
    -- A ready job has gone or moved. It may have been the first one of its lane.
    ignored := note_change(OLD.kind, OLD.priority, OLD.lane, since => OLD.created_at);
    -- It may have held up a job under another name, whose workers don't read that change.
    IF (names_of(OLD.kind))[2] IS NOT NULL THEN
      ignored := note_room(OLD.kind, OLD.lane);
    END IF;
  ELSIF OLD.lane > '' AND (OLD.run_count > 0 OR OLD.keeps_place) THEN
    -- The job was running and used a permit, or it was a retry or a postponed job, which holds up
    -- an ordered lane.
    ignored := note_room(OLD.kind, OLD.lane);
  END IF;
  RETURN NULL;
END
$venturi_job_changed$;

-- A trigger on `finished` and `lane`: a dead job no longer stops its ordered lane, because the job
-- was retried, cancelled or deleted, or because an operator has resumed the lane.
CREATE OR REPLACE FUNCTION {schema}.lane_freed() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_lane_freed$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  PERFORM note_room(coalesce(NEW.kind, OLD.kind), coalesce(NEW.lane, OLD.lane));

  -- Workers need a notification only if dead jobs stop the lanes of this kind.
  PERFORM wake_workers(unnest(joined.names))
  FROM names_of(coalesce(NEW.kind, OLD.kind)) joined (names),
    limits_of(joined.names, of_lane => '') rule
  WHERE rule.stops;
  RETURN NULL;
END
$venturi_lane_freed$;

-- A trigger on `limits` and `kind_state`: the limits or the names of a kind have changed, so its
-- blocked lanes may have capacity now.
CREATE OR REPLACE FUNCTION {schema}.rules_changed() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
-- The rows are compared as JSON, in which fewer digits would make two periods equal.
SET extra_float_digits = 1
AS $venturi_rules_changed$
DECLARE
  -- These columns of `limits` take no lane out of the round, so new values need no check of lanes.
  not_of_lanes CONSTANT text[] :=
    '{in_all,kind_starts,kind_period,kind_burst,kind_windows,changed_at,stops_since}';
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF current_setting('venturi.declaring', true) = 'inherited' THEN
    -- move_rules moves a limit between joined names, which makes no difference to claims.
    RETURN NULL;

  ELSIF TG_NAME ^@ 'names_changed' THEN
    -- Only a restore inserts a row that has names and is marked as limited already. Its limits may
    -- be still to come, so mark_limited must not remove the mark.
    IF OLD.names IS DISTINCT FROM NEW.names
      AND NOT (TG_OP = 'INSERT' AND NEW.needs > {needs.nothing})
    THEN
      PERFORM mark_limited(names_of(coalesce(NEW.kind, OLD.kind))),
        note_new_rules(coalesce(NEW.kind, OLD.kind), lane => '');
    END IF;

  ELSIF NOT NEW.declared
    AND (OLD.kind, OLD.lane) = (NEW.kind, NEW.lane)
    AND EXISTS (
      SELECT FROM kind_state renamed WHERE renamed.kind = NEW.kind AND renamed.names IS NOT NULL)
  THEN
    -- An operator has updated limits of a kind with several names. The latest of these rows takes
    -- precedence, so set its time if the update has not, as when it was made by hand.
    UPDATE limits rule
    SET changed_at = now()
    WHERE rule.kind = NEW.kind
      AND rule.lane = NEW.lane
      AND NOT rule.declared
      AND rule.changed_at = OLD.changed_at
      AND rule.changed_at < now();
    PERFORM note_new_rules(NEW.kind, NEW.lane);

  ELSIF to_jsonb(OLD) - not_of_lanes IS DISTINCT FROM to_jsonb(NEW) - not_of_lanes THEN
    -- An insert has no OLD, and a delete no NEW. The function is STRICT, and ignores their NULLs.
    PERFORM note_new_rules(affected.kind, affected.lane)
    FROM (SELECT OLD.kind, OLD.lane UNION SELECT NEW.kind, NEW.lane) affected (kind, lane);
  END IF;
  RETURN NULL;
END
$venturi_rules_changed$;

-- Notes that the rules of a lane have changed, for each priority and each name of its kind. No job
-- has come, so these sweeps have 'infinity' as their `since`, and no claim reads older entries than
-- the turns name.
--   lane  empty: all lanes of the kind
CREATE OR REPLACE FUNCTION {schema}.note_new_rules(kind text, lane text) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_note_new_rules$
#variable_conflict use_variable
BEGIN
  PERFORM note_change(name.kind, level.priority, lane, since => 'infinity', sweeps => true)
  FROM unnest(names_of(kind)) name (kind),
    generate_series(0, 2) level (priority);
END
$venturi_note_new_rules$;

-- Notes that anything may have changed in a lane, also its jobs, for each priority and each name of
-- its kind.
--   lane  empty: all lanes of the kind. There may be millions, so this stores sweeps. They are
--         walks, which find the lanes in `live_lanes`
CREATE OR REPLACE FUNCTION {schema}.note_rules(kind text, lane text) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_note_rules$
#variable_conflict use_variable
BEGIN
  PERFORM note_change(name.kind, level.priority, lane, since => '-infinity', sweeps => lane = '')
  FROM unnest(names_of(kind)) name (kind),
    generate_series(0, 2) level (priority);
END
$venturi_note_rules$;

-- Lets workers check all lanes of a kind again, after jobs were changed without triggers.
CREATE OR REPLACE FUNCTION {schema}.recheck_lanes(kind text) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_recheck_lanes$
BEGIN
  -- That function exists only on Citus.
  IF to_regproc('recheck_from_coordinator') IS NULL THEN
    PERFORM note_rules(kind, lane => '');
  ELSE
    PERFORM recheck_from_coordinator(kind);
  END IF;
  PERFORM wake_workers(unnest(names_of(kind)));
END
$venturi_recheck_lanes$;

COMMENT ON FUNCTION {schema}.recheck_lanes(text) IS
  'Lets workers check all lanes of a kind again. '
  'Call it after you have changed jobs without triggers.';

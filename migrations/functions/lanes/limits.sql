-- Which limits count, and how much room they leave. Running jobs are counted, never stored. So no count can be wrong, and the places of a
-- dead worker come back with its leases.

-- All names of a kind, the current one first. They share its limits and its order.
CREATE OR REPLACE FUNCTION {schema}.names_of(kind text) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_names_of$
#variable_conflict use_variable
BEGIN
  RETURN coalesce((SELECT s.names FROM kind_state s WHERE s.kind = kind), ARRAY[kind]);
END
$venturi_names_of$;

-- The name under which the limits that count are stored. Among those of operators, it has the latest.
CREATE OR REPLACE FUNCTION {schema}.ruling_name(names text[], lane text) RETURNS text
LANGUAGE plpgsql STABLE
AS $venturi_ruling_name$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT n.kind FROM unnest(names) WITH ORDINALITY n (kind, nth)
    CROSS JOIN LATERAL (SELECT l.declared, l.changed_at FROM limits l WHERE l.kind = n.kind AND l.lane = lane {hint.keep_subquery}) l
    ORDER BY l.declared, CASE WHEN NOT l.declared THEN l.changed_at END DESC, n.nth LIMIT 1);
END
$venturi_ruling_name$;

-- The limits of one lane, or of the kind if the lane is empty. Those of an operator count before those in the code.
CREATE OR REPLACE FUNCTION {schema}.limits_of(names text[], of_lane text) RETURNS SETOF {schema}.limits
LANGUAGE sql STABLE
AS $venturi_limits_of$
  SELECT l.* FROM limits l
  WHERE l.kind = CASE WHEN names[2] IS NULL THEN names[1] ELSE ruling_name(names, of_lane) END AND l.lane = of_lane
  ORDER BY l.declared LIMIT 1
$venturi_limits_of$;

-- True if one of these kinds lets several jobs run at once, but not any number.
CREATE OR REPLACE FUNCTION {schema}.has_limit_in_all(kinds text[]) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_has_limit_in_all$
BEGIN
  RETURN EXISTS (SELECT FROM limits l WHERE l.kind = ANY (kinds) AND l.lane = '' AND l.in_all > 1);
END
$venturi_has_limit_in_all$;

-- The limits of a lane: its own, or else those that its kind gives each lane.
CREATE OR REPLACE FUNCTION {schema}.rules_of_lane(names text[], of_lane text)
RETURNS TABLE (most int, rate {schema}.rate, ordered boolean, stops boolean)
LANGUAGE sql STABLE
AS $venturi_rules_of_lane$
  SELECT least(CASE WHEN o.declared IS NULL THEN k.per_lane ELSE o.per_lane END, CASE WHEN k.ordered THEN 1 END),
    CASE WHEN o.lane_starts IS NOT NULL THEN rate_of(o.lane_starts, o.lane_period, o.lane_burst, NULL)
         WHEN o.declared IS NULL AND k.lane_starts IS NOT NULL THEN rate_of(k.lane_starts, k.lane_period, k.lane_burst, k.lane_windows) END,
    k.ordered, k.stops
  FROM (SELECT) one
  LEFT JOIN limits_of(names, '') k ON true
  LEFT JOIN limits_of(names, of_lane) o ON true
  {hint.keep_subquery}
$venturi_rules_of_lane$;

-- When the running jobs of a kind in a lane were claimed, the earliest first. None may have been claimed before `since`.
CREATE OR REPLACE FUNCTION {schema}.runs_in_own_lane(of_kind text, of_lane text, since timestamptz) RETURNS TABLE (claims timestamptz[])
LANGUAGE sql STABLE
AS $venturi_runs_in_own_lane$
  SELECT ARRAY(
    SELECT j.claimed_at FROM live j
    WHERE j.kind = of_kind AND j.state > {state.ready} AND j.state = (SELECT {state.claimed}::smallint)
      AND j.lane = of_lane AND j.run_count > 0 AND j.claimed_at >= since
    ORDER BY j.claimed_at)
$venturi_runs_in_own_lane$;

-- When the running jobs of all kinds in a shared lane were claimed.
CREATE OR REPLACE FUNCTION {schema}.runs_in_shared_lane(lane text, since timestamptz) RETURNS timestamptz[]
LANGUAGE plpgsql STABLE
AS $venturi_runs_in_shared_lane$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT j.claimed_at FROM live j, {hint.in_index_order}
    WHERE j.lane = lane AND j.state = {state.claimed} AND j.lane >= '/' AND j.lane < '0' AND j.claimed_at >= since
    ORDER BY j.claimed_at LIMIT {hint.all_rows});
END
$venturi_runs_in_shared_lane$;

-- When the running jobs of a lane were claimed, under all names of its kind.
CREATE OR REPLACE FUNCTION {schema}.runs_under_names(names text[], lane text, since timestamptz) RETURNS timestamptz[]
LANGUAGE plpgsql STABLE
AS $venturi_runs_under_names$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(SELECT unnest(r.claims) FROM unnest(names) n (kind), runs_in_own_lane(n.kind, lane, since) r ORDER BY 1);
END
$venturi_runs_under_names$;

-- When the running jobs of any lane were claimed. The server inlines the usual case, and plans the others only if they occur.
CREATE OR REPLACE FUNCTION {schema}.runs_in_lane(names text[], of_lane text, since timestamptz) RETURNS TABLE (claims timestamptz[])
LANGUAGE sql STABLE
AS $venturi_runs_in_lane$
  SELECT CASE
    WHEN of_lane ^@ '/' THEN runs_in_shared_lane(of_lane, since)
    WHEN names[2] IS NOT NULL THEN runs_under_names(names, of_lane, since)
    ELSE r.claims END
  FROM runs_in_own_lane(names[1], of_lane, since) r
$venturi_runs_in_lane$;

-- How many more jobs of a kind may run, and how many may start under its rate. NULL means any number.
-- The setting `venturi.listed` tells list_runs which names should have a run list.
CREATE OR REPLACE FUNCTION {schema}.room_under_names(
  names text[], rule {schema}.limits, since timestamptz, at timestamptz, OUT places int, OUT starts int, OUT free_at timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_room_under_names$
DECLARE
  name text;
  runs record;
BEGIN
  IF rule.in_all IS NOT NULL THEN
    places := rule.in_all;
    FOREACH name IN ARRAY names LOOP
      -- Even without an old snapshot, the index returns the ended jobs of the last few claims.
      runs   := runs_of_kind(name, 100 + 3 * least(rule.in_all, 1000));
      places := places - cardinality(runs.ids);
      IF runs.wants_list THEN
        PERFORM set_config('venturi.listed', array_append(array_remove(s.names, name), name)::text, true)
        FROM (SELECT nullif(current_setting('venturi.listed', true), '')::text[]) s (names);
      END IF;
    END LOOP;
  END IF;
  IF rule.kind_starts IS NOT NULL AND coalesce(places > 0, true) THEN
    SELECT * INTO starts, free_at
    FROM room_in_rate(names, '', rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows), since, at);
  END IF;
END
$venturi_room_under_names$;

-- Dead jobs of a lane stop it if they have ended after this time.
CREATE OR REPLACE FUNCTION {schema}.resumed_at(names text[], lane text) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_resumed_at$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT coalesce(max(s.released_at), '-infinity') FROM unnest(names) n (kind)
    CROSS JOIN LATERAL (SELECT s.released_at FROM lane s WHERE s.kind = n.kind AND s.lane = lane {hint.keep_subquery}) s);
END
$venturi_resumed_at$;

-- When the last dead job of a lane has ended.
CREATE OR REPLACE FUNCTION {schema}.last_death(names text[], lane text) RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT
AS $venturi_last_death$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT max(f.finished_at) FROM unnest(names) n (kind)
    CROSS JOIN LATERAL (
      SELECT f.finished_at FROM finished f, {hint.in_index_order}
      WHERE f.kind = n.kind AND f.lane BETWEEN lane AND lane AND f.status = {status.dead} AND f.lane > ''
        AND f.cancel_requested_at IS NULL
      ORDER BY f.lane DESC, f.finished_at DESC LIMIT 1) f);
END
$venturi_last_death$;

-- last_death and resumed_at of a lane, for statements.
CREATE OR REPLACE FUNCTION {schema}.deaths_in_lane(kind text, lane text, OUT last timestamptz, OUT resumed timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_deaths_in_lane$
BEGIN
  last    := last_death(names_of(kind), lane);
  resumed := resumed_at(names_of(kind), lane);
END
$venturi_deaths_in_lane$;

-- True if the jobs of this lane run in their order.
CREATE OR REPLACE FUNCTION {schema}.is_ordered_lane(kind text, lane text) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_ordered_lane$
DECLARE
  names CONSTANT text[] := names_of(kind);
BEGIN
  RETURN EXISTS (SELECT FROM rules_of_lane(names, lane) rule WHERE rule.ordered);
END
$venturi_is_ordered_lane$;

-- True if a dead job that has ended at this time stops its lane.
CREATE OR REPLACE FUNCTION {schema}.stops_lane(kind text, lane text, finished_at timestamptz) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_stops_lane$
#variable_conflict use_variable
DECLARE
  names CONSTANT text[] := names_of(kind);
BEGIN
  RETURN EXISTS (SELECT FROM limits_of(names, '') l WHERE l.stops) AND finished_at > resumed_at(names, lane);
END
$venturi_stops_lane$;

-- The job of an ordered lane that is next, or the reason why none is. No ready job of the lane may be older than `since`.
CREATE OR REPLACE FUNCTION {schema}.next_in_order(
  names text[], lane text, stops boolean, since timestamptz,
  OUT reason text, OUT kind text, OUT priority smallint, OUT created_at timestamptz, OUT id bigint)
LANGUAGE plpgsql STABLE STRICT
AS $venturi_next_in_order$
#variable_conflict use_variable
DECLARE
  name text;
  next record;
BEGIN
  IF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
    reason := 'dead job';
    RETURN;
  END IF;
  SELECT j.* INTO next
  FROM (SELECT unnest(names)) n (kind), (VALUES (0::smallint), (1::smallint), (2::smallint)) p (priority)
  CROSS JOIN LATERAL (
    SELECT j.kind, j.priority, j.created_at, j.id FROM live j
    WHERE j.state = {state.ready_in_lane} AND j.kind = n.kind AND j.priority = p.priority AND j.lane = lane AND j.created_at >= since
    ORDER BY j.created_at, j.id LIMIT 1) j
  ORDER BY j.created_at, j.id LIMIT 1;
  -- A retry or a postponed job holds up only later jobs. An earlier one may have been delayed or requeued.
  FOREACH name IN ARRAY names LOOP
    PERFORM FROM live j
    WHERE j.kind = name AND j.state > {state.ready} AND j.state = (SELECT {state.scheduled})
      AND j.lane = lane AND (j.run_count > 0 OR j.keeps_place)
      AND ((j.created_at, j.id) < (next.created_at, next.id)) IS NOT FALSE;
    IF FOUND THEN
      reason := 'earlier job';
      RETURN;
    END IF;
  END LOOP;
  kind       := next.kind;
  priority   := next.priority;
  created_at := next.created_at;
  id         := next.id;
END
$venturi_next_in_order$;

-- The oldest delayed job of a lane that is due, although no worker has made it ready yet. It reads the first `most` from `since` on.
--   first_due   when the first of them was due
--   is_cut      there may be more, and so an older one
CREATE OR REPLACE FUNCTION {schema}.overdue_in_lane(
  names text[], lane text, since timestamptz, at timestamptz, most int DEFAULT 1000,
  OUT created_at timestamptz, OUT id bigint, OUT first_due timestamptz, OUT is_cut boolean)
LANGUAGE plpgsql STABLE STRICT
AS $venturi_overdue_in_lane$
#variable_conflict use_variable
BEGIN
  SELECT j.created_at, j.id, min(j.visible_at) OVER (), count(*) OVER () >= most INTO created_at, id, first_due, is_cut
  FROM unnest(names) n (kind), LATERAL (
    SELECT j.created_at, j.id, j.visible_at FROM live j
    WHERE j.kind = n.kind AND j.lane = lane AND j.visible_at BETWEEN since AND at AND j.state > {state.ready} AND j.run_count = 0 AND j.lane > ''
    ORDER BY j.visible_at, j.id LIMIT most) j
  ORDER BY j.created_at, j.id LIMIT 1;
END
$venturi_overdue_in_lane$;

-- Gives an empty lane to the jobs that claims without lanes have started, so that `in_all` counts them. Returns how many it had to skip.
CREATE OR REPLACE FUNCTION {schema}.mark_runs(names text[]) RETURNS int
LANGUAGE plpgsql VOLATILE
AS $venturi_mark_runs$
DECLARE
  runs   CONSTANT bigint[] := ARRAY(SELECT r.id FROM live r WHERE r.state = {state.claimed} AND r.kind = ANY (names) AND r.lane IS NULL);
  marked int;
BEGIN
  UPDATE live j SET lane = '' WHERE j.id = ANY (ARRAY(
    SELECT r.id FROM live r WHERE r.id = ANY (runs) AND num_nulls(r.lane) = 1 FOR NO KEY UPDATE SKIP LOCKED));
  GET DIAGNOSTICS marked = ROW_COUNT;
  RETURN cardinality(runs) - marked;
END
$venturi_mark_runs$;

-- Marks kinds with limits or a cooldown, so that claims without lanes leave them alone. Then wakes workers, because there may be more room now.
-- Runs that have begun go on, and are counted.
CREATE OR REPLACE FUNCTION {schema}.mark_limited(names text[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_mark_limited$
DECLARE
  name text;
BEGIN
  FOREACH name IN ARRAY names LOOP
    -- First the lock, or the end of a cooldown might remove the mark of limits that are being stored.
    PERFORM FROM kind_state s WHERE s.kind = name FOR NO KEY UPDATE;
    IF EXISTS (SELECT FROM limits l WHERE l.kind = ANY (names))
        OR EXISTS (SELECT FROM kind_state s WHERE s.kind = name AND s.cools_until IS NOT NULL) THEN
      INSERT INTO kind_state AS s (kind, needs, unmarked) VALUES (name, 1, true)
        ON CONFLICT ON CONSTRAINT kind_state_pkey DO UPDATE SET needs = {needs.limits}, unmarked = true WHERE s.needs < {needs.limits};
      IF FOUND THEN
        PERFORM mark_runs(ARRAY[name]);
      END IF;
    ELSE
      UPDATE kind_state s SET needs = {needs.nothing} WHERE s.kind = name AND s.needs = {needs.limits};
    END IF;
    PERFORM wake_workers(name);
  END LOOP;
END
$venturi_mark_limited$;

-- Notifies the workers of a kind when the transaction commits.
CREATE OR REPLACE FUNCTION {schema}.wake_workers(kind text) RETURNS void
LANGUAGE sql VOLATILE
AS $venturi_wake_workers$
  SELECT pg_notify((current_schemas(false))[2], format('v1;%s;0', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END))
$venturi_wake_workers$;

-- A trigger: limits or the cooldown of a kind have changed, so the kind may need the mark of mark_limited, or lose it.
CREATE OR REPLACE FUNCTION {schema}.limits_changed() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_limits_changed$
DECLARE
  -- The kinds that this DELETE has marked. Each further mark would read all deleted rows again.
  marked CONSTANT text[] := nullif(current_setting('venturi.marked', true), '')::text[];
  name   text;
  names  text[];
BEGIN
  IF TG_LEVEL = 'STATEMENT' THEN
    PERFORM set_config('venturi.marked', '', true);
    RETURN NULL;
  ELSIF current_setting('venturi.declaring', true) = 'inherited' OR TG_OP = 'DELETE' AND OLD.kind = ANY (marked) THEN
    RETURN NULL;
  ELSIF TG_OP = 'INSERT' AND is_loading_dump() AND is_restored((to_jsonb(NEW) ->> 'changed_at')::timestamptz) THEN
    -- The dump has the marks, too, and its rows would collide with new ones. Old limits that are inserted by hand need theirs.
    RETURN NULL;
  ELSIF TG_OP = 'DELETE' THEN
    PERFORM set_config('venturi.marked', array_append(marked, OLD.kind)::text, true);
  END IF;
  FOREACH name IN ARRAY array_remove(ARRAY[OLD.kind, NEW.kind], NULL) LOOP
    -- The mark may have waited for a deployment that adds a name, and that has not seen this row.
    WHILE names IS DISTINCT FROM names_of(name) LOOP
      names := names_of(name);
      PERFORM mark_limited(names);
    END LOOP;
  END LOOP;
  RETURN NULL;
END
$venturi_limits_changed$;

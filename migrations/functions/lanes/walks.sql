-- A million lanes may have rules of their own. So a walk makes and drops their copies in steps, and heartbeats continue it.
-- Names join before their walk, and part after it. Rules that are stored behind a walk are copied by rule_stored.

-- Where a step ends that reads 100 rows of each table and name. A worker that leaves has no time for more.
CREATE OR REPLACE FUNCTION {schema}.end_of_step(names text[], is_parting boolean, first_lane text, OUT last_lane text, OUT is_cut boolean)
LANGUAGE plpgsql STABLE
SET enable_bitmapscan = off
AS $venturi_end_of_step$
DECLARE
  most  CONSTANT int := 100;
  cools CONSTANT boolean := is_parting AND EXISTS (SELECT FROM cooling_lanes(names, now()));
BEGIN
  SELECT coalesce(min(p.lanes[most]), max(p.lanes[cardinality(p.lanes)]), first_lane), count(p.lanes[most]) > 0 INTO last_lane, is_cut
  FROM unnest(names) n (kind), LATERAL (VALUES
    (ARRAY(SELECT r.lane FROM shared_rule r WHERE r.kind = n.kind AND r.lane > first_lane ORDER BY 1 LIMIT most)),
    (ARRAY(SELECT l.lane FROM limits l WHERE is_parting AND l.kind = n.kind AND l.lane > first_lane ORDER BY 1 LIMIT most)),
    (ARRAY(SELECT s.lane FROM lane s WHERE cools AND s.kind = n.kind AND s.lane > first_lane ORDER BY 1 LIMIT most))) p (lanes);
END
$venturi_end_of_step$;

-- Returns true if lanes are left.
CREATE OR REPLACE FUNCTION {schema}.walk_one_step(all_names text[]) RETURNS boolean
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
AS $venturi_walk_one_step$
DECLARE
  walk record;
BEGIN
  PERFORM lock_names(all_names);
  SELECT s.is_parting, s.next_lane, e.* INTO walk FROM kind_state s, end_of_step(s.names, s.is_parting, s.next_lane) e
  WHERE s.kind = all_names[1] AND s.names = all_names AND s.next_lane IS NOT NULL;
  IF NOT FOUND THEN
    RETURN false;
  END IF;
  PERFORM drop_undone_rules(all_names, walk.next_lane, walk.last_lane);
  IF walk.is_parting THEN
    PERFORM inherit_limits(all_names, walk.next_lane, walk.last_lane);
    PERFORM inherit_cooldowns(all_names, walk.next_lane, walk.last_lane);
    PERFORM remember_rules(all_names, walk.next_lane, walk.last_lane);
  END IF;
  UPDATE kind_state s SET next_lane = CASE WHEN walk.is_cut THEN walk.last_lane END, walked_at = clock_timestamp() WHERE s.kind = ANY (all_names);
  IF NOT walk.is_cut THEN
    PERFORM mark_limited(all_names);
  END IF;
  RETURN walk.is_cut;
END
$venturi_walk_one_step$;

-- It makes a walk of one step at once, unless other kinds have used up the time of the statement.
CREATE OR REPLACE FUNCTION {schema}.start_walk(all_names text[], parts boolean) RETURNS void
LANGUAGE plpgsql
AS $venturi_start_walk$
BEGIN
  PERFORM lock_names(all_names);
  UPDATE kind_state s SET is_parting = parts, next_lane = '', walked_at = clock_timestamp() WHERE s.kind = ANY (all_names);
  IF clock_timestamp() < statement_timestamp() + interval '3 s' AND NOT (end_of_step(all_names, parts, '')).is_cut THEN
    PERFORM walk_one_step(all_names);
  END IF;
END
$venturi_start_walk$;

-- Continues the walks of these kinds for a quarter of a second. Returns true if there was one.
-- Operators wait for a step. So each walk then rests for a second, however many workers there are.
-- Locks: it gives up on a kind before the server looks for a deadlock.
CREATE OR REPLACE FUNCTION {schema}.continue_walks(kinds text[]) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = 25
AS $venturi_continue_walks$
DECLARE
  deadline CONSTANT timestamptz := clock_timestamp() + interval '250 ms';
  walk     record;
BEGIN
  FOR walk IN SELECT s.names, max(s.walked_at) AS at FROM kind_state s WHERE s.kind = ANY (kinds) AND s.next_lane IS NOT NULL GROUP BY 1 ORDER BY 2 LOOP
    CONTINUE WHEN clock_timestamp() - walk.at BETWEEN '0 s' AND '1 s';
    BEGIN
      WHILE clock_timestamp() < deadline LOOP
        CONTINUE WHEN walk_one_step(walk.names);
        PERFORM apply_declarations(walk.names);
        EXIT;
      END LOOP;
    EXCEPTION WHEN lock_not_available THEN
      CONTINUE;
    END;
  END LOOP;
  RETURN FOUND;
END
$venturi_continue_walks$;

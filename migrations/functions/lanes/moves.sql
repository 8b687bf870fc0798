-- Withdraws names. Their rules, which are the limits of operators and the cooldowns, first move to a name that stays.
-- A million lanes may have rules of their own, so each heartbeat moves some. The names stay joined until none is left.

-- Moves some rules of a withdrawn name to `heir`. Returns true if none is left.
-- The names are still joined, so the same rules apply afterwards, and the triggers do nothing.
CREATE OR REPLACE FUNCTION {schema}.move_rules(former text, heir text) RETURNS boolean
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
SET enable_bitmapscan = off
AS $venturi_move_rules$
DECLARE
  -- Operators wait for the lock on the names meanwhile.
  most  CONSTANT int := 500;
  moved int := 0;
  rule  record;
  loser text;
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  FOR rule IN SELECT l.lane FROM limits l WHERE l.kind = former AND NOT l.declared ORDER BY l.lane LIMIT most LOOP
    loser := CASE ruling_name(ARRAY[heir, former], rule.lane) WHEN heir THEN former ELSE heir END;
    DELETE FROM limits l WHERE l.kind = loser AND l.lane = rule.lane AND NOT l.declared;
    UPDATE limits l SET kind = heir WHERE l.kind = former AND l.lane = rule.lane AND NOT l.declared;
    moved := moved + 1;
  END LOOP;
  -- A worker extends the cooldown of a lane without the lock on the names. FOR UPDATE returns the later end.
  FOR rule IN
    SELECT s.lane, s.cools_until FROM lane s WHERE s.kind = former AND s.cools_until > now() ORDER BY s.cools_until LIMIT most - moved FOR UPDATE
  LOOP
    INSERT INTO lane AS s (kind, lane, cools_until, next_start) VALUES (heir, rule.lane, rule.cools_until, rule.cools_until)
    ON CONFLICT (kind, lane) DO UPDATE
    SET cools_until = greatest(s.cools_until, rule.cools_until), next_start = greatest(s.next_start, rule.cools_until);
    -- Only a rate may still need the row.
    UPDATE lane s SET cools_until = NULL, next_start = s.times[1] + make_interval(secs => s.memory) WHERE s.kind = former AND s.lane = rule.lane;
    moved := moved + 1;
  END LOOP;
  PERFORM set_config('venturi.declaring', '', true);
  RETURN moved < most;
END
$venturi_move_rules$;

-- True while a worker of another version runs under a withdrawn name, because that worker needs the rules, too.
-- It is another kind instead if the worker also has a name that stays. And a name that waits to join must not wait for such a worker.
CREATE OR REPLACE FUNCTION {schema}.has_other_version(joined text[], kept text[]) RETURNS boolean
LANGUAGE plpgsql
AS $venturi_has_other_version$
BEGIN
  RETURN NOT EXISTS (SELECT FROM unnest(joined) n (name) WHERE NOT declared_names(n.name) <@ joined)
    AND EXISTS (SELECT FROM worker w WHERE w.expires_at > now() AND w.kinds && joined AND NOT w.kinds && kept);
END
$venturi_has_other_version$;

-- Moves the next rules of the withdrawn names among `joined`, and parts the names if no rule is left.
-- Only a worker of a name that stays may do that, because other workers that are listed may be dead. After a rollback,
-- a killed worker of the newer name would otherwise take the rules away from the workers that run.
CREATE OR REPLACE FUNCTION {schema}.part_names(joined text[], kinds_of_worker text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_part_names$
DECLARE
  kept text[];
BEGIN
  PERFORM lock_names(joined);
  kept := kept_names(joined);
  IF names_of(joined[1]) <> joined OR NOT kept && kinds_of_worker OR has_other_version(joined, kept) THEN
    RETURN;
  END IF;
  IF NOT (SELECT bool_and(move_rules(n.name, kept[1])) FROM unnest(joined) n (name) WHERE n.name <> ALL (kept)) THEN
    RETURN;
  END IF;
  -- Each name has the cooldown of the whole kind already.
  UPDATE kind_state s
  SET is_parting = false, names = CASE WHEN s.kind = ANY (kept) AND cardinality(kept) > 1 THEN kept END,
    cools_until = CASE WHEN s.kind = ANY (kept) THEN s.cools_until END
  WHERE s.kind = ANY (joined);
  -- This joins the names that have waited, and those that leave together.
  PERFORM apply_declarations(joined);
END
$venturi_part_names$;

-- Continues to part the names of a worker's kinds. Returns true if some are left for its next heartbeat.
-- Locks: it gives up on a kind before the server looks for a deadlock.
CREATE OR REPLACE FUNCTION {schema}.continue_moves(kinds text[]) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = 25
AS $venturi_continue_moves$
DECLARE
  -- Many kinds must not make the heartbeat time out.
  deadline CONSTANT timestamptz := clock_timestamp() + interval '500 ms';
  joined   text[];
BEGIN
  FOR joined IN SELECT DISTINCT s.names FROM kind_state s WHERE s.kind = ANY (kinds) AND s.is_parting ORDER BY 1 LOOP
    BEGIN
      PERFORM part_names(joined, kinds);
    EXCEPTION WHEN lock_not_available THEN
      NULL;
    END;
    EXIT WHEN clock_timestamp() > deadline;
  END LOOP;
  RETURN FOUND AND EXISTS (
    SELECT FROM (SELECT s.names FROM kind_state s WHERE s.kind = ANY (kinds) AND s.is_parting {hint.keep_subquery}) s
    WHERE NOT has_other_version(s.names, kept_names(s.names)));
END
$venturi_continue_moves$;

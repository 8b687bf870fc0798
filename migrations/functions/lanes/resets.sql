-- Resets and lifts under all names of a kind. They are functions because they need a snapshot from after hold_joined_names.

-- Removes an operator's limits. Returns true if there were some. An empty lane means the kind.
CREATE OR REPLACE FUNCTION {schema}.reset_limits(of_kind text, of_lane text) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_reset_limits$
DECLARE
  own CONSTANT text[] := hold_joined_names(of_kind);
BEGIN
  DELETE FROM limits l WHERE l.kind = ANY (own) AND l.lane = of_lane AND NOT l.declared;
  RETURN FOUND;
END
$venturi_reset_limits$;

-- Ends a cooldown. Returns true if there was one. NULL as the lane means the kind.
CREATE OR REPLACE FUNCTION {schema}.lift_cooldown(of_kind text, of_lane text) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_lift_cooldown$
DECLARE
  own CONSTANT text[] := hold_joined_names(of_kind);
BEGIN
  IF of_lane IS NULL THEN
    UPDATE kind_state s SET cools_until = NULL WHERE s.kind = ANY (own) AND s.cools_until > now();
  ELSE
    -- Only a rate may still need the row.
    UPDATE lane s SET cools_until = NULL, next_start = s.times[1] + make_interval(secs => s.memory)
    WHERE s.kind = ANY (own) AND s.lane = of_lane AND coalesce(s.cools_until, '-infinity') > now();
  END IF;
  RETURN FOUND;
END
$venturi_lift_cooldown$;

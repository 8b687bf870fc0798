-- How an operator removes limits or ends a cooldown, under all names of a renamed kind (names.sql).
--
-- Example: an operator has set `in_all = 5` under `mail`, which is now a former name of
-- `send_email`. A reset under either name has to delete that row, or the limit would still apply.
--
-- These are functions, because they need a snapshot from after the lock of hold_joined_names. A
-- single statement would take its snapshot first, and miss a row that moves to another name while
-- it waits for the lock.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Removes an operator's limits. Returns true if there were some. An empty lane means the kind.
CREATE OR REPLACE FUNCTION {schema}.reset_limits(of_kind text, of_lane text) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_reset_limits$
DECLARE
  own CONSTANT text[] := hold_joined_names(of_kind);
BEGIN
  DELETE FROM limits rule
  WHERE rule.kind = ANY (own) AND rule.lane = of_lane AND NOT rule.declared;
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
    UPDATE kind_state state
    SET cools_until = NULL
    WHERE state.kind = ANY (own) AND state.cools_until > now();
  ELSE
    UPDATE lane cooldown
    SET cools_until = NULL, next_start = NULL
    WHERE cooldown.kind = ANY (own) AND cooldown.lane = of_lane
      -- coalesce hides the condition from `lane_cooling`, so that the primary key finds the row.
      AND coalesce(cooldown.cools_until, '-infinity') > now();
  END IF;
  RETURN FOUND;
END
$venturi_lift_cooldown$;

-- Cooldowns of lanes: times in which no job of a lane starts.
--
-- Example: an API answers one job of the lane '42' with "429, retry after 600 s". It would reject
-- the lane's next 200 jobs, too. So the handler stores the end of those 600 s in
-- `lane.cools_until`, and no worker starts a job of the lane until then.
--
-- A claim that meets such a lane moves its turn, its entry in the round-robin, to that time, as it
-- does under a rate. So later claims don't read the lane at all.
--
-- The cooldown of a whole kind is in `kind_state` (room.sql).
--
-- README.md explains the terms and the names that all files of this folder use.

-- The end of a lane's cooldown, under any name of its kind. NULL: it has none at the time `at`.
CREATE OR REPLACE FUNCTION {schema}.cooldown_of(names text[], lane text, at timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_cooldown_of$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT max(cooldown.cools_until)
    -- A shared lane is stored under the empty kind.
    FROM unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names END) own (kind)
    CROSS JOIN LATERAL (
      SELECT cooldown.cools_until
      FROM lane cooldown
      WHERE cooldown.kind = own.kind AND cooldown.lane = lane
      {hint.keep_subquery}) cooldown
    WHERE cooldown.cools_until > at);
END
$venturi_cooldown_of$;

-- Has a row if any lane of these kinds cools down. Estimates ask this once, so that kinds without
-- cooldowns need no lookup for each lane. Callers add the empty kind to include shared lanes.
CREATE OR REPLACE FUNCTION {schema}.cooling_lanes(kinds text[], at timestamptz)
RETURNS TABLE (kind text)
LANGUAGE sql STABLE
AS $venturi_cooling_lanes$
  SELECT cooldown.kind
  FROM lane cooldown
  WHERE cooldown.kind = ANY (kinds) AND cooldown.cools_until > at
  ORDER BY cooldown.kind, cooldown.cools_until  -- the order of the index `lane_cooling`
  LIMIT 1
$venturi_cooling_lanes$;

-- A trigger on `lane`. If a cooldown ends early, the lane's turn still waits for the old end. So
-- this stores a change, which makes a claim check the lane again, and wakes the workers. It only
-- fires for a row that had a cooldown.
CREATE OR REPLACE FUNCTION {schema}.cooldown_lifted() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_cooldown_lifted$
BEGIN
  -- The cooldown is no shorter or was over anyway, or move_rules only gives it to another name.
  IF OLD.cools_until <= greatest(NEW.cools_until, clock_timestamp())
    OR current_setting('venturi.declaring', true) = 'inherited'
  THEN
    RETURN NULL;
  ELSIF OLD.kind = '' THEN
    -- Any kind may wait in a shared lane, and one change covers them all.
    PERFORM note_room(OLD.kind, OLD.lane), wake_workers(kind => '*');
  ELSE
    -- This stores a change for each name and priority of the kind.
    PERFORM note_new_rules(OLD.kind, OLD.lane);
    PERFORM wake_workers(unnest(names_of(OLD.kind)));
  END IF;
  RETURN NULL;
END
$venturi_cooldown_lifted$;

-- A lane that cools down starts no job. Its turn waits in the future, as under a rate.
-- A kind that cools down has no room in survey_queues.

-- The end of a lane's cooldown, under any name of its kind. NULL: it has none now.
CREATE OR REPLACE FUNCTION {schema}.cooldown_of(names text[], lane text, at timestamptz) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_cooldown_of$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT max(s.cools_until) FROM unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names END) n (kind)
    CROSS JOIN LATERAL (SELECT s.cools_until FROM lane s WHERE s.kind = n.kind AND s.lane = lane {hint.keep_subquery}) s
    WHERE s.cools_until > at);
END
$venturi_cooldown_of$;

-- Has a row if any lane of these kinds cools down. A claim asks once, so that other kinds pay nothing for each lane.
CREATE OR REPLACE FUNCTION {schema}.cooling_lanes(kinds text[], at timestamptz) RETURNS TABLE (kind text)
LANGUAGE sql STABLE
AS $venturi_cooling_lanes$
  SELECT s.kind FROM lane s WHERE s.kind = ANY (kinds) AND s.cools_until > at ORDER BY s.kind, s.cools_until LIMIT 1
$venturi_cooling_lanes$;

-- If a cooldown ends early, the turn of its lane has to come back from the future.
CREATE OR REPLACE FUNCTION {schema}.cooldown_lifted() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_cooldown_lifted$
BEGIN
  IF OLD.cools_until <= greatest(NEW.cools_until, clock_timestamp()) OR current_setting('venturi.declaring', true) = 'inherited' THEN
    RETURN NULL;
  ELSIF OLD.kind = '' THEN
    PERFORM note_room(OLD.kind, OLD.lane), wake_workers('*');
  ELSE
    PERFORM note_rules(OLD.kind, OLD.lane);
    PERFORM wake_workers(unnest(names_of(OLD.kind)));
  END IF;
  RETURN NULL;
END
$venturi_cooldown_lifted$;

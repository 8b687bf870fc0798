-- Makes and drops the copies of limits and cooldowns, for a range of lanes. The empty lane means the kind.
-- Conditions on `cools_until` avoid the index lane_cooling, which would read the cooldowns of all lanes.

-- Copies the limits of operators that count for all these names to each of them.
-- Nothing changes while the names belong together, so the triggers do nothing.
CREATE OR REPLACE FUNCTION {schema}.inherit_limits(names text[], first_lane text, last_lane text) RETURNS void
LANGUAGE plpgsql
AS $venturi_inherit_limits$
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  INSERT INTO limits AS l (kind, lane, per_lane, in_all, lane_starts, lane_period, lane_burst,
                           kind_starts, kind_period, kind_burst, ordered, stops, changed_at)
  SELECT n.kind, r.lane, r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst,
         r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops, r.changed_at
  FROM (SELECT DISTINCT ON (o.lane) o.* FROM limits o WHERE o.kind = ANY (names) AND o.lane BETWEEN first_lane AND last_lane AND NOT o.declared
        ORDER BY o.lane, o.changed_at DESC, array_position(names, o.kind)) r,
    unnest(array_remove(names, r.kind)) n (kind)
  ON CONFLICT (kind, lane, declared) DO UPDATE
  SET per_lane = excluded.per_lane, in_all = excluded.in_all, lane_starts = excluded.lane_starts, lane_period = excluded.lane_period,
      lane_burst = excluded.lane_burst, kind_starts = excluded.kind_starts, kind_period = excluded.kind_period,
      kind_burst = excluded.kind_burst, ordered = excluded.ordered, stops = excluded.stops, changed_at = excluded.changed_at
  WHERE l.changed_at < excluded.changed_at;
  PERFORM set_config('venturi.declaring', '', true);
END
$venturi_inherit_limits$;

-- The same for the cooldowns of lanes. With `source`, only those of that name are read.
CREATE OR REPLACE FUNCTION {schema}.inherit_cooldowns(names text[], first_lane text, last_lane text, source text DEFAULT NULL) RETURNS void
LANGUAGE plpgsql
AS $venturi_inherit_cooldowns$
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  INSERT INTO lane AS s (kind, lane, cools_until, next_start)
  SELECT n.kind, c.lane, max(c.cools_until), max(c.cools_until) FROM lane c, unnest(array_remove(names, c.kind)) n (kind)
  WHERE c.kind = ANY (names) AND c.kind = coalesce(source, c.kind)
    AND c.lane BETWEEN first_lane AND last_lane AND coalesce(c.cools_until, '-infinity') > now() GROUP BY 1, 2 ORDER BY 1, 2
  ON CONFLICT (kind, lane) DO UPDATE
  SET cools_until = greatest(s.cools_until, excluded.cools_until), next_start = greatest(s.next_start, excluded.next_start);
  PERFORM set_config('venturi.declaring', '', true);
END
$venturi_inherit_cooldowns$;

-- The limits of operators and the cooldowns under these names, in the form of `shared_rule`. All copies of a rule have the same times.
CREATE OR REPLACE FUNCTION {schema}.rules_under(of_names text[], first_lane text, last_lane text)
RETURNS TABLE (lane text, changed_at timestamptz, cools_until timestamptz)
LANGUAGE sql STABLE
AS $venturi_rules_under$
  SELECT l.lane, l.changed_at, timestamptz '-infinity' FROM limits l
  WHERE l.kind = ANY (of_names) AND l.lane BETWEEN first_lane AND last_lane AND NOT l.declared
  UNION ALL
  SELECT s.lane, '-infinity', s.cools_until FROM lane s
  WHERE s.kind = ANY (of_names) AND s.lane BETWEEN first_lane AND last_lane AND coalesce(s.cools_until, '-infinity') > now()
  UNION ALL
  SELECT '' COLLATE "C", '-infinity', s.cools_until FROM kind_state s WHERE first_lane = '' AND s.kind = ANY (of_names) AND s.cools_until > now()
$venturi_rules_under$;

-- Before these names part, each one learns which rules they have or had.
CREATE OR REPLACE FUNCTION {schema}.remember_rules(names text[], first_lane text, last_lane text) RETURNS void
LANGUAGE plpgsql
AS $venturi_remember_rules$
BEGIN
  DELETE FROM shared_rule r
  WHERE r.kind = ANY (names) AND r.lane BETWEEN first_lane AND last_lane AND r.cools_until > '-infinity' AND r.cools_until <= now();
  INSERT INTO shared_rule AS s (kind, lane, changed_at, cools_until, is_undone)
  SELECT unnest(names), r.lane, r.changed_at, r.cools_until, bool_or(r.is_undone) FROM (
    SELECT o.lane, o.changed_at, o.cools_until, o.is_undone FROM shared_rule o WHERE o.kind = ANY (names) AND o.lane BETWEEN first_lane AND last_lane
    UNION ALL
    SELECT *, false FROM rules_under(names, first_lane, last_lane)) r
  GROUP BY 2, 3, 4
  ON CONFLICT (kind, lane, changed_at, cools_until) DO UPDATE SET is_undone = excluded.is_undone WHERE s.is_undone <> excluded.is_undone;
END
$venturi_remember_rules$;

-- These names lose the copies of undone rules. Those have not counted since the names joined, so the triggers do nothing.
CREATE OR REPLACE FUNCTION {schema}.drop_undone_rules(all_names text[], first_lane text, last_lane text) RETURNS void
LANGUAGE plpgsql
AS $venturi_drop_undone_rules$
DECLARE
  undone record;
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  FOR undone IN
    SELECT DISTINCT r.lane, r.changed_at, r.cools_until FROM shared_rule r
    WHERE r.kind = ANY (all_names) AND r.lane BETWEEN first_lane AND last_lane AND r.is_undone ORDER BY 1
  LOOP
    IF undone.cools_until = '-infinity' THEN
      DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = undone.lane AND NOT l.declared AND l.changed_at = undone.changed_at;
    ELSIF undone.lane = '' THEN
      UPDATE kind_state s SET cools_until = NULL WHERE s.kind = ANY (all_names) AND s.cools_until = undone.cools_until;
    ELSE
      UPDATE lane s SET cools_until = NULL
      WHERE s.kind = ANY (all_names) AND s.lane = undone.lane AND s.cools_until IS NOT DISTINCT FROM undone.cools_until;
    END IF;
  END LOOP;
  PERFORM set_config('venturi.declaring', '', true);
END
$venturi_drop_undone_rules$;

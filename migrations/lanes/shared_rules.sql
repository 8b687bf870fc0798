-- Names that part keep copies of their limits and cooldowns. When they join again, no copy may bring back a rule that was undone.
-- In doubt the rule stays, because a lost limit does more harm.

-- The limits of operators and the cooldowns under these names, in the form of `shared_rule`. All copies of a rule have the same times.
CREATE OR REPLACE FUNCTION {schema}.rules_under(of_names text[]) RETURNS TABLE (lane text, changed_at timestamptz, cools_until timestamptz)
LANGUAGE sql STABLE
AS $venturi_rules_under$
  SELECT l.lane, l.changed_at, timestamptz '-infinity' FROM limits l WHERE l.kind = ANY (of_names) AND NOT l.declared
  UNION ALL
  SELECT s.lane, '-infinity', s.cools_until FROM lane s WHERE s.kind = ANY (of_names) AND s.cools_until > now()
  UNION ALL
  SELECT '' COLLATE "C", '-infinity', s.cools_until FROM kind_state s WHERE s.kind = ANY (of_names) AND s.cools_until > now()
$venturi_rules_under$;

-- Before these names part, each one learns which rules they have or had.
CREATE OR REPLACE FUNCTION {schema}.remember_rules(names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_remember_rules$
BEGIN
  DELETE FROM shared_rule r WHERE r.kind = ANY (names) AND r.cools_until > '-infinity' AND r.cools_until <= now();
  INSERT INTO shared_rule AS s (kind, lane, changed_at, cools_until, is_undone)
  SELECT unnest(names), r.lane, r.changed_at, r.cools_until, bool_or(r.is_undone) AND NOT bool_or(r.is_held) FROM (
    SELECT o.lane, o.changed_at, o.cools_until, o.is_undone, false AS is_held FROM shared_rule o WHERE o.kind = ANY (names)
    UNION ALL
    SELECT *, false, true FROM rules_under(names)) r
  GROUP BY 2, 3, 4
  ON CONFLICT (kind, lane, changed_at, cools_until) DO UPDATE SET is_undone = excluded.is_undone WHERE s.is_undone <> excluded.is_undone;
END
$venturi_remember_rules$;

-- When a worker last started under one of these names. It is infinity while one runs.
CREATE OR REPLACE FUNCTION {schema}.last_use(names text[]) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_last_use$
#variable_conflict use_variable
BEGIN
  RETURN greatest('-infinity', (SELECT max(s.used_at) FROM kind_state s WHERE s.kind = ANY (names)), (
    SELECT max((SELECT CASE WHEN w.expires_at > now() THEN 'infinity' ELSE w.started_at END FROM worker w WHERE w.name = d.worker))
    FROM declaration d WHERE d.kind = ANY (names)));
END
$venturi_last_use$;

-- Limits were reset, or a cooldown may have been lifted. That counts for the copies, too, if no other name is in use.
CREATE OR REPLACE FUNCTION {schema}.rule_undone() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET plan_cache_mode = force_generic_plan
AS $venturi_rule_undone$
DECLARE
  is_limit CONSTANT boolean := TG_NAME ^@ 'limits';
  of_lane  text COLLATE "C";
  own      text[] COLLATE "C";
BEGIN
  IF current_setting('venturi.declaring', true) = 'inherited' THEN
    RETURN NULL;
  ELSIF NOT is_limit THEN
    IF OLD.cools_until <= greatest(NEW.cools_until, now()) THEN
      RETURN NULL;
    END IF;
  END IF;
  own     := names_of(OLD.kind);
  of_lane := coalesce(to_jsonb(OLD) ->> 'lane', '');
  UPDATE shared_rule r SET is_undone = true
  WHERE r.kind = ANY (own) AND r.lane = of_lane AND (r.cools_until = '-infinity') = is_limit AND NOT r.is_undone
    AND last_use(own) > last_use(ARRAY(
      SELECT unnest(names_of(o.kind)) FROM shared_rule o
      WHERE (o.lane, o.changed_at, o.cools_until) = (of_lane, r.changed_at, r.cools_until) AND o.kind <> ALL (own)));
  RETURN NULL;
END
$venturi_rule_undone$;

-- Before these names join, they lose the copies of undone rules. A sweep of all lanes follows, so the triggers do nothing.
CREATE OR REPLACE FUNCTION {schema}.drop_undone_rules(all_names text[]) RETURNS void
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
AS $venturi_drop_undone_rules$
DECLARE
  undone record;
BEGIN
  PERFORM set_config('venturi.declaring', 'inherited', true);
  FOR undone IN
    -- After a change by hand, the kind may still have the rule.
    SELECT DISTINCT u.* FROM unnest(all_names) n (kind), names_of(n.kind) own, LATERAL (
      SELECT r.lane, r.changed_at, r.cools_until FROM shared_rule r WHERE r.kind = n.kind AND r.is_undone
      EXCEPT
      SELECT * FROM rules_under(own)) u
    ORDER BY 1
  LOOP
    IF undone.cools_until = '-infinity' THEN
      DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = undone.lane AND NOT l.declared AND l.changed_at = undone.changed_at;
    ELSIF undone.lane = '' THEN
      UPDATE kind_state s SET cools_until = NULL WHERE s.kind = ANY (all_names) AND s.cools_until = undone.cools_until;
    ELSE
      -- With `=`, it might read all lanes whose cooldowns end at this time.
      UPDATE lane s SET cools_until = NULL
      WHERE s.kind = ANY (all_names) AND s.lane = undone.lane AND s.cools_until IS NOT DISTINCT FROM undone.cools_until;
    END IF;
  END LOOP;
  PERFORM set_config('venturi.declaring', '', true);
END
$venturi_drop_undone_rules$;

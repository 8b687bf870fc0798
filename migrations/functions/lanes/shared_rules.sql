-- Names that part keep copies of their limits and cooldowns. When they join again, no copy may bring back a rule that was undone.
-- In doubt the rule stays, because a lost limit does more harm.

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

-- Limits were reset, or a cooldown was lifted. That counts for the copies, too, if no other name is in use.
-- A name that waits for its join is no other name.
CREATE OR REPLACE FUNCTION {schema}.mark_undone(of_kind text, of_lane text, is_limit boolean) RETURNS void
LANGUAGE plpgsql
AS $venturi_mark_undone$
DECLARE
  own    CONSTANT text[] := names_of(of_kind);
  family CONSTANT text[] := (SELECT s.relatives FROM kind_state s WHERE s.kind = of_kind);
  joined text[];
  used   timestamptz;
BEGIN
  IF family IS NULL OR family <@ own THEN
    RETURN;
  END IF;
  joined := own || ARRAY(SELECT unnest(names_of(n.kind)) FROM unnest(own) o (kind), unnest(declared_names(o.kind)) n (kind));
  used   := last_use(joined);
  UPDATE shared_rule r SET is_undone = true
  WHERE r.kind = ANY (own) AND r.lane = of_lane AND (r.cools_until = '-infinity') = is_limit AND NOT r.is_undone
    AND used >= last_use(family)
    AND used > last_use(ARRAY(
      SELECT unnest(names_of(o.kind)) FROM shared_rule o
      WHERE o.kind = ANY (family) AND (o.lane, o.changed_at, o.cools_until) = (of_lane, r.changed_at, r.cools_until) AND o.kind <> ALL (joined)))
    -- After a change by hand, the kind may still have the rule.
    AND (r.lane, r.changed_at, r.cools_until) NOT IN (SELECT * FROM rules_under(own, of_lane, of_lane));
END
$venturi_mark_undone$;

-- A trigger: a rule was removed.
CREATE OR REPLACE FUNCTION {schema}.rule_undone() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET plan_cache_mode = force_generic_plan
AS $venturi_rule_undone$
BEGIN
  IF current_setting('venturi.declaring', true) = 'inherited' THEN
    RETURN NULL;
  ELSIF TG_NAME ^@ 'limits' THEN
    PERFORM mark_undone(OLD.kind, OLD.lane, true);
  ELSIF OLD.cools_until > greatest(NEW.cools_until, now()) THEN
    PERFORM mark_undone(OLD.kind, coalesce(to_jsonb(OLD) ->> 'lane', ''), false);
  END IF;
  RETURN NULL;
END
$venturi_rule_undone$;

-- Limits or a cooldown were stored. If a walk has passed their lane, it copies them. It copies no other rule, which a reset may be removing.
CREATE OR REPLACE FUNCTION {schema}.rule_stored() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET plan_cache_mode = force_generic_plan
AS $venturi_rule_stored$
DECLARE
  state record;
  rule  record;
BEGIN
  SELECT coalesce(s.names, ARRAY[s.kind]) AS names, s.is_parting, s.next_lane INTO state
  FROM kind_state s WHERE s.kind = NEW.kind AND s.relatives IS NOT NULL;
  IF NOT FOUND OR TG_OP = 'INSERT' AND is_loading_dump() THEN
    RETURN NULL;
  END IF;
  SELECT * INTO rule FROM jsonb_to_record('{"lane": "", "changed_at": "-infinity", "cools_until": "-infinity"}' || to_jsonb(NEW))
    n (lane text, changed_at timestamptz, cools_until timestamptz);
  -- A change by hand can store an undone rule again.
  UPDATE shared_rule r SET is_undone = false
  WHERE r.kind = ANY (state.names) AND (r.lane, r.changed_at, r.cools_until) = (rule.lane, rule.changed_at, rule.cools_until) AND r.is_undone;
  IF NOT state.is_parting OR rule.lane > state.next_lane THEN
    RETURN NULL;
  ELSIF rule.cools_until = '-infinity' THEN
    PERFORM inherit_limits(state.names, rule.lane, rule.lane);
  ELSE
    PERFORM inherit_cooldowns(state.names, rule.lane, rule.lane, NEW.kind);
  END IF;
  INSERT INTO shared_rule (kind, lane, changed_at, cools_until, is_undone)
  SELECT unnest(state.names), rule.lane, rule.changed_at, rule.cools_until, false ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$venturi_rule_stored$;

-- True for the copy of an undone rule that a walk has yet to drop. It does not count.
CREATE OR REPLACE FUNCTION {schema}.is_undone_copy(kind text, lane text, changed_at timestamptz, cools_until timestamptz) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_is_undone_copy$
#variable_conflict use_variable
DECLARE
  own CONSTANT text[] := (SELECT s.names FROM kind_state s WHERE s.kind = kind AND s.next_lane <= lane);
BEGIN
  IF own IS NULL THEN
    RETURN false;
  END IF;
  RETURN EXISTS (
    SELECT FROM shared_rule r WHERE r.kind = ANY (own) AND (r.lane, r.changed_at, r.cools_until) = (lane, changed_at, cools_until) AND r.is_undone);
END
$venturi_is_undone_copy$;

-- A new cooldown of a lane waits for a step of a walk. It replaces an undone copy, because a merge would bring that back.
-- It deletes the row, because ON CONFLICT refuses one that a trigger has updated.
CREATE OR REPLACE FUNCTION {schema}.cooldown_begins() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_cooldown_begins$
DECLARE
  stored record;
BEGIN
  PERFORM lock_cooldowns(hold_names(NEW.kind));
  DELETE FROM lane s WHERE s.kind = NEW.kind AND s.lane = NEW.lane AND is_undone_copy(s.kind, s.lane, '-infinity', s.cools_until)
  RETURNING s.* INTO stored;
  IF NOT FOUND THEN
    RETURN NEW;
  END IF;
  stored.cools_until := NEW.cools_until;
  stored.next_start  := greatest(stored.next_start, NEW.next_start);
  RETURN stored;
END
$venturi_cooldown_begins$;

-- Joins the names of a kind, and parts them again. apply_declarations does that under its lock.

-- All names that declarations connect with this one, the current name first. NULL: no worker declares it.
CREATE OR REPLACE FUNCTION {schema}.declared_names(kind text) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_declared_names$
#variable_conflict use_variable
BEGIN
  RETURN (
    WITH RECURSIVE reached (name, nth) AS (
      SELECT kind COLLATE "C", 0::bigint
      UNION
      SELECT n.name, n.nth FROM reached r
      CROSS JOIN LATERAL (
        SELECT DISTINCT d.names FROM declaration d
        WHERE d.kind = r.name AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)) d
      CROSS JOIN unnest(d.names) WITH ORDINALITY n (name, nth))
    SELECT array_agg(n.name ORDER BY n.nth, n.name)
    FROM (SELECT r.name, max(r.nth) AS nth FROM reached r WHERE r.nth > 0 GROUP BY r.name) n);
END
$venturi_declared_names$;

-- The names that should belong together. While no worker has the current name, as in a restart or a rollback, its jobs and starts still count.
-- The workers that run meanwhile can withdraw only the names that they have declared.
CREATE OR REPLACE FUNCTION {schema}.wanted_names(kind text) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_wanted_names$
#variable_conflict use_variable
DECLARE
  declared CONSTANT text[] := declared_names(kind);
  stored   CONSTANT text[] := (SELECT coalesce(s.next_names, s.names) FROM kind_state s WHERE s.kind = kind);
  gone     text[];
BEGIN
  IF (stored @> declared AND declared_names(stored[1]) IS NULL) IS NOT TRUE THEN
    RETURN declared;
  END IF;
  gone := ARRAY(
    SELECT unnest(s.kind || declared_names(s.kind)) FROM kind_state s
    WHERE s.kind = ANY (stored[2:]) AND s.declared_by = ANY (stored) AND s.kind <> ALL (declared_names(s.declared_by)));
  RETURN CASE WHEN declared && gone THEN declared ELSE ARRAY(SELECT n.name FROM unnest(stored) n (name) WHERE n.name <> ALL (gone)) END;
END
$venturi_wanted_names$;

-- True if the names that are still parting might get the rules of another kind through this join.
CREATE OR REPLACE FUNCTION {schema}.would_mix_kinds(all_names text[], parting text[]) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_would_mix_kinds$
DECLARE
  others CONSTANT text[] := ARRAY(SELECT unnest(all_names || parting) EXCEPT SELECT unnest(names_of(parting[1])));
BEGIN
  RETURN last_use(parting) = 'infinity' OR EXISTS (SELECT FROM limits l WHERE l.kind = ANY (others) AND NOT l.declared)
    OR EXISTS (SELECT FROM cooling_lanes(others, now())) OR EXISTS (SELECT FROM rules_under(others, '', ''))
    OR EXISTS (SELECT FROM shared_rule r WHERE r.kind = ANY (others) AND r.is_undone);
END
$venturi_would_mix_kinds$;

-- Those of the current names that a declared name has not joined yet. The arrays form pairs.
CREATE OR REPLACE FUNCTION {schema}.unjoined_kinds(declared text[], current_names text[]) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_unjoined_kinds$
BEGIN
  RETURN ARRAY(SELECT DISTINCT n.kind FROM unnest(declared, current_names) n (name, kind) WHERE n.name <> n.kind AND n.name <> ALL (names_of(n.kind)));
END
$venturi_unjoined_kinds$;

-- Stores that these are all names of one kind. Another name of it becomes a kind of its own, unless its copies are not complete yet.
CREATE OR REPLACE FUNCTION {schema}.store_kind_names(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_store_kind_names$
DECLARE
  stored  CONSTANT text[] := names_of(all_names[1]);
  joins   CONSTANT boolean := NOT stored @> all_names;
  touched CONSTANT text[] := ARRAY(SELECT unnest(names_of(n.kind)) FROM unnest(all_names) n (kind));
  staying CONSTANT text[] := ARRAY(
    SELECT s.kind FROM kind_state s WHERE s.kind = ANY (touched) AND s.kind <> ALL (all_names) AND s.next_lane IS NOT NULL ORDER BY 1);
  united  CONSTANT text[] := CASE WHEN staying <> '{}' AND NOT joins THEN stored ELSE all_names || staying END;
BEGIN
  IF stored = all_names OR staying <> '{}' AND EXISTS (SELECT FROM kind_state s WHERE s.kind = all_names[1] AND s.next_names = all_names) THEN
    RETURN;
  ELSIF joins AND staying <> '{}' AND would_mix_kinds(all_names, staying) THEN
    -- They join when the walk ends. Their workers wait for that.
    RETURN;
  END IF;
  PERFORM lock_names(touched);
  UPDATE kind_state s SET next_names = ARRAY[s.kind] WHERE s.kind = ANY (touched) AND coalesce(s.next_names, s.names) && all_names;
  UPDATE kind_state s
  SET names = nullif(s.next_names, ARRAY[s.kind]), next_names = NULL, is_parting = false, used_at = coalesce(s.used_at, '-infinity')
  WHERE s.kind = ANY (touched) AND (s.kind <> ALL (united) OR cardinality(united) = 1);
  IF joins THEN
    PERFORM drop_undone_rules(united, '', '');
  END IF;
  INSERT INTO kind_state AS s (kind, names, is_parting, next_names)
  SELECT unnest(united), united, staying <> '{}', CASE WHEN staying <> '{}' THEN all_names END WHERE cardinality(united) > 1
  ON CONFLICT (kind) DO UPDATE
  SET names = united, is_parting = excluded.is_parting, next_names = CASE WHEN s.kind = ANY (staying) THEN s.next_names ELSE excluded.next_names END;
  IF joins THEN
    PERFORM join_kinds(united, staying <> '{}');
  END IF;
END
$venturi_store_kind_names$;

-- These names have just joined. They get one cooldown and the same relatives, and lose the copies of undone rules.
CREATE OR REPLACE FUNCTION {schema}.join_kinds(all_names text[], some_part boolean) RETURNS void
LANGUAGE plpgsql
AS $venturi_join_kinds$
DECLARE
  family CONSTANT text[] := ARRAY(SELECT DISTINCT unnest(s.relatives || s.kind) FROM kind_state s WHERE s.kind = ANY (all_names) ORDER BY 1);
BEGIN
  UPDATE kind_state s SET relatives = family WHERE s.kind = ANY (family) AND s.relatives IS DISTINCT FROM family;
  UPDATE kind_state s SET cools_until = c.until
  FROM (SELECT max(k.cools_until) FROM kind_state k WHERE k.kind = ANY (all_names)) c (until)
  WHERE s.kind = ANY (all_names) AND c.until > coalesce(s.cools_until, now());
  IF some_part THEN
    UPDATE kind_state s SET next_lane = '' WHERE s.kind = ANY (all_names);
  ELSE
    PERFORM start_walk(all_names, false);
  END IF;
END
$venturi_join_kinds$;

-- Derives the names of kinds from their declarations.
CREATE OR REPLACE FUNCTION {schema}.derive_names(kinds text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_derive_names$
DECLARE
  stored record;
BEGIN
  FOR stored IN
    SELECT s.names, bool_or(s.is_parting) AS is_parting, bool_or(NOT s.names <@ wanted) AS has_to_part
    FROM unnest(kinds) k (kind), wanted_names(k.kind) wanted,
      LATERAL (SELECT * FROM kind_state s WHERE s.kind = ANY (wanted) AND s.names IS NOT NULL OFFSET 0) s
    GROUP BY 1 ORDER BY 1
  LOOP
    IF stored.has_to_part AND NOT stored.is_parting THEN
      PERFORM start_walk(stored.names, true);
    ELSIF stored.is_parting AND NOT stored.has_to_part THEN
      UPDATE kind_state s SET is_parting = false, next_names = NULL WHERE s.kind = ANY (stored.names);
    END IF;
  END LOOP;
  PERFORM store_kind_names(wanted_names(k.kind)) FROM unnest(kinds) k (kind);
  UPDATE kind_state s SET declared_by = d.name
  FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind),
    LATERAL (SELECT min(d.names[1]) FROM declaration d WHERE d.kind = n.kind AND d.names[1] <> d.kind) d (name)
  WHERE s.kind = ANY (ARRAY[n.kind]) AND coalesce(s.declared_by, '') <> d.name;
END
$venturi_derive_names$;

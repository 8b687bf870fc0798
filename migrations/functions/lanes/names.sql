-- Which names belong to one kind. apply_declarations joins names under its lock, and marks those that moves.sql has to part.

-- Whether a worker declares this name. It reads one declaration, where declared_names reads all.
CREATE OR REPLACE FUNCTION {schema}.is_declared(kind text) RETURNS boolean
LANGUAGE plpgsql
AS $venturi_is_declared$
#variable_conflict use_variable
BEGIN
  RETURN EXISTS (
    SELECT
    FROM declaration d
    WHERE d.kind = kind
      AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker {hint.keep_subquery}));
END
$venturi_is_declared$;

-- All names that declarations connect with this one, the current name first. NULL: no worker
-- declares it. The result is the same for each of these names. It costs a row for each name and
-- worker, so a caller that has several names of one kind asks for one of them only.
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
        SELECT d.names, array_agg(d.worker) AS workers
        FROM declaration d
        WHERE d.kind = r.name
        GROUP BY d.names) d
      CROSS JOIN unnest(d.names) WITH ORDINALITY n (name, nth)
      -- Workers with the same code declare the same names, and it is enough that one of them runs.
      WHERE EXISTS (
        SELECT
        FROM unnest(d.workers) declarer (name)
        WHERE EXISTS (SELECT FROM worker w WHERE w.name = declarer.name {hint.keep_subquery})
        {hint.keep_subquery}))
    SELECT array_agg(n.name ORDER BY n.nth, n.name)
    FROM (SELECT r.name, max(r.nth) AS nth FROM reached r WHERE r.nth > 0 GROUP BY r.name) n);
END
$venturi_declared_names$;

-- The current names of the kinds that have any of these names, as workers declare them.
CREATE OR REPLACE FUNCTION {schema}.current_names_of(any_names text[]) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_current_names_of$
DECLARE
  one_name    text;
  declared    text[];
  seen        text[] := '{}';
  found_names text[] := '{}';
BEGIN
  FOREACH one_name IN ARRAY any_names LOOP
    CONTINUE WHEN one_name = ANY (seen);
    declared := declared_names(one_name);
    CONTINUE WHEN declared IS NULL;
    seen := seen || declared;
    found_names := found_names || declared[1];
  END LOOP;
  RETURN ARRAY(SELECT unnest(found_names) ORDER BY 1);
END
$venturi_current_names_of$;

-- The names that should belong together. While no worker has the current name, as in a restart or a rollback, its jobs and starts still count.
-- The workers that run meanwhile can withdraw only the names that they have declared.
CREATE OR REPLACE FUNCTION {schema}.wanted_names(kind text) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_wanted_names$
#variable_conflict use_variable
DECLARE
  declared CONSTANT text[] := declared_names(kind);
  stored   CONSTANT text[] := (SELECT s.names FROM kind_state s WHERE s.kind = kind);
  gone     text[];
BEGIN
  IF (stored @> declared AND NOT is_declared(stored[1])) IS NOT TRUE THEN
    RETURN declared;
  END IF;
  gone := ARRAY(
    SELECT unnest(s.kind || declared_names(s.kind)) FROM kind_state s
    WHERE s.kind = ANY (stored[2:]) AND s.declared_by = ANY (stored) AND s.kind <> ALL (declared_names(s.declared_by)));
  RETURN CASE WHEN declared && gone THEN declared ELSE ARRAY(SELECT n.name FROM unnest(stored) n (name) WHERE n.name <> ALL (gone)) END;
END
$venturi_wanted_names$;

-- Those of the current names that a declared name has not joined yet. The arrays form pairs.
CREATE OR REPLACE FUNCTION {schema}.unjoined_kinds(declared text[], current_names text[]) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_unjoined_kinds$
BEGIN
  RETURN ARRAY(SELECT DISTINCT n.kind FROM unnest(declared, current_names) n (name, kind) WHERE n.name <> n.kind AND n.name <> ALL (names_of(n.kind)));
END
$venturi_unjoined_kinds$;

-- Those of the joined names that stay with the kind: the newest name that has workers, and the names that belong with it.
-- The others are withdrawn. While none of the names has a worker, all stay.
CREATE OR REPLACE FUNCTION {schema}.kept_names(joined text[]) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_kept_names$
DECLARE
  -- Only the first name is certainly newer than the others. Among these, a name is older than the one that has declared it.
  newest CONSTANT text := (
    SELECT n.name
    FROM unnest(joined) WITH ORDINALITY n (name, nth)
    WHERE is_declared(n.name)
    ORDER BY
      n.nth > 1 AND is_declared((SELECT s.declared_by FROM kind_state s WHERE s.kind = n.name)),
      n.nth
    LIMIT 1);
  declared CONSTANT text[] := declared_names(newest);
  wanted CONSTANT text[] := coalesce(wanted_names(newest), joined);
BEGIN
  RETURN ARRAY(
    SELECT n.name
    FROM unnest(joined) n (name)
    WHERE n.name = ANY (wanted)
      -- A name that is not declared together with the newest one may be declared by another kind.
      AND (n.name = ANY (declared) OR (newest = ANY (wanted_names(n.name))) IS NOT FALSE));
END
$venturi_kept_names$;

-- Stores that these are all names of one kind, and gives them one cooldown. It does nothing while one of them has to part
-- from other names, because the rules of two kinds would mix.
CREATE OR REPLACE FUNCTION {schema}.join_names(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_join_names$
BEGIN
  IF names_of(all_names[1]) = all_names OR EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (all_names) AND s.is_parting) THEN
    RETURN;
  END IF;
  PERFORM lock_names(all_names);
  INSERT INTO kind_state (kind, names) SELECT unnest(all_names), all_names ON CONFLICT (kind) DO UPDATE SET names = all_names;
  UPDATE kind_state s SET cools_until = c.until
  FROM (SELECT max(k.cools_until) FROM kind_state k WHERE k.kind = ANY (all_names)) c (until)
  WHERE s.kind = ANY (all_names) AND c.until > coalesce(s.cools_until, now());
END
$venturi_join_names$;

-- Derives from their declarations which names of these kinds have to part, and joins those that belong together.
CREATE OR REPLACE FUNCTION {schema}.derive_names(kinds text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_derive_names$
DECLARE
  joined text[];
  parts  boolean;
BEGIN
  FOR joined IN SELECT DISTINCT names_of(n.kind) FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind) ORDER BY 1 LOOP
    CONTINUE WHEN cardinality(joined) = 1;
    parts := kept_names(joined) <> joined;
    CONTINUE WHEN NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (joined) AND s.is_parting <> parts);
    PERFORM lock_names(joined);
    UPDATE kind_state s SET is_parting = parts WHERE s.kind = ANY (joined);
  END LOOP;
  PERFORM join_names(w.names) FROM unnest(kinds) k (kind), wanted_names(k.kind) w (names) WHERE cardinality(w.names) > 1;
  UPDATE kind_state s SET declared_by = d.name
  FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind),
    LATERAL (SELECT min(d.names[1]) FROM declaration d WHERE d.kind = n.kind AND d.names[1] <> d.kind) d (name)
  WHERE s.kind = ANY (ARRAY[n.kind]) AND coalesce(s.declared_by, '') <> d.name;
END
$venturi_derive_names$;

-- Which names belong to one kind, after the kind was renamed.
--
-- Example: `mail` has `in_all = 10`, and a deployment renames it to `send_email`. Jobs of both
-- names now exist. If each name counted only its own jobs, 20 could run at once. So the new workers
-- declare the names {"send_email", "mail"}, and these become one kind for limits, cooldowns,
-- pauses and order.
--
--   declared   a listed worker has the name in its code, as its rows in `declaration` say
--   current    the newest name of a kind. It comes first in each array of names
--   joined     names that have the same array in `kind_state.names`. Claims go only by that array
--   withdrawn  a joined name that no longer belongs to the kind, as when its code drops `mail`
--   parting    joined names of which some are withdrawn. They stay joined until moves.sql is done
--   rules      the limits that operators have set, cooldowns, and the recent starts under a rate
--
-- When a worker comes or goes, apply_declarations calls derive_names under its lock. That joins
-- names, and marks those that have to part.
--
-- README.md explains the terms and the names that all files of this folder use.

-- All joined names of a kind, the current one first. They share its limits and its order.
CREATE OR REPLACE FUNCTION {schema}.names_of(kind text) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_names_of$
#variable_conflict use_variable
BEGIN
  RETURN coalesce(
    (SELECT state.names FROM kind_state state WHERE state.kind = kind),
    ARRAY[kind]);
END
$venturi_names_of$;

-- True if a worker declares this name. It reads one declaration, whereas declared_names reads all.
CREATE OR REPLACE FUNCTION {schema}.is_declared(kind text) RETURNS boolean
LANGUAGE plpgsql
AS $venturi_is_declared$
#variable_conflict use_variable
BEGIN
  RETURN EXISTS (
    SELECT
    FROM declaration declared
    WHERE declared.kind = kind
      AND EXISTS (
        SELECT FROM worker listed WHERE listed.name = declared.worker {hint.keep_subquery}));
END
$venturi_is_declared$;

-- All names that declarations connect with this one, directly or through other names, with the
-- current name first. If some workers declare {"c", "b"} and others {"b", "a"}, it returns all
-- three for each of them. NULL: no worker declares the name.
-- It costs a row for each name and worker, so a caller that has several names of one kind asks for
-- one of them only.
CREATE OR REPLACE FUNCTION {schema}.declared_names(kind text) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_declared_names$
#variable_conflict use_variable
BEGIN
  RETURN (
    -- `nth` is the position of a name in a declaration. It is 0 in the row that starts the search.
    WITH RECURSIVE reached (name, nth) AS (
      SELECT kind COLLATE "C", 0::bigint
      UNION
      SELECT other.name, other.nth
      FROM reached known
      CROSS JOIN LATERAL (
        SELECT declared.names, array_agg(declared.worker) AS workers
        FROM declaration declared
        WHERE declared.kind = known.name
        GROUP BY declared.names) declared
      CROSS JOIN unnest(declared.names) WITH ORDINALITY other (name, nth)
      -- Workers with the same code declare the same names, and it is enough that one of them runs.
      WHERE EXISTS (
        SELECT
        FROM unnest(declared.workers) declarer (name)
        WHERE EXISTS (
          SELECT FROM worker listed WHERE listed.name = declarer.name {hint.keep_subquery})
        {hint.keep_subquery}))
    -- The highest position counts, so a name that any worker has as a former one comes later.
    SELECT array_agg(ranked.name ORDER BY ranked.nth, ranked.name)
    FROM (
      SELECT known.name, max(known.nth) AS nth
      FROM reached known
      WHERE known.nth > 0
      GROUP BY known.name) ranked);
END
$venturi_declared_names$;

-- The current names of the kinds that have any of these names, as workers declare them. They are
-- sorted. A name that no worker declares adds nothing.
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
    -- declared_names is costly, and returns the same for each name of a kind.
    CONTINUE WHEN one_name = ANY (seen);
    declared := declared_names(one_name);
    CONTINUE WHEN declared IS NULL;
    seen := seen || declared;
    found_names := found_names || declared[1];
  END LOOP;

  RETURN ARRAY(SELECT unnest(found_names) ORDER BY 1);
END
$venturi_current_names_of$;

-- The names that should be joined with this one. Usually these are its declared names.
--
-- The exception is a current name without workers, as in a restart or a rollback. It stays, because
-- its jobs and starts still count. The workers that run meanwhile can withdraw only names that they
-- have declared. Example: "a" was renamed to "b", and then to "c", which is rolled back. The names
-- stay {"c", "b", "a"}. If the workers of "b" then drop "a", they become {"c", "b"}.
CREATE OR REPLACE FUNCTION {schema}.wanted_names(kind text) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_wanted_names$
#variable_conflict use_variable
DECLARE
  declared CONSTANT text[] := declared_names(kind);
  stored   CONSTANT text[] := (SELECT state.names FROM kind_state state WHERE state.kind = kind);
  gone     text[];
BEGIN
  -- The exception needs a current name without workers, and no new name in the declarations.
  IF (stored @> declared AND NOT is_declared(stored[1])) IS NOT TRUE THEN
    RETURN declared;
  END IF;

  -- A former name is gone if the name that had declared it has workers, and those no longer do.
  -- The names that are declared together with it go, too.
  gone := ARRAY(
    SELECT unnest(former.kind || declared_names(former.kind))
    FROM kind_state former
    WHERE former.kind = ANY (stored[2:])
      AND former.declared_by = ANY (stored)
      AND former.kind <> ALL (declared_names(former.declared_by)));

  RETURN CASE
    -- This name is itself among those that leave.
    WHEN declared && gone THEN declared
    ELSE ARRAY(SELECT own.name FROM unnest(stored) own (name) WHERE own.name <> ALL (gone))
  END;
END
$venturi_wanted_names$;

-- The kinds of a worker that are not joined with all their former names yet. The worker starts no
-- job of these kinds. The arrays form pairs: each declared name, and the current name of its kind.
CREATE OR REPLACE FUNCTION {schema}.unjoined_kinds(declared text[], current_names text[])
RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_unjoined_kinds$
BEGIN
  RETURN ARRAY(
    SELECT DISTINCT pair.kind
    FROM unnest(declared, current_names) pair (name, kind)
    WHERE pair.name <> pair.kind AND pair.name <> ALL (names_of(pair.kind)));
END
$venturi_unjoined_kinds$;

-- Those of the joined names that stay with the kind: the newest name that has workers, and the
-- names that belong with it. The others are withdrawn. While no name has a worker, all stay.
CREATE OR REPLACE FUNCTION {schema}.kept_names(joined text[]) RETURNS text[]
LANGUAGE plpgsql
AS $venturi_kept_names$
DECLARE
  -- The order of the array only says that the first name is the newest. Among the other names, one
  -- is older than the name that has declared it. So it comes last if that name has workers.
  newest CONSTANT text := (
    SELECT own.name
    FROM unnest(joined) WITH ORDINALITY own (name, nth)
    WHERE is_declared(own.name)
    ORDER BY
      own.nth > 1
        AND is_declared(
          (SELECT state.declared_by FROM kind_state state WHERE state.kind = own.name)),
      own.nth
    LIMIT 1);
  declared CONSTANT text[] := declared_names(newest);
  wanted   CONSTANT text[] := coalesce(wanted_names(newest), joined);
BEGIN
  RETURN ARRAY(
    SELECT own.name
    FROM unnest(joined) own (name)
    WHERE own.name = ANY (wanted)
      -- A name that is not declared together with the newest one may be declared by another kind.
      -- It stays only if it wants the newest name, too, or has no workers (NULL).
      AND (own.name = ANY (declared) OR (newest = ANY (wanted_names(own.name))) IS NOT FALSE));
END
$venturi_kept_names$;

-- Stores that these are all names of one kind. No rule moves, because each applies to all joined
-- names. It does nothing while one of the names is parting, or the rules of two kinds would mix.
CREATE OR REPLACE FUNCTION {schema}.join_names(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_join_names$
BEGIN
  IF names_of(all_names[1]) = all_names
    OR EXISTS (SELECT FROM kind_state state WHERE state.kind = ANY (all_names) AND state.is_parting)
  THEN
    RETURN;
  END IF;

  PERFORM lock_names(all_names);
  INSERT INTO kind_state (kind, names)
  SELECT unnest(all_names), all_names
  ON CONFLICT (kind) DO UPDATE SET names = all_names;

  -- Claims read the cooldown of a whole kind under each name, so each name gets the latest end.
  UPDATE kind_state state
  SET cools_until = latest.until
  FROM (
    SELECT max(other.cools_until)
    FROM kind_state other
    WHERE other.kind = ANY (all_names)) latest (until)
  WHERE state.kind = ANY (all_names) AND latest.until > coalesce(state.cools_until, now());

  -- Likewise a pause, which a deployment must not end.
  UPDATE kind_state state
  SET paused_at = earliest.at
  FROM (
    SELECT min(other.paused_at)
    FROM kind_state other
    WHERE other.kind = ANY (all_names)) earliest (at)
  WHERE state.kind = ANY (all_names) AND state.paused_at IS NULL AND earliest.at IS NOT NULL;
END
$venturi_join_names$;

-- Brings the stored names of these kinds up to date with their declarations.
--   kinds  their current names
CREATE OR REPLACE FUNCTION {schema}.derive_names(kinds text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_derive_names$
DECLARE
  joined text[];
  parts  boolean;
BEGIN
  -- Mark the joined names of which some are withdrawn. Remove the mark if none is any longer.
  FOR joined IN
    SELECT DISTINCT names_of(declared.kind)
    FROM unnest(kinds) given (kind), unnest(declared_names(given.kind)) declared (kind)
    ORDER BY 1
  LOOP
    CONTINUE WHEN cardinality(joined) = 1;
    parts := kept_names(joined) <> joined;
    CONTINUE WHEN NOT EXISTS (
      SELECT FROM kind_state state WHERE state.kind = ANY (joined) AND state.is_parting <> parts);
    PERFORM lock_names(joined);
    UPDATE kind_state state SET is_parting = parts WHERE state.kind = ANY (joined);
  END LOOP;

  -- Join the names that belong together.
  PERFORM join_names(wanted.names)
  FROM unnest(kinds) given (kind), wanted_names(given.kind) wanted (names)
  WHERE cardinality(wanted.names) > 1;

  -- Remember which name declares each former name. wanted_names and kept_names need that when the
  -- declaration has gone.
  UPDATE kind_state state
  SET declared_by = declarer.name
  FROM unnest(kinds) given (kind),
    unnest(declared_names(given.kind)) declared (kind),
    LATERAL (
      SELECT min(own.names[1])
      FROM declaration own
      WHERE own.kind = declared.kind AND own.names[1] <> own.kind) declarer (name)
  WHERE state.kind = ANY (ARRAY[declared.kind])  -- unlike `=`, this can only be a lookup by key
    AND coalesce(state.declared_by, '') <> declarer.name;
END
$venturi_derive_names$;

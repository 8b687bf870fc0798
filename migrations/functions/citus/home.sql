-- The functions for connections to the schema's node, which is the server that has its tables.
-- src/driver/schema_node.rs looks for it. There, statements use those tables without Citus.
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  -- The shard of `live`. All shards of the schema move together, so it stands for them.
  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %s.home_shard() RETURNS bigint LANGUAGE sql STABLE AS %L',
    E'{schema_in_text}',
    (SELECT format('SELECT %s::bigint', shard.shardid)
     FROM pg_catalog.pg_dist_shard shard
     WHERE shard.logicalrelid = E'{schema_in_text}.live'::regclass));

  -- True if this server has the tables of the schema.
  CREATE OR REPLACE FUNCTION {schema}.is_home() RETURNS boolean
  LANGUAGE plpgsql VOLATILE
  SET search_path = pg_catalog, {schema}, pg_temp
  SET jit = off
  AS $node$
  BEGIN
    PERFORM FROM pg_dist_placement placement
    WHERE placement.shardid = home_shard()
      AND placement.groupid = (SELECT own.groupid FROM pg_dist_local_group own);
    RETURN FOUND;
  END
  $node$;

  -- The guard of each statement on the schema's node. It fails unless the schema is here, and keeps
  -- it here until the commit, because a move needs this lock exclusively. Without it, the tables
  -- that a move leaves behind would take writes until Citus drops them.
  --
  -- Only the owner of the tables may take the lock. The first check is for a schema that is about to
  -- come back, because the statement's snapshot would lack its last rows. The second check needs
  -- READ COMMITTED, so no transaction of the application may rely on this function.
  CREATE OR REPLACE FUNCTION {schema}.stay_home() RETURNS int
  LANGUAGE plpgsql VOLATILE SECURITY DEFINER
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  DECLARE
    share_mode CONSTANT int := 5;
    ignored    text;
  BEGIN
    IF is_home() THEN
      ignored := lock_shard_metadata(share_mode, ARRAY[home_shard()]);
      -- In this order, because a promotion removes the clone and moves the schema with one commit.
      ignored := refuse_beside_clone();
      IF is_home() THEN
        RETURN 0;
      END IF;
    END IF;
    RAISE EXCEPTION 'venturi: the schema has moved to another node' USING ERRCODE = 'VT002';
  END
  $node$;

  -- Says whether statements may use the tables on this server. NULL: they may on none, because the
  -- guard is not available, or the functions were made for other shards.
  CREATE OR REPLACE FUNCTION {schema}.may_work_here() RETURNS boolean
  LANGUAGE plpgsql VOLATILE
  SET search_path = pg_catalog, {schema}, pg_temp
  SET lock_timeout = '1ms'
  AS $node$
  BEGIN
    IF is_misplaced() THEN
      RETURN NULL;
    END IF;
    PERFORM stay_home();
    RETURN true;
  EXCEPTION
    WHEN SQLSTATE 'VT002' THEN RETURN false;
    -- A move has the lock, and may still fail.
    WHEN lock_not_available THEN RETURN is_home();
    WHEN undefined_function OR insufficient_privilege THEN RETURN NULL;
  END
  $node$;

  -- A statement with the names that its tables and functions have on the node.
  CREATE OR REPLACE FUNCTION {schema}.text_on_node(sql text) RETURNS text
  LANGUAGE plpgsql STABLE
  SET search_path = pg_catalog, pg_temp
  AS $node$
  DECLARE
    namespace CONSTANT regnamespace := to_regnamespace(E'{schema_in_text}');
    -- The schema's name as we write it, inside a literal, and as the server writes it.
    spellings CONSTANT text[] := ARRAY[
      E'{schema_in_text}', replace(E'{schema_in_text}', '''', ''''''), namespace::text];
    -- One expression finds all names, because compiling one takes longer than the rest.
    pattern   CONSTANT text := (
      SELECT format(E'((?:%s)[.])(\\w+)(\\W)',
        string_agg(regexp_replace(spelling, E'(\\W)', E'\\\\\\1', 'g'), '|'))
      FROM unnest(spellings) spelling);
    used      record;
  BEGIN
    -- The pattern needs a character behind the last name.
    sql := sql || E'\n';
    FOR used IN
      SELECT DISTINCT parts, rtrim(pg_get_viewdef(view.oid), ';') AS body
      FROM regexp_matches(sql, pattern, 'g') parts
      JOIN pg_class view ON view.oid = to_regclass(format('%s.%I', namespace, parts[2]))
      WHERE view.relkind = 'v'
    LOOP
      sql := replace(sql, array_to_string(used.parts, ''), '(' || used.body || ')' || used.parts[3]);
    END LOOP;
    FOR used IN
      SELECT DISTINCT parts, coalesce(
        (SELECT shard FROM unnest({schema}.installed_shards()) shard
         WHERE rtrim(shard, '0123456789') = parts[2] || '_'),
        (SELECT copy.proname::text FROM pg_proc copy
         WHERE copy.proname = (parts[2] || '_on_node')::name AND copy.pronamespace = namespace
           AND parts[3] = '('
         LIMIT 1),
        parts[2]) COLLATE "C" AS name
      FROM regexp_matches(sql, pattern, 'g') parts
    LOOP
      sql := replace(sql, array_to_string(used.parts, ''), used.parts[1] || used.name || used.parts[3]);
    END LOOP;
    RETURN sql;
  END
  $node$;

  -- Locks a table on the node, because Citus does not pass LOCK on to the shards that statements on
  -- the schema's node use. `wait` is the `lock_timeout`.
  CREATE OR REPLACE FUNCTION {schema}.lock_shard(shard text, mode text, wait text) RETURNS void
  LANGUAGE plpgsql VOLATILE
  SET search_path = pg_catalog, {schema}, pg_temp
  SET lock_timeout = 0
  AS $node$
  BEGIN
    IF mode NOT IN ('EXCLUSIVE', 'ACCESS EXCLUSIVE') THEN
      RAISE EXCEPTION 'venturi: % is no mode of a lock', mode USING ERRCODE = '22023';
    END IF;
    PERFORM set_config('lock_timeout', wait, true);
    EXECUTE format('LOCK %I IN %s MODE', shard, mode);
  END
  $node$;
END
$venturi_citus$;

-- The functions with which the coordinator of Citus passes work on to the node, if it has distributed the schema.
--
-- All clients talk to the coordinator, whose planner refuses most statements of venturi. So the coordinator only passes them on, and the
-- node runs them as any PostgreSQL server does. src/sql/citus.rs says how.
--
--   run_on_node           runs a statement and returns its rows
--   do_on_node            runs a statement that returns nothing
--   command_on_node       prepares it with the names that the tables have on the node, and returns the command that executes it
--   ..._from_coordinator  what the functions `enqueue`, `recheck_lanes`, `signal`, `push_or_start`, `demand` and `repair` do on the coordinator
DO LANGUAGE plpgsql $venturi_citus$
DECLARE
  script text;
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  CREATE OR REPLACE FUNCTION {schema}.command_on_node(sql text, types text, given text[]) RETURNS text LANGUAGE plpgsql
  SET search_path = pg_catalog, pg_temp
  AS $node$
  DECLARE
    -- A session keeps its statements, even if `migrate` has changed the names in them meanwhile.
    key     CONSTANT text := 'venturi ' || md5(sql || {schema}.installed_shards()::text);
    command CONSTANT text := format('EXECUTE %I', key) || coalesce(
      (SELECT '(' || string_agg(quote_nullable(g.value), ', ' ORDER BY g.nth) || ')' FROM unnest(given) WITH ORDINALITY g (value, nth)), '');
    home    CONSTANT regnamespace := to_regnamespace(E'{schema_in_text}');
    -- The schema's name as we write it, inside a literal, and as the server writes it, for a regular expression.
    own     CONSTANT text := (
      SELECT '(?:' || string_agg(regexp_replace(n.name, E'(\\W)', E'\\\\\\1', 'g'), '|') || ')[.]'
      FROM (VALUES (E'{schema_in_text}'), (replace(E'{schema_in_text}', E'\'', E'\'\'')), (home::text)) n (name));
    piece   record;
  BEGIN
    IF EXISTS (SELECT FROM pg_prepared_statements p WHERE p.name = key) THEN
      RETURN command;
    END IF;
    -- The check of workers and queues has to get through, because it reports this problem.
    IF strpos(sql, '.setup_problems(') = 0 THEN
      PERFORM {schema}.refuse_if_misplaced();
    END IF;
    FOR piece IN SELECT c.relname, rtrim(pg_get_viewdef(c.oid), ';') AS body FROM pg_class c
                 WHERE c.relnamespace = home AND c.relkind = 'v' LOOP
      sql := regexp_replace(sql, own || piece.relname || E'\\M', '(' || replace(piece.body, E'\\', E'\\\\') || ')', 'g');
    END LOOP;
    FOR piece IN SELECT * FROM {schema}.list_shards() s WHERE s.shard_name = ANY ({schema}.installed_shards()) LOOP
      sql := regexp_replace(sql, '(' || own || ')' || piece.table_name || E'\\M', E'\\1' || piece.shard_name, 'g');
    END LOOP;
    sql := regexp_replace(sql, E'nextval[(]E\'' || own || E'job_id\'::regclass[)]', replace(home::text, E'\\', E'\\\\') || '.take_id()', 'g');
    FOR piece IN SELECT DISTINCT p.proname FROM pg_proc p WHERE p.pronamespace = home AND p.proname LIKE E'%\\_on\\_node' LOOP
      sql := regexp_replace(sql, '(' || own || replace(piece.proname, '_on_node', '') || E')(?=\\()', E'\\1_on_node', 'g');
    END LOOP;
    EXECUTE format('PREPARE %I%s AS %s', key, types, sql);
    RETURN command;
  END
  $node$;

  CREATE OR REPLACE FUNCTION {schema}.run_on_node(sql text, types text, VARIADIC given text[]) RETURNS SETOF record LANGUAGE plpgsql
  AS $node$ BEGIN RETURN QUERY EXECUTE {schema}.command_on_node(sql, types, given); END $node$;
  CREATE OR REPLACE FUNCTION {schema}.do_on_node(sql text, types text, VARIADIC given text[]) RETURNS void LANGUAGE plpgsql
  AS $node$ BEGIN EXECUTE {schema}.command_on_node(sql, types, given); END $node$;
  -- The function `enqueue` calls it. Workers listen on the coordinator, so it notifies them here.
  CREATE OR REPLACE FUNCTION {schema}.enqueue_from_coordinator(
    kind text, payload json, priority int, delay double precision, dedup_key text, on_duplicate text, due_at timestamptz,
    notify boolean, start_within double precision, once_key text, once_for double precision, lane text,
    debounce_at_most double precision, until_ended boolean)
  RETURNS bigint LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  #variable_conflict use_variable
  DECLARE
    trace CONSTANT text := current_trace();
    job   bigint;
  BEGIN
    PERFORM refuse_if_misplaced();
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT e.id INTO job FROM (SELECT count(*) FROM a) a, enqueue_keyed_on_node(
      kind, payload, priority, delay, due_at, dedup_key, on_duplicate, '*', NULL, NULL, true, false, trace, start_within,
      once_key, once_for, NULL, lane, debounce_at_most, until_ended) e;
    IF coalesce(notify, true) THEN
      PERFORM pg_notify((current_schemas(false))[2], format('v1;%s;0', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END));
    END IF;
    RETURN job;
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.recheck_from_coordinator(of_kind text) RETURNS void LANGUAGE plpgsql
  AS $node$
  DECLARE
    ignored bigint;
  BEGIN
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT a.count INTO ignored FROM (SELECT count(*) FROM a) a, note_rules_on_node(of_kind, '');
  END
  $node$;
  DROP FUNCTION IF EXISTS {schema}.signal_from_coordinator(bigint, text[], text, text, json);
  CREATE OR REPLACE FUNCTION {schema}.signal_from_coordinator(
    job_id bigint, kinds text[], once_key text, name text, value json, is_pushed boolean, signal_id text,
    OUT answer text, OUT job bigint, OUT kind text) LANGUAGE plpgsql
  AS $node$
  BEGIN
    PERFORM refuse_if_misplaced();
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT s.answer, s.job, s.kind INTO answer, job, kind
    FROM (SELECT count(*) FROM a) a, store_signal_on_node(job_id, kinds, once_key, name, value, is_pushed, signal_id) s;
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.start_from_coordinator(
    kinds text[], once_key text, name text, value json, signal_id text, payload json, priority int, lane text,
    trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) LANGUAGE plpgsql
  AS $node$
  #variable_conflict use_variable
  BEGIN
    PERFORM refuse_if_misplaced();
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT s.answer, s.job, s.kind INTO answer, job, kind
    FROM (SELECT count(*) FROM a) a,
      store_or_start_on_node(kinds, once_key, name, value, signal_id, payload, priority, lane, trace, false) s;
    IF answer = 'started' AND notify THEN
      PERFORM wake_workers(kind);
    END IF;
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.demand_from_coordinator(kinds text[], up_to int, horizon timestamptz, OUT jobs int) LANGUAGE plpgsql
  AS $node$
  BEGIN
    WITH a AS (SELECT FROM live l WHERE l.id = -1)
    SELECT d.estimate INTO jobs FROM (SELECT count(*) FROM a) a, estimate_demand_on_node(kinds, up_to, horizon) d (estimate);
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.repair_from_coordinator() RETURNS TABLE (old_id bigint, new_id bigint) LANGUAGE plpgsql
  AS $node$
  DECLARE
    ignored bigint;
  BEGIN
    RETURN QUERY
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT r.old_id, r.new_id FROM (SELECT count(*) FROM a) a, renumber_jobs_on_node() r;
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT a.count INTO ignored FROM (SELECT count(*) FROM a) a, recheck_all_on_node();
    PERFORM wake_workers('*');
  END
  $node$;
  ALTER FUNCTION {schema}.renumber_jobs_on_node SET search_path = pg_catalog, {schema}, pg_temp;
  ALTER FUNCTION {schema}.recheck_all_on_node SET search_path = pg_catalog, {schema}, pg_temp;
  -- Citus writes a time in the session's style, and the node may read it in another one.
  ALTER FUNCTION {schema}.enqueue_from_coordinator SET DateStyle = ISO;
  ALTER FUNCTION {schema}.demand_from_coordinator SET DateStyle = ISO;
  -- As a session has them.
  FOREACH script IN ARRAY '{plan_cache_mode=force_generic_plan,enable_seqscan=off,enable_bitmapscan=off,enable_hashjoin=off,
      enable_mergejoin=off,enable_memoize=off,jit=off,lock_timeout=5000}'::text[] LOOP
    EXECUTE format('ALTER FUNCTION %s.run_on_node SET %s', E'{schema_in_text}', script);
    EXECUTE format('ALTER FUNCTION %s.do_on_node SET %s', E'{schema_in_text}', script);
  END LOOP;
END
$venturi_citus$;

-- This prepares the schema for Citus, and does nothing on other servers. `migrate` runs it after the other functions.
--
-- Citus puts a schema onto one of its nodes. Each table is an ordinary table there, with a number in its name: live_102008. All clients
-- talk to the coordinator, whose planner refuses most statements of venturi. So the coordinator only passes them on, and the node runs
-- them as any PostgreSQL server does. src/sql/citus.rs says how.
--
--   run_on_node     runs a statement and returns its rows
--   do_on_node      runs a statement that returns nothing
--   command_on_node prepares it with the names that the tables have on the node, and returns the command that executes it
--   enqueue_from_coordinator  what the function `enqueue` does on the coordinator
--   recheck_from_coordinator  the same for `recheck_lanes`
--   signal_from_coordinator   the same for `signal`
--   demand_from_coordinator   the same for `demand`
--   number_row      a trigger, because a node does not number the rows by itself
--   ..._on_node     the functions of the schema, for the tables on the node
DO LANGUAGE plpgsql $venturi_citus$
DECLARE
  home   CONSTANT regnamespace := to_regnamespace(E'{schema_in_text}');
  -- The others read no table.
  names  CONSTANT text := (
    SELECT string_agg(DISTINCT split_part(f, '(', 1), '|') FROM unnest(ARRAY[{functions}]) f
    WHERE split_part(f, '(', 1) <> ALL ('{add_histograms,announce_wake,current_trace,demand,enqueue,gap_of_starts,has_origin,is_loading_dump,is_restored,next_id,push_signal,push_signal_key,recheck_lanes,schedule_changed,send_signal,signal,signal_key,waits_in_note,with_origin}'));
  part   record;
  piece  record;
  script text;
BEGIN
  IF NOT EXISTS (SELECT FROM pg_catalog.pg_extension e WHERE e.extname = 'citus') THEN
    RETURN;
  ELSIF NOT EXISTS (SELECT FROM pg_catalog.pg_dist_partition p WHERE p.logicalrelid = E'{schema_in_text}.live'::regclass) THEN
    RETURN;
  END IF;
  -- A function has made this table, so Citus has left it on the coordinator.
  IF NOT EXISTS (SELECT FROM pg_catalog.pg_dist_partition p WHERE p.logicalrelid = E'{schema_in_text}.migration'::regclass) THEN
    PERFORM pg_catalog.create_distributed_table(E'{schema_in_text}.migration', NULL, colocate_with => E'{schema_in_text}.live');
    PERFORM pg_catalog.truncate_local_data_after_distributing_table(E'{schema_in_text}.migration');
  END IF;

  CREATE OR REPLACE FUNCTION {schema}.number_row() RETURNS trigger LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  BEGIN
    NEW.id := nextval(TG_ARGV[0]);
    RETURN NEW;
  END
  $node$;
  CREATE OR REPLACE TRIGGER number_row BEFORE INSERT ON {schema}.live
    FOR EACH ROW WHEN (NEW.id IS NULL) EXECUTE FUNCTION {schema}.number_row('live_id_seq');
  CREATE OR REPLACE TRIGGER number_row BEFORE INSERT ON {schema}.journal
    FOR EACH ROW WHEN (NEW.id IS NULL) EXECUTE FUNCTION {schema}.number_row('journal_id_seq');

  FOR part IN SELECT pg_catalog.pg_get_functiondef(p.oid) AS script FROM pg_catalog.pg_proc p
              WHERE p.pronamespace = home AND p.proname = ANY (string_to_array(names, '|')) ORDER BY p.proname = 'waits_for', p.proname LOOP
    script := regexp_replace(part.script, format(E'\\m(%s)(?=[.(])', names), E'\\1_on_node', 'g');
    FOR piece IN SELECT c.relname, s.shardid FROM pg_catalog.pg_dist_shard s JOIN pg_catalog.pg_class c ON c.oid = s.logicalrelid
                 WHERE c.relnamespace = home LOOP
      script := regexp_replace(script, format(E'\\m((?:FROM|JOIN|INTO|UPDATE)\\s+%s|%s_(?:pkey|begun))\\M', piece.relname, piece.relname),
                               E'\\1_' || piece.shardid, 'g');
    END LOOP;
    EXECUTE script;
  END LOOP;
  FOR script IN SELECT pg_catalog.pg_get_triggerdef(t.oid) FROM pg_catalog.pg_trigger t JOIN pg_catalog.pg_proc p ON p.oid = t.tgfoid
                WHERE p.pronamespace = home AND p.proname = ANY (string_to_array(names, '|')) LOOP
    EXECUTE regexp_replace(script, '^CREATE (.*)[(][)]$', E'CREATE OR REPLACE \\1_on_node()');
  END LOOP;

  EXECUTE E'CREATE OR REPLACE VIEW {schema_in_text}.jobs AS '
    || regexp_replace(pg_catalog.pg_get_viewdef(E'{schema_in_text}.jobs'::regclass), E'\\m(waits_for|done_with_children|total_with_children)\\(',
                      E'\\1_on_node(', 'g');

  CREATE OR REPLACE FUNCTION {schema}.command_on_node(sql text, types text, given text[]) RETURNS text LANGUAGE plpgsql
  SET search_path = pg_catalog, pg_temp
  AS $node$
  DECLARE
    key     CONSTANT text := 'venturi ' || md5(sql);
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
    FOR piece IN SELECT c.relname, rtrim(pg_get_viewdef(c.oid), ';') AS body FROM pg_class c
                 WHERE c.relnamespace = home AND c.relkind = 'v' LOOP
      sql := regexp_replace(sql, own || piece.relname || E'\\M', '(' || replace(piece.body, E'\\', E'\\\\') || ')', 'g');
    END LOOP;
    FOR piece IN SELECT c.relname, s.shardid FROM pg_dist_shard s JOIN pg_class c ON c.oid = s.logicalrelid
                 WHERE c.relnamespace = home LOOP
      sql := regexp_replace(sql, '(' || own || piece.relname || E')\\M', E'\\1_' || piece.shardid, 'g');
    END LOOP;
    -- Each node has a sequence of its own, whose numbers no other one gives.
    sql := regexp_replace(sql, '(' || own || E')job_id\\M', E'\\1live_id_seq', 'g');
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
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT s.answer, s.job, s.kind INTO answer, job, kind
    FROM (SELECT count(*) FROM a) a, store_signal_on_node(job_id, kinds, once_key, name, value, is_pushed, signal_id) s;
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.demand_from_coordinator(kinds text[], up_to int, horizon timestamptz, OUT jobs int) LANGUAGE plpgsql
  AS $node$
  BEGIN
    WITH a AS (SELECT FROM live l WHERE l.id = -1)
    SELECT d.estimate INTO jobs FROM (SELECT count(*) FROM a) a, estimate_demand_on_node(kinds, up_to, horizon) d (estimate);
  END
  $node$;
  -- As a session has them.
  FOREACH script IN ARRAY '{plan_cache_mode=force_generic_plan,enable_seqscan=off,enable_bitmapscan=off,enable_hashjoin=off,
      enable_mergejoin=off,enable_memoize=off,jit=off,lock_timeout=5000}'::text[] LOOP
    EXECUTE format('ALTER FUNCTION %s.run_on_node SET %s', E'{schema_in_text}', script);
    EXECUTE format('ALTER FUNCTION %s.do_on_node SET %s', E'{schema_in_text}', script);
  END LOOP;
END
$venturi_citus$;

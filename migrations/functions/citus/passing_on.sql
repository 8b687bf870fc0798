-- The functions with which a server of Citus passes work on to the node that has the schema.
--
-- The planner of Citus refuses most statements of venturi. So it only passes them on, and the node
-- runs them as any PostgreSQL server does. src/sql/citus.rs says how.
--
--   run_on_node           runs a statement and returns its rows
--   do_on_node            runs a statement that returns nothing
--   command_on_node       prepares it with the node's names, and returns the command that executes it
--   ..._from_coordinator  what some functions do on the server that the client has reached
DO LANGUAGE plpgsql $venturi_citus$
DECLARE
  script text;
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  -- As `refuse_if_misplaced`, which takes too long for each call. So a session asks once for each table.
  CREATE OR REPLACE FUNCTION {schema}.check_shards() RETURNS void LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  DECLARE
    setting CONSTANT text := 'venturi.shards_fit_' || 'live'::regclass::oid;
  BEGIN
    IF current_setting(setting, true) IS DISTINCT FROM 'on' THEN
      PERFORM refuse_if_misplaced(), set_config(setting, 'on', false);
    END IF;
  END
  $node$;

  CREATE OR REPLACE FUNCTION {schema}.command_on_node(sql text, types text, given text[]) RETURNS text LANGUAGE plpgsql
  SET search_path = pg_catalog, pg_temp
  AS $node$
  DECLARE
    -- A session keeps its statements, even if `migrate` has changed the names in them meanwhile.
    digest  CONSTANT bytea := sha256(convert_to(sql || {schema}.installed_shards()::text, 'UTF8'));
    key     CONSTANT text := 'venturi ' || left(encode(digest, 'hex'), 32);
    command CONSTANT text := format('EXECUTE %I', key) || coalesce(
      (SELECT '(' || string_agg(quote_nullable(g.value), ', ' ORDER BY g.nth) || ')' FROM unnest(given) WITH ORDINALITY g (value, nth)), '');
  BEGIN
    PERFORM {schema}.refuse_beside_clone();
    IF EXISTS (SELECT FROM pg_prepared_statements p WHERE p.name = key) THEN
      RETURN command;
    END IF;
    -- The check of workers and queues has to get through, because it reports this problem.
    IF strpos(sql, '.setup_problems(') = 0 THEN
      PERFORM {schema}.check_shards();
    END IF;
    EXECUTE format('PREPARE %I%s AS %s', key, types, {schema}.text_on_node(sql));
    RETURN command;
  END
  $node$;

  CREATE OR REPLACE FUNCTION {schema}.run_on_node(sql text, types text, VARIADIC given text[]) RETURNS SETOF record LANGUAGE plpgsql
  AS $node$ BEGIN RETURN QUERY EXECUTE {schema}.command_on_node(sql, types, given); END $node$;
  CREATE OR REPLACE FUNCTION {schema}.do_on_node(sql text, types text, VARIADIC given text[]) RETURNS void LANGUAGE plpgsql
  AS $node$ BEGIN EXECUTE {schema}.command_on_node(sql, types, given); END $node$;
  -- The function `enqueue` calls it. The node notifies its workers, and this server its own.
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
    PERFORM check_shards();
    notify := coalesce(notify, true);
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT e.id INTO job FROM (SELECT count(*) FROM a) a, enqueue_keyed_on_node(
      kind, payload, priority, delay, due_at, dedup_key, on_duplicate, '*', NULL, NULL, true, notify, trace, start_within,
      once_key, once_for, NULL, lane, debounce_at_most, until_ended) e;
    IF notify AND NOT is_home() THEN
      PERFORM wake_workers(kind);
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
    SELECT a.count INTO ignored FROM (SELECT count(*) FROM a) a, note_rules_on_node(of_kind, ''), wake_workers_on_node('*');
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.signal_from_coordinator(
    job_id bigint, kinds text[], once_key text, name text, value json, is_pushed boolean, signal_id text,
    notify boolean, OUT answer text, OUT job bigint, OUT kind text) LANGUAGE plpgsql
  AS $node$
  DECLARE
    ignored text;
  BEGIN
    PERFORM check_shards();
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT s.answer, s.job, s.kind,
      CASE WHEN s.answer = 'sent' AND s.kind IS NOT NULL AND notify THEN announce_wake_on_node(s.kind, s.job) END
    INTO answer, job, kind, ignored
    FROM (SELECT count(*) FROM a) a, store_signal_on_node(job_id, kinds, once_key, name, value, is_pushed, signal_id) s;
  END
  $node$;
  CREATE OR REPLACE FUNCTION {schema}.start_from_coordinator(
    kinds text[], once_key text, name text, value json, signal_id text, payload json, priority int, lane text,
    trace text, notify boolean, OUT answer text, OUT job bigint, OUT kind text) LANGUAGE plpgsql
  AS $node$
  #variable_conflict use_variable
  DECLARE
    ignored text;
  BEGIN
    PERFORM check_shards();
    WITH a AS (UPDATE live l SET carry = l.carry WHERE l.id = -1 RETURNING 1)
    SELECT s.answer, s.job, s.kind,
      CASE WHEN s.answer = 'sent' AND s.kind IS NOT NULL AND notify THEN announce_wake_on_node(s.kind, s.job) END
    INTO answer, job, kind, ignored
    FROM (SELECT count(*) FROM a) a,
      store_or_start_on_node(kinds, once_key, name, value, signal_id, payload, priority, lane, trace, notify) s;
    IF answer = 'started' AND notify AND NOT is_home() THEN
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
    SELECT a.count INTO ignored FROM (SELECT count(*) FROM a) a, recheck_all_on_node(), wake_workers_on_node('*');
    PERFORM wake_workers('*');
  END
  $node$;
  -- Completes a LOCK of this table, as `lock_shard` says.
  CREATE OR REPLACE FUNCTION {schema}.lock_from_coordinator(name text, mode text) RETURNS void LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  DECLARE
    shard   CONSTANT text := (SELECT own.shard_name FROM list_shards() own WHERE own.table_name = name);
    wait    CONSTANT text := current_setting('lock_timeout');
    ignored bigint;
  BEGIN
    IF shard IS NOT NULL THEN
      WITH anchor AS (UPDATE id_range range SET drawn = range.drawn WHERE range.first = -1 RETURNING 1)
      SELECT anchor.count INTO ignored FROM (SELECT count(*) FROM anchor) anchor, lock_shard(shard, mode, wait);
    END IF;
  END
  $node$;
  -- src/worker/queries/peers.sql, with the locks of this server.
  CREATE OR REPLACE FUNCTION {schema}.peers_from_coordinator(own_name text)
  RETURNS TABLE (name text, kinds text[], takes_turns boolean) LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  BEGIN
    FOR name, kinds IN
      SELECT peer.name, peer.kinds
      FROM worker peer
      WHERE peer.name <> own_name AND peer.expires_at > now()
      ORDER BY peer.name
    LOOP
      takes_turns := NOT pg_try_advisory_xact_lock(hashtextextended('venturi turns ' || name, 0));
      RETURN NEXT;
    END LOOP;
  END
  $node$;
  -- Citus writes a time in the session's style, and the node may read it in another one.
  ALTER FUNCTION {schema}.enqueue_from_coordinator SET DateStyle = ISO;
  ALTER FUNCTION {schema}.demand_from_coordinator SET DateStyle = ISO;
  -- As a session has them.
  FOREACH script IN ARRAY '{plan_cache_mode=force_generic_plan,enable_seqscan=off,enable_bitmapscan=off,enable_hashjoin=off,
      enable_mergejoin=off,enable_memoize=off,jit=off,lock_timeout=5000,
      extra_float_digits=1,array_nulls=on,standard_conforming_strings=on,TimeZone=UTC}'::text[] LOOP
    EXECUTE format('ALTER FUNCTION %s.run_on_node SET %s', E'{schema_in_text}', script);
    EXECUTE format('ALTER FUNCTION %s.do_on_node SET %s', E'{schema_in_text}', script);
  END LOOP;
END
$venturi_citus$;

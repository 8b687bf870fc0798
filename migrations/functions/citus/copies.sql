-- Makes a copy of the functions for the node, if Citus has distributed the schema. Their names end in `_on_node`.
--
-- Citus puts a schema onto one of its nodes. Each table is an ordinary table there, with a number in its name: live_102008. The copies
-- use these names, and take their IDs from `take_id`. The triggers and the view `jobs` call the copies. They notify
-- as outbox.sql says.
--
--   installed_shards  the names that the copies use
--   number_row        a trigger, because a node does not number the rows by itself
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;
  -- A function has made this table, so Citus has left it on the coordinator.
  IF NOT EXISTS (SELECT FROM pg_catalog.pg_dist_partition p WHERE p.logicalrelid = E'{schema_in_text}.migration'::regclass) THEN
    PERFORM pg_catalog.create_distributed_table(E'{schema_in_text}.migration', NULL, colocate_with => E'{schema_in_text}.live');
    PERFORM pg_catalog.truncate_local_data_after_distributing_table(E'{schema_in_text}.migration');
  END IF;

  -- Copies the functions with these signatures, and each one that has a copy already. That includes
  -- those that an upgrade has left for the last release. It stays in the schema, so that the script
  -- of an upgrade only has to call it.
  CREATE OR REPLACE FUNCTION {schema}.copy_for_node(signatures text[], tables text[]) RETURNS void
  LANGUAGE plpgsql
  AS $node$
  DECLARE
    namespace CONSTANT regnamespace := to_regnamespace(E'{schema_in_text}');
    -- These read no table, or only run on the coordinator.
    exempt    CONSTANT text[] := '{
      add_histograms, check_new_job, check_signal, current_trace, demand, enqueue,
      grant_role, has_origin, id_range_size, is_loading_dump, is_misplaced, is_restored,
      is_visitor, list_shards, news_of_all, next_id, place_in_id_range, push_or_start,
      push_signal, push_signal_key, reads_as_ends, recheck_lanes, refuse_if_misplaced,
      send_or_start, send_signal, signal, signal_key, with_origin}';
    names     CONSTANT text := (
      SELECT string_agg(DISTINCT wanted.name, '|')
      FROM (
        SELECT split_part(signature, '(', 1) FROM unnest(signatures) signature
        UNION ALL
        SELECT original.proname::text COLLATE "default"
        FROM pg_catalog.pg_proc original
        JOIN pg_catalog.pg_proc copy ON copy.proname = (original.proname || '_on_node')::name
        WHERE original.pronamespace = namespace AND copy.pronamespace = namespace
          AND copy.proname <> ALL (ARRAY[{cluster_functions}])) wanted (name)
      WHERE wanted.name <> ALL (exempt));
    jobs      CONSTANT text := pg_catalog.pg_get_viewdef(E'{schema_in_text}.jobs'::regclass);
    part      record;
    piece     record;
    script    text;
  BEGIN
    FOR part IN SELECT p.proname AS name, pg_catalog.pg_get_functiondef(p.oid) AS script FROM pg_catalog.pg_proc p
                WHERE p.pronamespace = namespace AND p.proname = ANY (string_to_array(names, '|')) ORDER BY p.proname = 'waits_for', p.proname LOOP
      script := replace(part.script, 'nextval(''job_id'')', 'take_id()');
      script := regexp_replace(script, 'next_id[(](''job_id''|entry_ids)[)]', 'peek_id()', 'g');
      script := regexp_replace(script, format(E'\\m(%s)(?=[.(])', names), E'\\1_on_node', 'g');
      FOR piece IN SELECT * FROM {schema}.list_shards() s WHERE s.table_name = ANY (tables) LOOP
        script := regexp_replace(
          script,
          format(
            E'\\m((?:FROM|JOIN|INTO|UPDATE)\\s+%1$s'
              || E'|%1$s_(?:pkey|begun|shared|dedup|again|scheduled|lanes))\\M',
            piece.table_name),
          E'\\1' || substr(piece.shard_name, length(piece.table_name) + 1), 'g');
      END LOOP;
      IF part.name <> 'tell' THEN
        script := replace(script, 'pg_notify(', namespace || '.tell_on_node(');
      END IF;
      EXECUTE script;
    END LOOP;
    EXECUTE format('CREATE OR REPLACE FUNCTION %s.installed_shards() RETURNS text[] LANGUAGE sql STABLE AS %L', namespace,
      format('SELECT %L::text[]', ARRAY(
        SELECT s.shard_name FROM {schema}.list_shards() s
        WHERE s.table_name = ANY (tables)
        ORDER BY 1)));

    -- A coordinator may have the shards, too. Citus changes their triggers with those of the
    -- tables.
    FOREACH script IN ARRAY ARRAY(
      SELECT pg_catalog.pg_get_triggerdef(own.oid)
      FROM pg_catalog.pg_trigger own
      JOIN pg_catalog.pg_proc called ON called.oid = own.tgfoid
      JOIN pg_catalog.pg_class watched ON watched.oid = own.tgrelid
      WHERE called.pronamespace = namespace
        AND called.proname = ANY (string_to_array(names, '|'))
        AND watched.relname = ANY (tables))
    LOOP
      EXECUTE regexp_replace(script, '^CREATE (.*)[(][)]$', E'CREATE OR REPLACE \\1_on_node()');
    END LOOP;

    -- To replace the view locks it, so that only happens while it calls the originals.
    script := regexp_replace(jobs, E'\\m(waits_for|done_with_children|total_with_children)\\(',
                             E'\\1_on_node(', 'g');
    IF script <> jobs THEN
      EXECUTE E'CREATE OR REPLACE VIEW {schema_in_text}.jobs AS ' || script;
    END IF;

    -- `repair_from_coordinator` calls these two, and can't pass its path on to the node.
    ALTER FUNCTION {schema}.renumber_jobs_on_node SET search_path = pg_catalog, {schema}, pg_temp;
    ALTER FUNCTION {schema}.recheck_all_on_node SET search_path = pg_catalog, {schema}, pg_temp;
  END
  $node$;
  PERFORM {schema}.copy_for_node(ARRAY[{functions}], ARRAY[{relations}]);

  CREATE OR REPLACE FUNCTION {schema}.number_row() RETURNS trigger LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  BEGIN
    NEW.id := take_id_on_node();
    RETURN NEW;
  END
  $node$;
  CREATE OR REPLACE TRIGGER number_row BEFORE INSERT ON {schema}.live
    FOR EACH ROW WHEN (NEW.id IS NULL) EXECUTE FUNCTION {schema}.number_row();
  CREATE OR REPLACE TRIGGER number_row BEFORE INSERT ON {schema}.journal
    FOR EACH ROW WHEN (NEW.id IS NULL) EXECUTE FUNCTION {schema}.number_row();
END
$venturi_citus$;

-- Removes the functions for Citus from a schema that is not distributed, as after a restore on a
-- single server. Schema 42 has installed those of ids.sql on each server.
DO LANGUAGE plpgsql $venturi_citus$
DECLARE
  home   CONSTANT regnamespace := to_regnamespace(E'{schema_in_text}');
  copies CONSTANT text[] := ARRAY(
    SELECT split_part(signature, '(', 1) || '_on_node' FROM unnest(ARRAY[{functions}]) signature);
  others CONSTANT text[] := '{installed_shards, number_row, run_on_node, do_on_node, command_on_node,
    enqueue_from_coordinator, recheck_from_coordinator, signal_from_coordinator,
    start_from_coordinator, demand_from_coordinator, repair_from_coordinator}';
  script text;
BEGIN
  IF EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;
  FOR script IN
    SELECT format('DROP FUNCTION %s.%s', home, signature)
    FROM unnest(ARRAY[{citus_functions}]) signature
    WHERE to_regprocedure(format('%s.%s', home, signature)) IS NOT NULL
  LOOP
    EXECUTE script;
  END LOOP;
  IF to_regproc(E'{schema_in_text}.run_on_node') IS NULL THEN
    RETURN;
  END IF;

  DROP TRIGGER IF EXISTS number_row ON {schema}.live;
  DROP TRIGGER IF EXISTS number_row ON {schema}.journal;
  FOR script IN
    SELECT pg_catalog.pg_get_triggerdef(own.oid)
    FROM pg_catalog.pg_trigger own
    JOIN pg_catalog.pg_proc called ON called.oid = own.tgfoid
    WHERE called.pronamespace = home AND called.proname = ANY (copies)
  LOOP
    EXECUTE regexp_replace(script, '^CREATE (.*)_on_node[(][)]$', E'CREATE OR REPLACE \\1()');
  END LOOP;
  EXECUTE E'CREATE OR REPLACE VIEW {schema_in_text}.jobs AS '
    || replace(pg_catalog.pg_get_viewdef(E'{schema_in_text}.jobs'::regclass), '_on_node(', '(');
  FOR script IN
    SELECT format('DROP FUNCTION %s', own.oid::regprocedure)
    FROM pg_catalog.pg_proc own
    WHERE own.pronamespace = home AND own.proname = ANY (copies || others)
  LOOP
    EXECUTE script;
  END LOOP;
END
$venturi_citus$;

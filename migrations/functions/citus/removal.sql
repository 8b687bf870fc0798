-- Removes the functions for Citus from a schema that is not distributed, as after a restore on a
-- single server. Schema 42 has installed those of ids.sql on each server.
DO LANGUAGE plpgsql $venturi_citus$
DECLARE
  namespace CONSTANT regnamespace := to_regnamespace(E'{schema_in_text}');
  copies    CONSTANT text[] := ARRAY(
    SELECT split_part(signature, '(', 1) || '_on_node' FROM unnest(ARRAY[{functions}]) signature);
  others    CONSTANT text[] := ARRAY[{cluster_functions}];
  script    text;
BEGIN
  IF EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;
  FOR script IN
    SELECT format('DROP FUNCTION %s.%s', namespace, signature)
    FROM unnest(ARRAY[{citus_functions}]) signature
    WHERE to_regprocedure(format('%s.%s', namespace, signature)) IS NOT NULL
  LOOP
    EXECUTE script;
  END LOOP;
  IF to_regproc(E'{schema_in_text}.run_on_node') IS NULL THEN
    RETURN;
  END IF;

  DROP TABLE IF EXISTS {schema}.delivery;
  DROP TRIGGER IF EXISTS number_row ON {schema}.live;
  DROP TRIGGER IF EXISTS number_row ON {schema}.journal;
  FOR script IN
    SELECT pg_catalog.pg_get_triggerdef(own.oid)
    FROM pg_catalog.pg_trigger own
    JOIN pg_catalog.pg_proc called ON called.oid = own.tgfoid
    WHERE called.pronamespace = namespace AND called.proname = ANY (copies)
  LOOP
    EXECUTE regexp_replace(script, '^CREATE (.*)_on_node[(][)]$', E'CREATE OR REPLACE \\1()');
  END LOOP;
  EXECUTE E'CREATE OR REPLACE VIEW {schema_in_text}.jobs AS '
    || replace(pg_catalog.pg_get_viewdef(E'{schema_in_text}.jobs'::regclass), '_on_node(', '(');
  FOR script IN
    SELECT format('DROP FUNCTION %s', own.oid::regprocedure)
    FROM pg_catalog.pg_proc own
    WHERE own.pronamespace = namespace AND own.proname = ANY (copies || others)
  LOOP
    EXECUTE script;
  END LOOP;
END
$venturi_citus$;

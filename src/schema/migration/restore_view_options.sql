DO LANGUAGE plpgsql $venturi_restore_options$
DECLARE
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('ALTER VIEW %s SET (%s)', c.oid::regclass, kept.value)
    FROM pg_catalog.json_each_text(pg_catalog.current_setting('venturi.view_options')::json) kept
    JOIN pg_catalog.pg_class c ON c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relname = kept.key
    WHERE c.reloptions IS NULL
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_restore_options$;

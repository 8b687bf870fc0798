-- A view that is replaced loses the options that an operator has set, such as security_invoker.
DO LANGUAGE plpgsql $venturi_keep_options$
BEGIN
  PERFORM pg_catalog.set_config('venturi.view_options', coalesce(pg_catalog.json_object_agg(c.relname, pg_catalog.array_to_string(c.reloptions, ', ')), '{}')::text, true)
  FROM pg_catalog.pg_class c
  WHERE c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relkind = 'v' AND c.reloptions IS NOT NULL;
END
$venturi_keep_options$;

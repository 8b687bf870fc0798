-- Installs or upgrades the schema of venturi. Run it in one transaction. With psql: -1 -v ON_ERROR_STOP=1
DO LANGUAGE plpgsql $venturi_keep$
BEGIN
  PERFORM pg_catalog.set_config('venturi.settings', pg_catalog.json_object_agg(s.name, s.setting)::text, true)
  FROM pg_catalog.pg_settings s
  WHERE s.name IN ('statement_timeout', 'lock_timeout', 'transaction_timeout', 'quote_all_identifiers', 'default_table_access_method',
                   'check_function_bodies', 'client_min_messages', 'citus.enable_unsafe_triggers', 'plan_cache_mode');
END
$venturi_keep$;

DO LANGUAGE plpgsql $venturi_inside$
BEGIN
  IF pg_catalog.current_setting('venturi.settings') = '' THEN
    RAISE EXCEPTION 'venturi: this script has to run in a transaction' USING ERRCODE = '25P01';
  END IF;
END
$venturi_inside$;

-- It waits long only for the first table. If another one is in use, it releases all of them, and begins with that one.
DO LANGUAGE plpgsql $venturi_locks$
DECLARE
  timeout  CONSTANT text := pg_catalog.current_setting('lock_timeout');
  deadline CONSTANT timestamptz := pg_catalog.clock_timestamp() + timeout::interval;
  tables   regclass[] := ARRAY(
    SELECT c.oid FROM pg_catalog.unnest('{{tables}}'::name[]) WITH ORDINALITY t (name, nth)
    JOIN pg_catalog.pg_class c ON c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relname = t.name ORDER BY t.nth);
  next     regclass;
  wait_ms  int;
BEGIN
  LOOP
    BEGIN
      FOREACH next IN ARRAY tables LOOP
        -- The lock of a view includes its tables.
        SELECT CASE WHEN next = tables[1] AND c.relkind = 'r' THEN 1000 * extract(epoch FROM deadline - pg_catalog.clock_timestamp()) END
        INTO wait_ms FROM pg_catalog.pg_class c WHERE c.oid = next;
        PERFORM pg_catalog.set_config('lock_timeout', greatest(wait_ms, 50)::text, true);
        EXECUTE 'LOCK TABLE ' || next::text;
      END LOOP;
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF pg_catalog.clock_timestamp() >= deadline THEN
        RAISE;
      END IF;
      tables := next || pg_catalog.array_remove(tables, next);
    END;
  END LOOP;
  PERFORM pg_catalog.set_config('lock_timeout', timeout, true);
END
$venturi_locks$;

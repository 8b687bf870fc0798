-- The first two tries end before the server would look for a deadlock. Then it releases all tables, and begins with the one that was in use.
-- The last try is for tables that are never free for so short a time.
DO LANGUAGE plpgsql $venturi_locks$
DECLARE
  timeout  CONSTANT text := pg_catalog.current_setting('lock_timeout');
  patience CONSTANT interval := 0.8 * least(pg_catalog.current_setting('deadlock_timeout')::interval, '1 s');
  tables   regclass[] := ARRAY(
    SELECT c.oid FROM pg_catalog.unnest('{{tables}}'::name[]) WITH ORDINALITY t (name, nth)
    JOIN pg_catalog.pg_class c ON c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relname = t.name ORDER BY t.nth);
  deadline timestamptz;
  next     regclass;
BEGIN
  FOR try IN 1 .. 3 LOOP
    deadline := pg_catalog.clock_timestamp() + patience;
    BEGIN
      FOREACH next IN ARRAY tables LOOP
        PERFORM pg_catalog.set_config('lock_timeout', CASE WHEN try = 3 THEN timeout
          ELSE greatest(1000 * extract(epoch FROM deadline - pg_catalog.clock_timestamp()), 1)::int::text END, true);
        EXECUTE 'LOCK TABLE ' || next::text;
      END LOOP;
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF try = 3 THEN
        RAISE;
      END IF;
      tables := next || pg_catalog.array_remove(tables, next);
    END;
  END LOOP;
  PERFORM pg_catalog.set_config('lock_timeout', timeout, true);
END
$venturi_locks$;

-- Locks the tables one after another. A try that fails releases them all, and the next try begins.
-- A try that holds a table never waits for a transaction that itself waits, because that could be a deadlock.
--
--   longest_wait  The server looks for a deadlock after `deadlock_timeout`, which may be shorter for a role that uses the schema.
--                 Each wait for a further table ends before that.
--   early_until   Until then, a whole try is as short as one such wait. Later tries may last `timeout`, for tables that are never free so soon.
--   try_ends      The end of the current try.
DO LANGUAGE plpgsql $venturi_locks$
DECLARE
  timeout      CONSTANT text := pg_catalog.current_setting('lock_timeout');
  longest_wait CONSTANT interval := 0.8 * least(pg_catalog.current_setting('deadlock_timeout')::interval, '1 s', (
    SELECT pg_catalog.min(pg_catalog.substring(setting, '^deadlock_timeout=([0-9]+) *(?:ms)?$')::int) * interval '1 ms'
    FROM pg_catalog.pg_db_role_setting r, pg_catalog.unnest(r.setconfig) setting
    WHERE r.setdatabase IN (0, (SELECT d.oid FROM pg_catalog.pg_database d WHERE d.datname = pg_catalog.current_database()))
      AND pg_catalog.has_schema_privilege(nullif(r.setrole, 0), pg_catalog.to_regnamespace(E'{schema_in_text}'), 'USAGE')));
  early_until  CONSTANT timestamptz := pg_catalog.clock_timestamp() + timeout::interval;
  tables       regclass[] := ARRAY(
    SELECT c.oid FROM pg_catalog.unnest('{{tables}}'::name[]) WITH ORDINALITY t (name, nth)
    JOIN pg_catalog.pg_class c ON c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relname = t.name ORDER BY t.nth);
  views        CONSTANT regclass[] := ARRAY(SELECT c.oid FROM pg_catalog.pg_class c WHERE c.oid = ANY (tables) AND c.relkind = 'v');
  try_ends     timestamptz;
  next         regclass;
  wait         interval;
  awaited      oid[];
  new_index    int;
BEGIN
  LOOP
    try_ends := pg_catalog.clock_timestamp()
      + CASE WHEN pg_catalog.clock_timestamp() < early_until THEN longest_wait ELSE timeout::interval END;
    BEGIN
      FOREACH next IN ARRAY tables LOOP
        wait := '1 ms';
        LOOP
          BEGIN
            PERFORM pg_catalog.set_config('lock_timeout', CASE WHEN next = tables[1] THEN timeout
              ELSE greatest(1000 * extract(epoch FROM least(wait, try_ends - pg_catalog.clock_timestamp())), 1)::int::text END, true);
            -- LOCK would also wait for each table of a view. Our views have no such option.
            EXECUTE pg_catalog.format(CASE WHEN next = ANY (views) THEN 'ALTER VIEW %s RESET (check_option)' ELSE 'LOCK TABLE %s' END, next);
            IF pg_catalog.to_regproc(E'{schema_in_text}.lock_from_coordinator') IS NOT NULL THEN
              PERFORM {schema}.lock_from_coordinator(c.relname::text, 'ACCESS EXCLUSIVE') FROM pg_catalog.pg_class c WHERE c.oid = next;
            END IF;
            EXIT;
          EXCEPTION WHEN lock_not_available THEN
            awaited := ARRAY(
              WITH l AS (SELECT * FROM pg_catalog.pg_locks)
              SELECT w.relation FROM l JOIN l w USING (virtualtransaction) WHERE l.relation = next AND l.granted AND NOT w.granted);
            IF next = tables[1] OR awaited <> '{}' OR wait >= longest_wait OR pg_catalog.clock_timestamp() >= try_ends THEN
              RAISE;
            END IF;
            wait := least(greatest(4 * wait, '50 ms'), longest_wait);
          END;
        END LOOP;
      END LOOP;
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF next = tables[1] OR pg_catalog.clock_timestamp() > early_until + timeout::interval THEN
        RAISE;
      END IF;
      -- The table moves before those that its users want next. If others take them the other way round, a repeat may succeed by luck.
      IF awaited = '{}' OR pg_catalog.random() < 0.5 THEN
        tables    := pg_catalog.array_remove(tables, next);
        new_index := coalesce(
          (SELECT pg_catalog.min(pg_catalog.array_position(tables, w::regclass))
           FROM pg_catalog.unnest(awaited) w), 1);
        tables    := tables[:new_index - 1] || next || tables[new_index:];
      END IF;
    END;
  END LOOP;
  PERFORM pg_catalog.set_config('lock_timeout', timeout, true);
END
$venturi_locks$;

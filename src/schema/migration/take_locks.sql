-- A try takes the tables one after another. While it holds one, it never waits for a transaction that itself waits. It releases all
-- tables instead, and the next try begins. The early tries end before the server would look for a deadlock. The later ones are for tables
-- that are never free so soon. They may last until `timeout`, and only each of their waits is that short.
DO LANGUAGE plpgsql $venturi_locks$
DECLARE
  timeout  CONSTANT text := pg_catalog.current_setting('lock_timeout');
  patience CONSTANT interval := 0.8 * least(pg_catalog.current_setting('deadlock_timeout')::interval, '1 s');
  late     CONSTANT timestamptz := pg_catalog.clock_timestamp() + timeout::interval;
  tables   regclass[] := ARRAY(
    SELECT c.oid FROM pg_catalog.unnest('{{tables}}'::name[]) WITH ORDINALITY t (name, nth)
    JOIN pg_catalog.pg_class c ON c.relnamespace = pg_catalog.to_regnamespace(E'{schema_in_text}') AND c.relname = t.name ORDER BY t.nth);
  views    CONSTANT regclass[] := ARRAY(SELECT c.oid FROM pg_catalog.pg_class c WHERE c.oid = ANY (tables) AND c.relkind = 'v');
  deadline timestamptz;
  next     regclass;
  wait     interval;
  awaited  oid[];
  place    int;
BEGIN
  LOOP
    deadline := pg_catalog.clock_timestamp() + CASE WHEN pg_catalog.clock_timestamp() < late THEN patience ELSE timeout::interval END;
    BEGIN
      FOREACH next IN ARRAY tables LOOP
        wait := '1 ms';
        LOOP
          BEGIN
            PERFORM pg_catalog.set_config('lock_timeout', CASE WHEN next = tables[1] THEN timeout
              ELSE greatest(1000 * extract(epoch FROM least(wait, deadline - pg_catalog.clock_timestamp())), 1)::int::text END, true);
            -- LOCK would also wait for each table of a view. Our views have no such option.
            EXECUTE pg_catalog.format(CASE WHEN next = ANY (views) THEN 'ALTER VIEW %s RESET (check_option)' ELSE 'LOCK TABLE %s' END, next);
            EXIT;
          EXCEPTION WHEN lock_not_available THEN
            awaited := ARRAY(
              WITH l AS (SELECT * FROM pg_catalog.pg_locks)
              SELECT w.relation FROM l JOIN l w USING (virtualtransaction) WHERE l.relation = next AND l.granted AND NOT w.granted);
            IF next = tables[1] OR awaited <> '{}' OR wait >= patience OR pg_catalog.clock_timestamp() >= deadline THEN
              RAISE;
            END IF;
            wait := least(greatest(4 * wait, '50 ms'), patience);
          END;
        END LOOP;
      END LOOP;
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      IF next = tables[1] OR pg_catalog.clock_timestamp() > late + timeout::interval THEN
        RAISE;
      END IF;
      -- The table moves before those that its users want next. If others take them the other way round, a repeat may succeed by luck.
      IF awaited = '{}' OR pg_catalog.random() < 0.5 THEN
        tables := pg_catalog.array_remove(tables, next);
        place  := coalesce((SELECT pg_catalog.min(pg_catalog.array_position(tables, w::regclass)) FROM pg_catalog.unnest(awaited) w), 1);
        tables := tables[:place - 1] || next || tables[place:];
      END IF;
    END;
  END LOOP;
  PERFORM pg_catalog.set_config('lock_timeout', timeout, true);
END
$venturi_locks$;

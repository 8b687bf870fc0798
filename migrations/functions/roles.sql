-- The privileges of each role in docs/operate/security.md. No other place lists them.
--
--   SELECT venturi.grant_role('worker', 'app');
--
-- If a release adds a privilege here, its upgrade also gives that to the existing roles. It
-- recognises them by what they may do already, because some have got their privileges by hand.

-- Gives a role of the database what a producer, worker, reader, operator or SQL caller needs, and
-- takes nothing away. It runs with the privileges of its caller, who can therefore only pass on
-- what a plain GRANT could.
CREATE OR REPLACE FUNCTION {schema}.grant_role(role text, grantee text, wrappers text DEFAULT NULL)
RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_grant_role$
DECLARE
  roles      CONSTANT text[] := ARRAY['producer', 'worker', 'reader', 'operator', 'caller'];
  own_schema CONSTANT regnamespace := (
    SELECT own.relnamespace FROM pg_class own WHERE own.oid = 'live'::regclass);
  own_name   CONSTANT text := (SELECT own.nspname FROM pg_namespace own WHERE own.oid = own_schema);
  -- After a migration by another role, the newer functions may have another owner than the tables.
  owners     CONSTANT oid[] := ARRAY(
    SELECT own.relowner FROM pg_class own WHERE own.oid = 'live'::regclass
    UNION
    SELECT own.proowner FROM pg_proc own
    WHERE own.oid = 'grant_role(text, text, text)'::regprocedure);
  -- Our functions that run as their owner, without the triggers. The schema may hold such functions
  -- of the application, too, and no role must get those.
  definers   CONSTANT text[] := ARRAY[
    'advance_mark', 'announce_jobs', 'bounds_of_counts', 'cleanup_start', 'current_mark',
    'done_with_children', 'earlier_run', 'end_of_erasure_step', 'follow_clock',
    'follows_earlier_task', 'forget_key_notes', 'has_due_schedules', 'has_wakes', 'is_attended',
    'is_followed_in_order', 'is_lock_wanted', 'jobs_in_waiting_lanes', 'kind_expires',
    'kind_replaces', 'missing_key', 'noted_lanes', 'ready_since', 'renew_key_marks',
    'setup_problems', 'stay_home', 'stop_wanting', 'store_cleanup_position', 'take_id', 'tell',
    'times_of_key', 'total_with_children', 'want_lock', 'watch_busy_kinds'];
  -- The one schema that the role gets to use.
  opened     CONSTANT regnamespace := (
    SELECT named.oid FROM pg_namespace named WHERE named.nspname = coalesce(wrappers, own_name));
  command    record;
BEGIN
  IF role IS NULL OR role <> ALL (roles) THEN
    RAISE EXCEPTION 'venturi: % is no kind of role; choose one of %',
      quote_nullable(role), array_to_string(roles, ', ')
      USING ERRCODE = '22023';
  -- This also refuses `public`, which GRANT would take for all roles.
  ELSIF NOT EXISTS (SELECT FROM pg_roles named WHERE named.rolname = grantee) THEN
    RAISE EXCEPTION 'venturi: the database has no role %; make it with CREATE ROLE first',
      quote_nullable(grantee)
      USING ERRCODE = '42704';
  ELSIF role = 'caller' AND wrappers IS NULL THEN
    RAISE EXCEPTION 'venturi: a caller needs `wrappers`, the schema of the functions that it calls'
      USING ERRCODE = '22023';
  ELSIF role <> 'caller' AND wrappers IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: only a caller has `wrappers`; grant % without them', role
      USING ERRCODE = '22023';
  ELSIF wrappers IN (own_name, 'public') OR starts_with(wrappers, 'pg_') THEN
    RAISE EXCEPTION 'venturi: a caller would get all functions of %; %', opened,
      'give the wrappers a schema of their own'
      USING ERRCODE = '22023';
  ELSIF NOT EXISTS (SELECT FROM pg_proc called WHERE called.pronamespace = opened) THEN
    RAISE EXCEPTION 'venturi: there is no schema % with functions; create the wrappers first',
      quote_literal(wrappers)
      USING ERRCODE = '22023';
  END IF;

  -- The lock of `migrate`. PostgreSQL fails a GRANT if another transaction changes the same table.
  PERFORM pg_advisory_xact_lock(hashtextextended('venturi migrate ' || own_name, 0));
  -- Citus would send the types of our functions to its nodes without their schema. This setting
  -- ends with the function.
  PERFORM set_config('search_path', 'pg_catalog, pg_temp', true);

  FOR command IN
    WITH on_tables (name, producer, worker, reader, operator) AS (VALUES
      -- S, I, U and D stand for SELECT, INSERT, UPDATE and DELETE. A caller gets no table.
      --                  producer  worker  reader  operator
      ('chain_link',      'S',      'SIUD', 'S',    'S'),
      ('declaration',     'S',      'SIUD', 'S',    'SIUD'),
      ('finished',        'SIUD',   'SIUD', 'S',    'SIUD'),
      ('form_token',      'SIU',    'SIUD', '',     'SIUD'),
      ('jobs',            'S',      'S',    'S',    'S'),
      ('journal',         'SID',    'SIUD', 'S',    'SID'),
      ('journal_entries', '',       '',     'S',    'S'),
      ('kept_signal_id',  'SIU',    'SIUD', '',     'SIUD'),
      ('kind_state',      'S',      'SIU',  'S',    'SIUD'),
      ('lane',            'S',      'SIUD', 'S',    'SIUD'),
      ('lane_change',     '',       'SIUD', '',     'SIUD'),
      ('limits',          'S',      'SIUD', 'S',    'SIUD'),
      ('live',            'SIUD',   'SIUD', 'S',    'SIUD'),
      ('migration',       'S',      'S',    'S',    'S'),
      ('once',            'SIU',    'SIUD', 'S',    'SIUD'),
      ('outbox',          'I',      'I',    '',     'I'),
      ('output',          'SIUD',   'SIUD', 'S',    'SIUD'),
      ('output_items',    'S',      'S',    'S',    'S'),
      ('payload',         'SIUD',   'SID',  'S',    'SIUD'),
      ('policy',          'S',      'SIUD', 'S',    'SIUD'),
      ('rate_state',      'S',      'SIUD', 'S',    'SIUD'),
      ('relay',           'S',      'S',    '',     'S'),
      ('requeue_marker',  'SIU',    'SIUD', '',     'SIUD'),
      ('run_list',        'S',      'SIUD', 'S',    'SIUD'),
      ('schedule',        '',       'SIU',  'S',    'SIUD'),
      ('throughput',      '',       'SIUD', 'S',    'S'),
      ('turn',            '',       'SIUD', '',     'SD'),
      ('unread_report',   'SIU',    'SIUD', '',     'SIU'),
      ('wake',            'SIUD',   'SIUD', '',     'SIUD'),
      ('wanted_job',      'S',      'SIUD', '',     'S'),
      ('worker',          'S',      'SIUD', 'S',    'SIUD')
    ),
    needed (privilege, class, name, may_grant) AS (
      SELECT 'USAGE', 'SCHEMA', opened::text, may_grant
      FROM has_schema_privilege(opened, 'USAGE WITH GRANT OPTION') may_grant
      -- The owner of the tables need not own the schema. Its owner then has to open it first.
      WHERE may_grant OR NOT has_schema_privilege(grantee::name, opened, 'USAGE')

      UNION ALL
      SELECT privilege, 'TABLE', whole_name,
        has_table_privilege(whole_name, privilege || ' WITH GRANT OPTION')
      FROM on_tables listed,
        format('%s.%I', own_schema, listed.name) whole_name,
        unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) privilege
      WHERE strpos(to_jsonb(listed) ->> role, left(privilege, 1)) > 0

      UNION ALL
      SELECT 'USAGE', 'SEQUENCE', whole_name,
        has_sequence_privilege(whole_name, 'USAGE WITH GRANT OPTION')
      FROM format('%s.job_id', own_schema) whole_name
      WHERE role IN ('producer', 'worker', 'operator')

      UNION ALL
      SELECT 'EXECUTE', CASE called.prokind WHEN 'p' THEN 'PROCEDURE' ELSE 'FUNCTION' END,
        called.oid::regprocedure::text,
        has_function_privilege(called.oid, 'EXECUTE WITH GRANT OPTION')
      FROM pg_proc called
      JOIN pg_language written_in ON written_in.oid = called.prolang
      WHERE called.pronamespace = opened
        AND called.prokind IN ('f', 'p')
        AND called.prorettype <> 'trigger'::regtype
        -- Ours are public, unless the database keeps functions from PUBLIC. One that runs as its
        -- caller does nothing that the role could not do with SQL of its own.
        AND (role = 'caller' OR (
          NOT has_function_privilege('public', called.oid, 'EXECUTE')
          AND called.proowner = ANY (owners)
          AND written_in.lanname IN ('sql', 'plpgsql')
          AND (NOT called.prosecdef OR replace(called.proname, '_on_node', '') = ANY (definers))))
    )
    SELECT privilege, class, string_agg(name, ', ' ORDER BY name) AS names,
      min(name) FILTER (WHERE NOT may_grant) AS refused
    FROM needed
    GROUP BY class, privilege
    ORDER BY class, privilege
  LOOP
    -- GRANT would only warn, and leave the role without the privilege.
    IF command.refused IS NOT NULL THEN
      RAISE EXCEPTION 'venturi: the role % may not grant % on the % %; run this as its owner',
        quote_ident(current_user), command.privilege, lower(command.class), command.refused
        USING ERRCODE = '42501';
    END IF;
    EXECUTE format('GRANT %s ON %s %s TO %I',
      command.privilege, command.class, command.names, grantee);
  END LOOP;
END
$venturi_grant_role$;

COMMENT ON FUNCTION {schema}.grant_role(text, text, text) IS
  'Gives a role the privileges of a producer, worker, reader, operator or SQL caller';

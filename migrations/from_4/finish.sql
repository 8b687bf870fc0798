-- Ends the migration of a schema of version 4. It runs after the functions, in the same transaction.

-- Workers and queues of version 4 may go on wherever those of version 5 may.
UPDATE {schema}.migration SET compatible_from = 4 WHERE compatible_from = 5;

DO LANGUAGE plpgsql $venturi_from_4$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  ours    CONSTANT text[] := ARRAY[{functions}];
  command text;
BEGIN
  -- The same work needs more privileges now. Each role of docs/security.md is recognised by some that it was granted.
  FOR command IN
    WITH rule (has, gets) AS (VALUES
      -- SQL callers and producers
      (ARRAY['INSERT live', 'INSERT journal'], ARRAY['SELECT,INSERT,UPDATE once', 'SELECT,INSERT,UPDATE kept_signal_id', 'SELECT journal']),
      -- Producers
      (ARRAY['INSERT live', 'INSERT journal', 'DELETE finished'], ARRAY['DELETE journal']),
      -- Workers
      (ARRAY['UPDATE live', 'DELETE live', 'INSERT finished', 'DELETE journal', 'SELECT kind_state'],
       ARRAY['INSERT live', 'INSERT payload', 'INSERT,UPDATE kind_state', 'SELECT,INSERT,UPDATE schedule',
             'SELECT,INSERT,UPDATE,DELETE once', 'UPDATE journal', 'SELECT relay', 'INSERT outbox',
             'SELECT,INSERT,UPDATE,DELETE chain_link', 'SELECT,INSERT,UPDATE,DELETE unread_report', 'SELECT,INSERT,UPDATE,DELETE wanted_job',
             'SELECT,INSERT,UPDATE,DELETE kept_signal_id', 'SELECT,INSERT,UPDATE,DELETE requeue_marker', 'SELECT,INSERT,UPDATE,DELETE form_token',
             'SELECT,INSERT,UPDATE,DELETE limits', 'SELECT,INSERT,UPDATE,DELETE lane', 'SELECT,INSERT,UPDATE,DELETE throughput',
             'SELECT,INSERT,UPDATE,DELETE worker', 'SELECT,INSERT,UPDATE,DELETE declaration', 'SELECT,INSERT,UPDATE,DELETE policy',
             'SELECT,INSERT,UPDATE,DELETE run_list', 'SELECT,INSERT,UPDATE,DELETE rate_state',
             'SELECT,INSERT,UPDATE,DELETE turn', 'SELECT,INSERT,UPDATE,DELETE lane_change', 'SELECT,INSERT,UPDATE,DELETE shared_rule']),
      -- All who read the view. Its column waits_for reads these tables with the caller's privileges.
      (ARRAY['SELECT jobs'], ARRAY['SELECT live', 'SELECT finished', 'SELECT kind_state', 'SELECT limits', 'SELECT lane']),
      (ARRAY['SELECT jobs'], ARRAY['SELECT worker', 'SELECT declaration', 'SELECT policy', 'SELECT shared_rule']),
      (ARRAY['SELECT jobs'], ARRAY['SELECT run_list', 'SELECT rate_state', 'SELECT chain_link']),
      -- Readers
      (ARRAY['SELECT jobs', 'SELECT kind_state'], ARRAY['SELECT schedule', 'SELECT throughput']),
      -- Operators
      (ARRAY['INSERT kind_state', 'UPDATE kind_state', 'DELETE kind_state'],
       ARRAY['INSERT,UPDATE,DELETE schedule', 'INSERT,UPDATE,DELETE limits', 'INSERT,UPDATE,DELETE lane',
             'INSERT,UPDATE,DELETE run_list', 'INSERT,UPDATE,DELETE rate_state',
             'SELECT,DELETE once', 'SELECT,DELETE turn', 'SELECT,DELETE lane_change',
             'SELECT,DELETE kept_signal_id', 'SELECT,DELETE requeue_marker', 'SELECT,DELETE form_token',
             'INSERT,UPDATE,DELETE worker', 'INSERT,UPDATE,DELETE declaration', 'INSERT,UPDATE,DELETE policy', 'INSERT,UPDATE,DELETE shared_rule'])
    ), held AS (
      SELECT a.grantee, array_agg(a.privilege_type || ' ' || c.relname) COLLATE "default" AS privileges
      FROM pg_catalog.pg_class c, pg_catalog.aclexplode(coalesce(c.relacl, pg_catalog.acldefault('r', c.relowner))) a
      WHERE c.relnamespace = home
      GROUP BY a.grantee)
    SELECT format('GRANT %s ON %s.%I TO %s', split_part(g.it, ' ', 1), home, split_part(g.it, ' ', 2),
                  coalesce(nullif(h.grantee, 0)::regrole::text, 'PUBLIC'))
    FROM held h JOIN rule r ON h.privileges @> r.has, unnest(r.gets) g (it)
  LOOP
    EXECUTE command;
  END LOOP;

  FOR command IN
    WITH acl AS (
      SELECT p.oid::regprocedure AS function, p.proname::text AS name, p.proowner, a.grantee, a.is_grantable,
             coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS who
      FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(coalesce(p.proacl, pg_catalog.acldefault('f', p.proowner))) a
      -- The schema may hold functions of others.
      WHERE p.pronamespace = home AND (p.proname IN ('enqueue_4', 'enqueue_keyed_4') OR
        format('%s(%s)', p.proname, replace(pg_catalog.oidvectortypes(p.proargtypes), home || '.', '')) = ANY (ours)))
    SELECT c.command FROM (
      -- The two functions that were made anew get the privileges of the old ones, and no others.
      SELECT 1, format('REVOKE ALL ON FUNCTION %s FROM %s', n.function, n.who)
      FROM acl n WHERE n.name IN ('enqueue', 'enqueue_keyed') AND n.grantee <> n.proowner
      UNION
      SELECT 2, format('GRANT EXECUTE ON FUNCTION %s TO %s%s', n.function, o.who, CASE WHEN o.is_grantable THEN ' WITH GRANT OPTION' END)
      FROM acl n JOIN acl o ON o.name = n.name || '_4') c (turn, command)
    ORDER BY c.turn
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_from_4$;

-- The old functions stay, and call the new ones. A DROP would fail each call that waits for this transaction. Also, a view, a rule
-- or an SQL-standard body is bound to the function itself, not to its name.
CREATE OR REPLACE FUNCTION {schema}.enqueue_4(
  kind text, payload json DEFAULT 'null', priority int DEFAULT 1, delay double precision DEFAULT 0,
  dedup_key text DEFAULT NULL, on_duplicate text DEFAULT 'replace', due_at timestamptz DEFAULT NULL,
  notify boolean DEFAULT true)
RETURNS bigint LANGUAGE sql VOLATILE
RETURN {schema}.enqueue($1, $2, $3, $4, $5, $6, $7, $8);

CREATE OR REPLACE FUNCTION {schema}.enqueue_keyed_4(
  kind text, payload json, priority int, delay double precision, due_at timestamptz, dedup_key text,
  decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text,
  OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean,
  OUT found_payload json, OUT found_carry json, OUT found_priority int, OUT found_created_at timestamptz,
  OUT found_visible_at timestamptz, OUT found_run_count int, OUT found_failure_count int)
LANGUAGE sql VOLATILE
RETURN {schema}.enqueue_keyed($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13);

COMMENT ON FUNCTION {schema}.enqueue_4 IS 'The function enqueue of version 4. You may drop it if nothing depends on it.';
COMMENT ON FUNCTION {schema}.enqueue_keyed_4 IS 'The function enqueue_keyed of version 4. You may drop it if nothing depends on it.';

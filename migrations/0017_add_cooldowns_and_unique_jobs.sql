-- Safe before the new code. Older workers obey cooldowns, because such jobs are claimed by the functions in lanes/.

ALTER TABLE {schema}.live ADD COLUMN unique_key text COLLATE "C";
ALTER TABLE {schema}.finished ADD COLUMN unique_key text COLLATE "C";
COMMENT ON COLUMN {schema}.live.unique_key IS 'The once key that the job holds until it has ended. A requeue takes it again';

ALTER TABLE {schema}.kind_state ADD COLUMN cools_until timestamptz;
ALTER TABLE {schema}.lane ADD COLUMN cools_until timestamptz;
CREATE INDEX lane_cooling ON {schema}.lane (kind, cools_until) WHERE cools_until IS NOT NULL;

COMMENT ON COLUMN {schema}.kind_state.cools_until IS 'No job of the kind starts before this time. Set it to NULL to lift that';
COMMENT ON COLUMN {schema}.lane.cools_until IS 'No job of the lane starts before this time. Set it to NULL to lift that';
COMMENT ON COLUMN {schema}.lane.next_start IS 'From this time on, no rate and no cooldown needs the row';

-- lanes/cooldowns.sql replaces it.
CREATE FUNCTION {schema}.cooldown_lifted() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER cooldown_lifted AFTER UPDATE OF cools_until OR DELETE ON {schema}.lane
  FOR EACH ROW WHEN (OLD.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.cooldown_lifted();
-- A kind that cools down counts as one with limits.
CREATE TRIGGER cooldown_added AFTER INSERT ON {schema}.kind_state
  FOR EACH ROW WHEN (NEW.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.limits_changed();
CREATE TRIGGER cooldown_changed AFTER UPDATE OF cools_until ON {schema}.kind_state
  FOR EACH ROW WHEN (num_nulls(OLD.cools_until, NEW.cools_until) = 1 OR NEW.cools_until < OLD.cools_until)
  EXECUTE FUNCTION {schema}.limits_changed();

-- A backlog in the lanes of one queue, which claims serve without a survey. Times are seconds since 1970.
CREATE TYPE {schema}.lane_backlog AS (
  place       int,               -- of its queue
  limited     boolean,           -- some of the worker's kinds have limits
  surveyed_at double precision,
  first_turn  double precision,
  turns       tid[]              -- those that the last claim has stored
);

-- No two turns have the same key.
ALTER INDEX {schema}.turn_pkey SET (deduplicate_items = off);
ALTER INDEX {schema}.turn_due SET (deduplicate_items = off);

-- These get other parameters. Only our own functions call them.
SET LOCAL client_min_messages = warning;
DROP FUNCTION IF EXISTS {schema}.survey_queues({schema}.claim_request, {schema}.claim_cursor, timestamptz);
DROP FUNCTION IF EXISTS {schema}.survey_queues_on_node({schema}.claim_request, {schema}.claim_cursor, timestamptz);
DROP FUNCTION IF EXISTS {schema}.choose_by_turns({schema}.claim_request, {schema}.held_lane[], {schema}.claim_cursor);
DROP FUNCTION IF EXISTS {schema}.choose_by_turns_on_node({schema}.claim_request, {schema}.held_lane[], {schema}.claim_cursor);
DROP FUNCTION IF EXISTS {schema}.serve_backlog({schema}.claim_request, {schema}.claim_queue, int, timestamptz);
DROP FUNCTION IF EXISTS {schema}.serve_backlog_on_node({schema}.claim_request, {schema}.claim_queue, int, timestamptz);
DROP FUNCTION IF EXISTS {schema}.enqueue_keyed_on_node(
  text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean, boolean, text, double precision, text,
  double precision, timestamptz, text);
DROP FUNCTION IF EXISTS {schema}.enqueue_from_coordinator(
  text, json, int, double precision, text, text, timestamptz, boolean, double precision, text, double precision, text);

-- `enqueue` and `enqueue_keyed` get more parameters. The old functions stay under other names, and call the new ones. A DROP would fail
-- each call that waits for this transaction. Also, a view, a rule or an SQL-standard body is bound to the function itself, not to its name.
DO LANGUAGE plpgsql $venturi_enqueue$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  old     record;
  command text;
BEGIN
  FOR old IN
    SELECT p.oid, p.proname AS name, w.types, w.more, pg_catalog.pg_get_function_arguments(p.oid) AS arguments,
      pg_catalog.pg_get_function_result(p.oid) AS result,
      (SELECT string_agg('$' || n, ', ' ORDER BY n) FROM generate_series(1, p.pronargs) n) AS passed
    FROM (VALUES
      ('enqueue', 'text, json, integer, double precision, text, text, timestamp with time zone, boolean, double precision, text, '
                  'double precision, text',
       'debounce double precision DEFAULT NULL, debounce_at_most double precision DEFAULT NULL, until_ended boolean DEFAULT false'),
      ('enqueue_keyed', 'text, json, integer, double precision, timestamp with time zone, text, text, text, json, bigint[], boolean, '
                        'boolean, text, double precision, text, double precision, timestamp with time zone, text',
       'debounce_at_most double precision DEFAULT NULL, until_ended boolean DEFAULT false')) w (name, types, more)
    JOIN pg_catalog.pg_proc p ON p.pronamespace = home AND p.proname = w.name AND pg_catalog.oidvectortypes(p.proargtypes) = w.types
  LOOP
    EXECUTE format('ALTER FUNCTION %s.%s(%s) RENAME TO %2$s_16', home, old.name, old.types);
    -- functions.sql gives the new one its body.
    EXECUTE format('CREATE FUNCTION %s.%s(%s) RETURNS %s LANGUAGE plpgsql AS ''BEGIN END''',
                   home, old.name, regexp_replace(old.arguments, '(?=, OUT |$)', ', ' || old.more), old.result);
    EXECUTE format('CREATE OR REPLACE FUNCTION %s.%s_16(%s) RETURNS %s LANGUAGE sql VOLATILE RETURN %1$s.%2$s(%5$s)',
                   home, old.name, old.arguments, old.result, old.passed);
    EXECUTE format('COMMENT ON FUNCTION %s IS %L', old.oid::regprocedure,
                   format('The function %s of version 16. You may drop it if nothing depends on it.', old.name));
    -- The new one gets the privileges of the old one, and no others.
    FOR command IN
      WITH acl AS (
        SELECT p.oid::regprocedure AS function, a.grantee = p.proowner AS is_owner, a.is_grantable,
          coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS who
        FROM pg_catalog.pg_proc p, pg_catalog.aclexplode(coalesce(p.proacl, pg_catalog.acldefault('f', p.proowner))) a
        WHERE p.oid = old.oid OR p.pronamespace = home AND p.proname = old.name
          AND pg_catalog.oidvectortypes(p.proargtypes) LIKE old.types || ', %double precision, boolean')
      SELECT c.command FROM (
        SELECT 1, format('REVOKE ALL ON FUNCTION %s FROM %s', n.function, n.who) FROM acl n WHERE n.function <> old.oid AND NOT n.is_owner
        UNION
        SELECT 2, format('GRANT EXECUTE ON FUNCTION %s TO %s%s', n.function, o.who, CASE WHEN o.is_grantable THEN ' WITH GRANT OPTION' END)
        FROM acl n, acl o WHERE n.function <> old.oid AND o.function = old.oid) c (turn, command)
      ORDER BY c.turn
    LOOP
      EXECUTE command;
    END LOOP;
  END LOOP;
END
$venturi_enqueue$;

-- Empties the tables of a schema, and restarts its sequences.
-- Unlike DELETE, TRUNCATE leaves no dead rows and fires none of our triggers.
DO $$
DECLARE
  used     regclass;
  -- There the rows are on another server, so the size of a table says nothing.
  is_citus boolean := to_regclass('pg_dist_node') IS NOT NULL;
  long_ago timestamptz := now() - interval '1 year';
  members  oid[] := ARRAY(
    SELECT objid
    FROM pg_depend
    WHERE refclassid = 'pg_namespace'::regclass AND refobjid = '{schema}'::regnamespace);
BEGIN
  SET LOCAL lock_timeout = '1s';
  FOR used IN
    SELECT oid
    FROM pg_class
    WHERE oid = ANY (members) AND relkind = 'r' AND relname NOT IN ('migration', 'id_range')
  LOOP
    IF is_citus OR pg_relation_size(used) > 0 THEN
      EXECUTE format('TRUNCATE %s', used);
    END IF;
  END LOOP;
  -- Each `advance` moves this time back, so many tests together could take it out of range.
  UPDATE {schema}.migration SET applied_at = now() WHERE applied_at < long_ago;
  PERFORM setval(oid, 1, false)
  FROM pg_class
  WHERE oid = ANY (members) AND relkind = 'S';
END $$

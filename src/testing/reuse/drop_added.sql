-- Drops the tables and other objects that a schema has got since members.sql has listed it.
DO $$
DECLARE
  added record;
BEGIN
  SET LOCAL lock_timeout = '1s';
  LOOP
    -- One at a time, because each may take others along, as a table does its sequence.
    SELECT replace(object.type, 'composite type', 'type') AS type, object.identity INTO added
    FROM pg_depend member, pg_identify_object(member.classid, member.objid, 0) object
    WHERE member.refclassid = 'pg_namespace'::regclass
      AND member.refobjid = '{schema}'::regnamespace
      AND member.objid <> ALL ('{members}'::oid[])
    -- An identity column keeps its sequence from being dropped first.
    ORDER BY object.type = 'sequence'
    LIMIT 1;
    EXIT WHEN NOT FOUND;
    EXECUTE format('DROP %s %s CASCADE', added.type, added.identity);
  END LOOP;
END $$

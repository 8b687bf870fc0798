-- A superuser, or a member of the owner, may run the migration. The owner of the tables gets what it has added.
-- Otherwise that role could neither use the new tables nor run the next migration.
-- In two cases, the objects keep their owner and the tables' owners get all privileges on them:
--   The owner may not create objects in the schema.
--   Our objects have several owners. A trigger that runs as one of them could not use the objects of the others.
DO LANGUAGE plpgsql $venturi_give$
DECLARE
  own_schema CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  owners     CONSTANT regrole[] := pg_catalog.current_setting('venturi.table_owners')::oid[];
  runner     CONSTANT regrole :=
    (SELECT r.oid FROM pg_catalog.pg_roles r WHERE r.rolname = current_user);
  others     CONSTANT text :=
    pg_catalog.array_to_string(pg_catalog.array_remove(owners, runner), ', ');
  gives      CONSTANT boolean := pg_catalog.current_setting('venturi.has_one_owner')::boolean
    AND (pg_catalog.has_schema_privilege(owners[1], own_schema, 'CREATE')
      OR (SELECT r.rolsuper FROM pg_catalog.pg_roles r WHERE r.oid = runner));
  object     text;
BEGIN
  FOR object IN
    SELECT pg_catalog.concat('TABLE ' || c.oid::regclass, 'FUNCTION ' || p.oid::regprocedure, 'TYPE ' || t.oid::regtype)
    FROM pg_catalog.pg_depend d
    LEFT JOIN pg_catalog.pg_class c ON d.classid = 'pg_catalog.pg_class'::regclass AND c.oid = d.objid
    LEFT JOIN pg_catalog.pg_proc p ON d.classid = 'pg_catalog.pg_proc'::regclass AND p.oid = d.objid
    LEFT JOIN pg_catalog.pg_type t ON d.classid = 'pg_catalog.pg_type'::regclass AND t.oid = d.objid
    WHERE d.refclassid = 'pg_catalog.pg_namespace'::regclass AND d.refobjid = own_schema
      AND others <> ''
      AND d.objid <> ALL (pg_catalog.current_setting('venturi.old_objects')::oid[]) AND coalesce(c.relowner, p.proowner, t.typowner) = runner
    -- The sequence of a column changes its owner only with its table.
    ORDER BY c.relkind = 'S'
  LOOP
    EXECUTE pg_catalog.format(CASE WHEN gives THEN 'ALTER %s OWNER TO %s' ELSE 'GRANT ALL ON %s TO %s' END, object, others);
  END LOOP;
END
$venturi_give$;

-- Notes the objects that the schema has before the migration, for give_to_owner.sql.
DO LANGUAGE plpgsql $venturi_keep_objects$
BEGIN
  PERFORM pg_catalog.set_config('venturi.old_objects', ARRAY(
    SELECT d.objid FROM pg_catalog.pg_depend d
    WHERE d.refclassid = 'pg_catalog.pg_namespace'::regclass AND d.refobjid = pg_catalog.to_regnamespace(E'{schema_in_text}'))::text, true);
END
$venturi_keep_objects$;

-- Notes for give_to_owner.sql which objects the schema has before the migration, and who owns ours.
DO LANGUAGE plpgsql $venturi_keep_objects$
DECLARE
  own_schema CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  names      CONSTANT name[] := ARRAY[{names}];
  owners     CONSTANT oid[] := ARRAY(
    SELECT DISTINCT c.relowner FROM pg_catalog.pg_class c
    WHERE c.relnamespace = own_schema AND c.relname = ANY (names));
BEGIN
  PERFORM pg_catalog.set_config('venturi.old_objects', ARRAY(
    SELECT d.objid FROM pg_catalog.pg_depend d
    WHERE d.refclassid = 'pg_catalog.pg_namespace'::regclass
      AND d.refobjid = own_schema)::text, true);
  PERFORM pg_catalog.set_config('venturi.table_owners', owners::text, true);
  PERFORM pg_catalog.set_config('venturi.has_one_owner', (pg_catalog.cardinality(owners) = 1 AND NOT EXISTS (
    SELECT FROM pg_catalog.pg_proc p
    WHERE p.pronamespace = own_schema AND p.proname = ANY (names)
      AND p.proowner <> owners[1]))::text, true);
END
$venturi_keep_objects$;

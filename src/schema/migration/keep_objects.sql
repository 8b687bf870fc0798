-- Notes for give_to_owner.sql which objects the schema has before the migration, and whether ours have a single owner.
DO LANGUAGE plpgsql $venturi_keep_objects$
DECLARE
  home  CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  names CONSTANT name[] := ARRAY[{names}];
BEGIN
  PERFORM pg_catalog.set_config('venturi.old_objects', ARRAY(
    SELECT d.objid FROM pg_catalog.pg_depend d WHERE d.refclassid = 'pg_catalog.pg_namespace'::regclass AND d.refobjid = home)::text, true);
  PERFORM pg_catalog.set_config('venturi.has_one_owner', (pg_catalog.count(*) = 1)::text, true)
  FROM (SELECT c.relowner FROM pg_catalog.pg_class c WHERE c.relnamespace = home AND c.relname = ANY (names)
        UNION SELECT p.proowner FROM pg_catalog.pg_proc p WHERE p.pronamespace = home AND p.proname = ANY (names)) o;
END
$venturi_keep_objects$;

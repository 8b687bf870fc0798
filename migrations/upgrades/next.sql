-- The upgrade of the next release begins with these statements. They drop what the last upgrade has
-- left in the database for the programs of schema 51. A new schema has none of it.
--
-- src/schema/leftovers.rs reads this file, so that the doctor takes nothing here for a foreign
-- object. So write the types of parameters as src/schema/inventory.txt does.

-- A call that has waited for the upgrade goes on with its old body, which may call these.
DROP FUNCTION IF EXISTS
  {schema}.awaits_new_workers(text),
  {schema}.awaits_new_workers_on_node(text),
  {schema}.insert_next_jobs(json),
  {schema}.insert_next_jobs_on_node(json),
  {schema}.would_waste_start(text, text[]),
  {schema}.would_waste_start_on_node(text, text[]);

-- A column stays if something of the user's depends on it, such as a view with SELECT *.
DO LANGUAGE plpgsql $venturi_columns$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('ALTER TABLE %s DROP COLUMN %I', own.oid::regclass, unused.column_name)
    FROM (VALUES
      ('schedule', 'confirmed_at')) unused (table_name, column_name)
    JOIN pg_catalog.pg_class own
      ON own.relnamespace = home AND own.relname = unused.table_name
    JOIN pg_catalog.pg_attribute field
      ON field.attrelid = own.oid AND field.attname = unused.column_name
    WHERE NOT EXISTS (
      SELECT FROM pg_catalog.pg_depend need
      WHERE need.refclassid = 'pg_catalog.pg_class'::regclass
        AND need.refobjid = own.oid
        AND need.refobjsubid = field.attnum)
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_columns$;

-- The name of a setting in which a transaction notes something about this schema. One transaction
-- may use several schemas, whose IDs and kinds have nothing to do with each other.
CREATE OR REPLACE FUNCTION {schema}.setting_of_schema(name text) RETURNS text
LANGUAGE sql STABLE
AS $venturi_setting_of_schema$
  SELECT 'venturi.' || name || '_' || to_hex(hashtextextended((current_schemas(false))[2], 0))
$venturi_setting_of_schema$;

-- A new schema grants no table to anyone. The function `grant_role` does that for each role.
--
-- But default privileges may have opened the tables to a role, and such setups often leave out
-- sequences. A role that may work on jobs also has to draw the IDs of children.
DO LANGUAGE plpgsql $venturi_sequence$
DECLARE
  own_schema CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  role_name  text;
BEGIN
  FOR role_name IN
    SELECT coalesce(nullif(granted.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class own, pg_catalog.aclexplode(own.relacl) granted
    WHERE own.relnamespace = own_schema
      AND own.relname = 'live'
      AND granted.grantee <> own.relowner
      AND granted.privilege_type = 'DELETE'
  LOOP
    EXECUTE pg_catalog.format('GRANT USAGE ON SEQUENCE %s.job_id TO %s', own_schema, role_name);
  END LOOP;
END
$venturi_sequence$;

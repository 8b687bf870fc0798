-- Safe before the new code. Workers of version 10 store their limits as before, but can't remove those that a newer worker holds.

ALTER TABLE {schema}.limits ADD COLUMN held_until timestamptz;
COMMENT ON COLUMN {schema}.limits.held_until IS
  'Workers that declare these limits renew this time. Until then a DELETE leaves the row alone. NULL: none holds it';

-- lane_functions.sql replaces it.
CREATE FUNCTION {schema}.keep_held_limits() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN OLD; END';
CREATE TRIGGER keep_held_limits BEFORE DELETE ON {schema}.limits
  FOR EACH ROW EXECUTE FUNCTION {schema}.keep_held_limits();

-- Workers need these privileges for the children of a job, and docs/security.md of version 10 did not name them.
DO LANGUAGE plpgsql $venturi_workers$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
    GROUP BY a.grantee
    HAVING array_agg(a.privilege_type || ' ' || c.relname)
      @> ARRAY['UPDATE live', 'DELETE live', 'INSERT finished', 'DELETE journal', 'SELECT kind_state']
  LOOP
    EXECUTE format('GRANT SELECT ON %s.jobs TO %s', home, who);
    EXECUTE format('GRANT USAGE ON SEQUENCE %s.job_id TO %s', home, who);
  END LOOP;
END
$venturi_workers$;

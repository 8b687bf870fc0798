-- Safe before the new code. Older workers count all failures of a job, and run a successor like any other job.

ALTER TABLE {schema}.declaration ADD in_a_row boolean NOT NULL DEFAULT false;
ALTER TABLE {schema}.policy ADD in_a_row boolean NOT NULL DEFAULT false;
COMMENT ON COLUMN {schema}.policy.in_a_row IS 'True: a run that stores a new step or pauses resets the failures of its job';

-- A worker that hands a job over stores rows in `once`, and moves signals in `journal`. Only workers could delete rows of `once`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'once' AND a.grantee <> c.relowner AND a.privilege_type = 'DELETE'
  LOOP
    EXECUTE format('GRANT INSERT ON %s.once TO %s', home, who);
    EXECUTE format('GRANT UPDATE ON %s.journal TO %s', home, who);
  END LOOP;
END
$venturi_roles$;

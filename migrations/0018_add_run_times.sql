-- Safe before the new code. The runs of older workers have no known beginning.

ALTER TABLE {schema}.journal ADD COLUMN claimed_at timestamptz;
ALTER TABLE {schema}.finished ADD COLUMN claimed_at timestamptz;
COMMENT ON COLUMN {schema}.journal.claimed_at IS 'When the run began that this entry ends';
COMMENT ON COLUMN {schema}.finished.claimed_at IS 'When the run began that has ended the job';
COMMENT ON TABLE {schema}.throughput IS
  'How many runs of each kind ended in each minute. Workers count them. Rows of more than a day ago are deleted.';

-- Jobs that have ended a run, so a backlog hides no retry and no wait. A first claim adds no entry.
CREATE INDEX live_again ON {schema}.live ((failure_count > 0), id) WHERE run_count > (state = 2)::int;

-- A search finds jobs by their once keys.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  who  text;
BEGIN
  FOR who IN
    SELECT coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'live' AND a.grantee <> c.relowner AND a.privilege_type = 'SELECT'
  LOOP
    EXECUTE format('GRANT SELECT ON %s.once TO %s', home, who);
  END LOOP;
END
$venturi_roles$;

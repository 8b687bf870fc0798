-- Gives a schema another name. Whoever still uses the old one fails, as if it had been dropped.
DO $$
DECLARE
  member record;
BEGIN
  ALTER SCHEMA {schema} RENAME TO {new_name};
  -- A function's search_path is text, so it doesn't follow.
  FOR member IN
    SELECT p.oid::regprocedure AS signature, substr(setting, length('search_path=') + 1) AS path
    FROM pg_proc p, unnest(p.proconfig) setting
    WHERE p.oid = ANY ('{members}'::oid[]) AND starts_with(setting, 'search_path=')
  LOOP
    EXECUTE format('ALTER FUNCTION %s SET search_path = %s',
                   member.signature, replace(member.path, '{schema}', '{new_name}'));
  END LOOP;
END $$

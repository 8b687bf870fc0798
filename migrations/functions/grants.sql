-- The privileges on the functions. `migrate` runs this file last.
DO LANGUAGE plpgsql $venturi_grants$
DECLARE
  own_schema CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command    text;
BEGIN
  FOR command IN
    WITH ours AS (
      SELECT p.oid::regprocedure AS function, p.proname, p.prosecdef AND p.prorettype = 'trigger'::regtype AS is_guarded,
        pg_catalog.has_function_privilege('public', p.oid, 'EXECUTE') AS is_public
      FROM pg_catalog.pg_proc p
      -- The schema may hold functions of others.
      WHERE p.pronamespace = own_schema AND (
        format('%s(%s)', replace(p.proname, '_on_node', ''),
          replace(pg_catalog.oidvectortypes(p.proargtypes), own_schema || '.', ''))
          = ANY (ARRAY[{functions}])
        OR p.proname = ANY (ARRAY[{cluster_functions}]) AND EXISTS (SELECT FROM {schema}.list_shards())))
    -- Some triggers have the rights of their owner. No role may attach them to a table of its own.
    SELECT format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', o.function) FROM ours o WHERE o.is_guarded
      -- Citus sends this command to its nodes without the quotes of the schema's name.
      AND NOT (starts_with(own_schema::text, '"') AND EXISTS (SELECT FROM {schema}.list_shards()))
    UNION
    -- Default privileges may keep new functions from PUBLIC. Workers and the view `jobs` call them.
    SELECT format('GRANT EXECUTE ON FUNCTION %s TO %s', o.function, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'))
    FROM ours o, pg_catalog.pg_class t, pg_catalog.aclexplode(t.relacl) a
    WHERE NOT o.is_guarded AND NOT o.is_public AND o.proname !~ '^(enqueue|current_trace)'
      AND t.relnamespace = own_schema AND t.relname IN ('live', 'jobs')
      AND a.privilege_type = 'SELECT'
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_grants$;

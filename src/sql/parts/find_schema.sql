-- find_schema: which schema does this session mean, and has Citus distributed it?
--
-- That is the first one of venturi on the search_path, or else the default one. The server passes
-- over a schema that the role may not use. So this reads the setting itself, and a forgotten grant
-- is an error instead of a job in another schema.
-- Rows: none if venturi is installed in neither.
SELECT name, to_regproc(format('%I.run_on_node', name)) IS NOT NULL AS is_distributed,
  to_regnamespace('venturi') IS NOT NULL AS has_default
FROM (
  SELECT coalesce(
    (SELECT named.nspname::text
     FROM regexp_matches(current_setting('search_path'), '"((?:[^"]|"")+)"|([^",[:space:]]+)', 'g')
       WITH ORDINALITY path (parts, nth)
     CROSS JOIN coalesce(replace(path.parts[1], '""', '"'), lower(path.parts[2])) entry
     JOIN pg_catalog.pg_namespace named
       ON named.nspname = CASE entry WHEN '$user' THEN current_user ELSE entry::name END
     JOIN pg_catalog.pg_class own ON own.relnamespace = named.oid AND own.relname = 'finished_age'
     ORDER BY path.nth
     LIMIT 1),
    {first_on_path},
    CASE WHEN to_regclass('venturi.finished_age') IS NOT NULL THEN 'venturi' END)
  OFFSET 0) meant (name)
WHERE name IS NOT NULL

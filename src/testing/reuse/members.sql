-- The objects that a schema has now, as the text of an oid[].
SELECT array_agg(objid)::text
FROM pg_depend
WHERE refclassid = 'pg_namespace'::regclass AND refobjid = '{schema}'::regnamespace

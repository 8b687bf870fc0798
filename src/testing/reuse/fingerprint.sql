-- A text that changes with each definition, privilege and statistic of a schema, and with its list
-- of migrations. A changed row has a new `xmin`. Only VACUUM and ANALYZE write in place, to
-- `reltuples`.
-- No index of `pg_class` begins with the schema, and it is full of the dead rows of other tests.
-- So `pg_depend` leads the way.
WITH member AS (
  SELECT objid
  FROM pg_depend
  WHERE refclassid = 'pg_namespace'::regclass AND refobjid = '{schema}'::regnamespace),
relation AS (
  SELECT oid, xmin, reltuples
  FROM pg_class
  WHERE oid = ANY (ARRAY(
    SELECT objid FROM member
    UNION ALL SELECT indexrelid FROM pg_index WHERE indrelid = ANY (ARRAY(TABLE member))
    UNION ALL SELECT typrelid FROM pg_type WHERE oid = ANY (ARRAY(TABLE member)))))
SELECT concat(
  ARRAY(SELECT xmin FROM pg_namespace WHERE nspname = '{schema}'),
  ARRAY(TABLE member),
  ARRAY(SELECT relation FROM relation ORDER BY oid),
  ARRAY(SELECT xmin FROM pg_proc WHERE oid = ANY (ARRAY(TABLE member))),
  ARRAY(SELECT xmin FROM pg_depend
        WHERE refclassid = 'pg_class'::regclass AND refobjid = ANY (oids)),
  ARRAY(SELECT xmin FROM pg_attribute WHERE attrelid = ANY (oids)),
  ARRAY(SELECT xmin FROM pg_constraint WHERE conrelid = ANY (oids)),
  ARRAY(SELECT xmin FROM pg_index WHERE indexrelid = ANY (oids)),
  ARRAY(SELECT xmin FROM pg_trigger WHERE tgrelid = ANY (oids)),
  ARRAY(SELECT xmin FROM pg_sequence WHERE seqrelid = ANY (oids)),
  -- `advance` changes `applied_at`.
  ARRAY(SELECT (version, compatible_from) FROM {schema}.migration ORDER BY version))
FROM (SELECT array_agg(oid) AS oids FROM relation) relations

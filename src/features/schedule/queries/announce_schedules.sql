-- announce_schedules: write the schedules of a worker's code into its row, if it has one by now.
--   $1 worker text  $2 names text[]  $3 definitions text[]  $4 revisions int[]
--   $5 kinds text[]  $6 lanes text[]
-- Rows: one if it has written them: name.
-- Locks: the worker's row.  Index: worker_pkey.
UPDATE {schema}.worker own
SET schedules = (
  SELECT coalesce(jsonb_object_agg(given.name, jsonb_build_object(
    'hash', hashtextextended(given.declared, given.revision),
    'kind', given.kind,
    'lane', given.lane)), '{}')
  FROM unnest($2::text[], $3::text[], $4::int[], $5::text[], $6::text[])
    given (name, declared, revision, kind, lane))
WHERE own.name = $1::text AND own.schedules IS NULL
RETURNING own.name

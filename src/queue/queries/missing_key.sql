-- missing_key: does one of these jobs lack a key that each task of its kind has?
--   $1 kinds text[]  $2 has_dedup_key bool[]  $3 has_once_key bool[]
-- Rows: none, or one: kind text, is_unique bool (it lacks the unique key, not the dedup key).
-- Locks: none.  Index: policy_pkey.
SELECT job.kind, missing.key = 'unique' AS is_unique
FROM unnest($1::text[], $2::bool[], $3::bool[]) job (kind, has_dedup_key, has_once_key),
  {schema}.missing_key(job.kind, job.has_dedup_key, job.has_once_key) missing (key)
WHERE missing.key IS NOT NULL
LIMIT 1

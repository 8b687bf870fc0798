-- job_of_key: the job with a once key. It finds the same job as a signal does.
--   $1 kinds text[] (the kind, and then its former names)  $2 key text
-- Rows: at most one: id bigint. The job may be gone.  Locks: none.  Index: once_pkey.
SELECT o.job_id AS id
FROM unnest($1::text[]) WITH ORDINALITY k (kind, nth)
CROSS JOIN LATERAL (SELECT o.job_id FROM {schema}.once o WHERE o.kind = k.kind AND o.key = $2::text OFFSET 0) o
ORDER BY k.nth
LIMIT 1

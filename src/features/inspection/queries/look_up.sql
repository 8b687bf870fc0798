-- look_up: the jobs with exactly this id or once key, the current job of that id's chain,
--   and the unfinished ones with this dedup key.
--   $1 id bigint (NULL: none)  $2 key text
-- Rows: id bigint, at most 20. The job may be gone.  Locks: none.  Index: once_pkey and live_dedup, twice for each kind.
WITH RECURSIVE with_once (kind) AS (
  (SELECT o.kind FROM {schema}.once o ORDER BY o.kind, o.key LIMIT 1)
  UNION ALL
  SELECT (SELECT o.kind FROM {schema}.once o WHERE o.kind > k.kind ORDER BY o.kind, o.key LIMIT 1) FROM with_once k WHERE k.kind IS NOT NULL),
with_dedup (kind) AS (
  SELECT ''::text COLLATE "C"
  UNION ALL
  SELECT (
    SELECT l.kind FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.dedup_key IS NOT NULL AND l.kind > k.kind ORDER BY l.kind, l.dedup_key LIMIT 1)
  FROM with_dedup k WHERE k.kind IS NOT NULL)
SELECT f.id FROM (
  SELECT unnest(ARRAY[$1::bigint, {schema}.current_job($1::bigint)]) WHERE $1::bigint IS NOT NULL
  UNION
  SELECT o.job_id FROM with_once k
  CROSS JOIN LATERAL (SELECT o.job_id FROM {schema}.once o WHERE o.kind = k.kind AND o.key = $2::text OFFSET 0) o
  UNION
  SELECT l.id FROM with_dedup k
  CROSS JOIN LATERAL (
    SELECT l.id FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.kind = k.kind AND l.dedup_key BETWEEN $2::text AND $2::text
    ORDER BY l.dedup_key LIMIT 20) l) f (id)
ORDER BY f.id = $1::bigint DESC, f.id DESC
LIMIT 20

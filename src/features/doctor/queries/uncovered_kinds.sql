-- uncovered_kinds: the kinds of finished jobs that no live worker's retention covers, although some
--   worker has a retention. Such as a kind that the code has dropped, or one of another program.
-- Rows: at most 20: kind text.
-- Locks: none.  Index: declaration_pkey, all of it; finished_age.
-- It knows the kinds of the 10,000 oldest jobs of each status, and those that ANALYZE has seen most
-- often.
WITH covered AS MATERIALIZED (
  SELECT DISTINCT declared.kind FROM {schema}.declaration declared WHERE declared.retains),
kept AS (
  SELECT oldest.kind
  FROM unnest('{{status.completed},{status.dead},{status.cancelled}}'::smallint[]) ended (status)
  CROSS JOIN LATERAL (
    SELECT job.kind
    FROM {schema}.finished job, {hint.in_index_order}
    WHERE job.status BETWEEN ended.status AND ended.status
    ORDER BY job.status, job.finished_at
    LIMIT 10000) oldest
  UNION
  SELECT unnest(stats.most_common_vals::text::text[]) COLLATE "C"
  FROM pg_catalog.pg_class class
  JOIN pg_catalog.pg_namespace space ON space.oid = class.relnamespace
  JOIN pg_catalog.pg_stats stats
    ON stats.schemaname = space.nspname AND stats.tablename = class.relname
  WHERE class.oid = E'{schema_in_text}.finished'::pg_catalog.regclass AND stats.attname = 'kind')
SELECT kept.kind
FROM kept
WHERE EXISTS (SELECT FROM covered) AND kept.kind NOT IN (SELECT kind FROM covered)
ORDER BY kept.kind
LIMIT 20

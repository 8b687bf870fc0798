-- cleanup_kind: delete old jobs of one kind, with their payloads and journals.
--   $1 kind text
--   $2 statuses smallint[] (3 completed, 4 dead, 5 cancelled)  $3 ages float8[]  seconds since the end, at least
--   $4 first bigint  $5 last bigint  only jobs with these ids are read
--   $6 most int      rows
-- Rows: one per status: status smallint, jobs bigint (how many were deleted), next bigint (`first` for the next batch; NULL: the end).
-- Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: finished_pkey, then payload_pkey, journal_pkey.
-- No index has kinds and ages, because each settlement would pay for it. So the batches read all finished jobs.
WITH chosen AS MATERIALIZED (
  SELECT f.id, f.status
  FROM {schema}.finished f
  WHERE f.id BETWEEN $4::bigint AND $5::bigint AND f.kind = $1::text
    AND f.finished_at < now() - make_interval(secs => ($3::float8[])[array_position($2::smallint[], f.status)])
    {deletable}
  ORDER BY f.id
  LIMIT $6::int
  FOR UPDATE SKIP LOCKED),
{concluded},
{deleted}
SELECT s.status, (SELECT count(*) FROM gone g WHERE g.status = s.status) AS jobs,
  coalesce((SELECT max(g.id) FROM gone g HAVING count(*) >= $6::int),
           (SELECT n.id FROM {schema}.finished n WHERE n.id > $5::bigint ORDER BY n.id LIMIT 1)) AS next
FROM unnest($2::smallint[]) s (status)

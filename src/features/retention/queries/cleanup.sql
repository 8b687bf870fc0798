-- cleanup: delete jobs of one status that ended long ago, the oldest first, with their payloads and journals.
--   $1 status smallint (3 completed, 4 dead, 5 cancelled)  $2 age float8  seconds since the end, at least
--   $3 from float8   seconds since 1970: where an earlier batch stopped; -infinite: begin with the oldest job
--   $4 most int      rows
-- Rows: one: deleted bigint, reached float8 (`from` for the next batch; NULL: nothing was deleted).
-- Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: finished_age, then finished_pkey, payload_pkey, journal_pkey.
-- `from` steps over the index entries of rows that earlier batches have deleted. An old snapshot keeps these entries.
WITH chosen AS MATERIALIZED (
  SELECT f.id, f.status
  FROM {schema}.finished f
  WHERE f.status = $1::smallint AND f.finished_at >= to_timestamp($3::float8)
    AND f.finished_at < now() - make_interval(secs => $2::float8)
    {deletable}
  ORDER BY f.status, f.finished_at
  LIMIT $4::int
  FOR UPDATE SKIP LOCKED),
{concluded},
{deleted}
SELECT count(*) AS deleted, extract(epoch FROM max(g.finished_at))::float8 AS reached FROM gone g

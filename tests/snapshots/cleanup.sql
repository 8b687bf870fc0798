-- cleanup: delete jobs of one status that ended long ago, the oldest first, with their payloads and journals.
--   $1 status smallint (3 completed, 4 dead, 5 cancelled)  $2 age float8  seconds since the end, at least
--   $3 from float8   seconds since 1970: where an earlier batch stopped; -infinite: begin with the oldest job
--   $4 most int      rows
-- Rows: one: deleted bigint, reached float8 (`from` for the next batch; NULL: nothing was deleted).
-- Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: finished_age, then finished_pkey, payload_pkey, journal_pkey.
-- `from` steps over the index entries of rows that earlier batches have deleted. An old snapshot keeps these entries.
WITH chosen AS MATERIALIZED (
  SELECT f.id, f.status
  FROM "venturi".finished f
  WHERE f.status = $1::smallint AND f.finished_at >= to_timestamp($3::float8)
    AND f.finished_at < now() - make_interval(secs => $2::float8)
    -- A parent may still read the results of its children, also after a requeue. A dead job stops its lane until an operator decides about it.
    AND (f.parent IS NULL OR NOT EXISTS (SELECT 1 FROM "venturi".live p WHERE p.id = f.parent OFFSET 0)
      AND NOT EXISTS (SELECT 1 FROM "venturi".finished p WHERE p.id = f.parent AND p.status + 0 > 3 OFFSET 0))
    AND CASE WHEN f.status = 4 AND f.lane > '' AND f.cancel_requested_at IS NULL
      THEN NOT "venturi".stops_lane(f.kind, f.lane, f.finished_at) ELSE true END
  ORDER BY f.status, f.finished_at
  LIMIT $4::int
  FOR UPDATE SKIP LOCKED),
-- The `chosen` jobs, after a last look at the signals of those that have not completed.
old AS MATERIALIZED (
  SELECT CASE c.status WHEN 3 THEN c.id ELSE "venturi".conclude_failed_job(c.id) END AS id
  FROM chosen c),
gone AS (
  DELETE FROM "venturi".finished f WHERE f.id = ANY (ARRAY(SELECT o.id FROM old o)) RETURNING f.id, f.status, f.finished_at),
bodies AS (
  DELETE FROM "venturi".payload p WHERE p.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
outputs AS (
  DELETE FROM "venturi".output o WHERE o.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
entries AS (
  DELETE FROM "venturi".journal e WHERE e.job_id = ANY (ARRAY(SELECT g.id FROM gone g)))
SELECT count(*) AS deleted, extract(epoch FROM max(g.finished_at))::float8 AS reached FROM gone g

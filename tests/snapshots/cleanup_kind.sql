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
  FROM "venturi".finished f
  WHERE f.id BETWEEN $4::bigint AND $5::bigint AND f.kind = $1::text
    AND f.finished_at < now() - make_interval(secs => ($3::float8[])[array_position($2::smallint[], f.status)])
    -- A parent may still read the results of its children, also after a requeue. A dead job stops its lane until an operator decides about it.
    AND (f.parent IS NULL OR NOT EXISTS (SELECT 1 FROM "venturi".live p WHERE p.id = f.parent OFFSET 0)
      AND NOT EXISTS (SELECT 1 FROM "venturi".finished p WHERE p.id = f.parent AND p.status + 0 > 3 OFFSET 0))
    AND CASE WHEN f.status = 4 AND f.lane > '' AND f.cancel_requested_at IS NULL
      THEN NOT "venturi".stops_lane(f.kind, f.lane, f.finished_at) ELSE true END
  ORDER BY f.id
  LIMIT $6::int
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
SELECT s.status, (SELECT count(*) FROM gone g WHERE g.status = s.status) AS jobs,
  coalesce((SELECT max(g.id) FROM gone g HAVING count(*) >= $6::int),
           (SELECT n.id FROM "venturi".finished n WHERE n.id > $5::bigint ORDER BY n.id LIMIT 1)) AS next
FROM unnest($2::smallint[]) s (status)

-- erase_jobs: delete finished jobs with all that they have left, and what is left of jobs that were deleted before.
--   $1 ids bigint[]
-- Rows: one per id: job, answer, kind (of a job that was deleted now), once_keys bigint, parent bigint. The answers are:
--   0 gone   1 running   2 locked, or pending again   3 its parent is unfinished   4 it has children
-- Locks: the jobs FOR UPDATE SKIP LOCKED, in the order of their ids. It waits only for their once keys.
-- Index: finished_pkey, live_pkey, live_children, finished_children, payload_pkey, journal_pkey, output_pkey, once_job, requeue_marker_job.
WITH asked AS MATERIALIZED (
  SELECT i.id, f.kind, f.parent,
    CASE WHEN l.state = 2 THEN 1
         WHEN l.state IS NOT NULL THEN 2
         WHEN f.kind IS NULL THEN 0
         WHEN EXISTS (SELECT FROM "venturi".live p WHERE p.id = f.parent OFFSET 0) THEN 3
         WHEN coalesce(
           (SELECT c.id FROM "venturi".live c, generate_series(1, (SELECT 1)) in_order
            WHERE c.parent BETWEEN i.id AND i.id ORDER BY c.parent, c.id LIMIT 1),
           (SELECT c.id FROM "venturi".finished c, generate_series(1, (SELECT 1)) in_order
            WHERE c.parent BETWEEN i.id AND i.id ORDER BY c.parent, c.id LIMIT 1)) IS NOT NULL THEN 4 END AS answer
  FROM (SELECT DISTINCT unnest($1::bigint[])) i (id)
  LEFT JOIN LATERAL (SELECT l.state FROM "venturi".live l WHERE l.id = i.id OFFSET 0) l ON true
  LEFT JOIN LATERAL (SELECT f.kind, f.parent FROM "venturi".finished f WHERE f.id = i.id OFFSET 0) f ON true
  ORDER BY i.id),
old AS MATERIALIZED (
  SELECT f.id FROM asked a
  CROSS JOIN LATERAL (SELECT f.id FROM "venturi".finished f WHERE f.id = a.id AND a.answer IS NULL FOR UPDATE SKIP LOCKED) f),
gone AS (
  DELETE FROM "venturi".finished f WHERE f.id = ANY (ARRAY(SELECT o.id FROM old o)) RETURNING f.id, f.status, f.finished_at),
bodies AS (
  DELETE FROM "venturi".payload p WHERE p.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
outputs AS (
  DELETE FROM "venturi".output o WHERE o.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
entries AS (
  DELETE FROM "venturi".journal e WHERE e.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
-- A parent's journal has a copy of how its children have ended. Once it has completed, no run reads that again.
copies AS (
  DELETE FROM "venturi".journal e
  WHERE e.job_id = ANY (ARRAY(
      SELECT DISTINCT a.parent FROM asked a
      WHERE a.id IN (SELECT g.id FROM gone g) AND (SELECT p.status FROM "venturi".finished p WHERE p.id = a.parent) = 3))
    AND coalesce(e.copies_children, "venturi".reads_as_ends(e.event, e.part_of, e.attachment))),
earlier_outputs AS (
  DELETE FROM "venturi".output o WHERE o.job_id = ANY (ARRAY(SELECT a.id FROM asked a WHERE a.answer = 0))),
erased AS (
  SELECT gone.id FROM gone
  UNION ALL
  SELECT asked.id FROM asked WHERE asked.answer = 0),
markers AS (
  DELETE FROM "venturi".requeue_marker marker
  WHERE marker.job_id = ANY (ARRAY(TABLE erased))),
keys AS (
  DELETE FROM "venturi".once own
  WHERE own.job_id = ANY (ARRAY(TABLE erased))
  RETURNING own.job_id, "venturi".is_once_key(own.key))
SELECT a.id AS job, coalesce(a.answer, CASE WHEN a.id IN (SELECT g.id FROM gone g) THEN 0 ELSE 2 END)::smallint AS answer,
  a.kind, a.parent, (SELECT count(*) FROM keys k WHERE k.job_id = a.id AND k.is_once_key) AS once_keys
FROM asked a
ORDER BY a.id DESC

-- delete: delete finished jobs, with their payloads and journals.
--   $1 ids bigint[]  $2 statuses smallint[] (which this call may touch: 3 completed, 4 dead, 5 cancelled)
-- Once keys stay, so a repeated call still stores no second job.
-- Rows: one per id: job, answer, held_up. The last one is the kind of a dead job that may have stopped its lane.
--   0 deleted   1 not finished   2 not there   3 busy: another transaction holds the row, or has just changed it; try again later
--   4 not touched, because of its status
-- Locks: FOR UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: finished_pkey, live_pkey, payload_pkey, journal_pkey.
-- A person may have written an id into both tables. Such a job may still run, so it counts as not finished.
WITH asked AS MATERIALIZED (SELECT DISTINCT i.id FROM unnest($1::bigint[]) i (id) ORDER BY i.id),
chosen AS MATERIALIZED (
  SELECT f.id, f.status
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT f.* FROM "venturi".finished f
    WHERE f.id = a.id AND f.status + 0 = ANY ($2::smallint[])
      AND NOT EXISTS (SELECT 1 FROM "venturi".live l WHERE l.id = f.id OFFSET 0)
    FOR UPDATE SKIP LOCKED) f),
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
SELECT a.id AS job,
  CASE WHEN g.id IS NOT NULL THEN 0
       WHEN EXISTS (SELECT 1 FROM "venturi".live l WHERE l.id = a.id OFFSET 0) THEN 1
       WHEN f.id IS NULL THEN 2
       WHEN f.status = ANY ($2::smallint[]) THEN 3
       ELSE 4 END::smallint AS answer,
  CASE WHEN g.status = 4 AND f.lane > '' THEN f.kind END AS held_up
FROM asked a
LEFT JOIN gone g ON g.id = a.id
LEFT JOIN LATERAL (SELECT f.* FROM "venturi".finished f WHERE f.id = a.id OFFSET 0) f ON true

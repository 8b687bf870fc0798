-- forget_children: delete the completed children of jobs that were deleted when they completed, and the children of those.
--   $1 parents bigint[]
-- Rows: none.  Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: finished_children, then finished_pkey, payload_pkey, journal_pkey.
WITH RECURSIVE family (id) AS (
  SELECT i.id FROM unnest($1::bigint[]) i (id)
  UNION
  SELECT c.id FROM family p
  CROSS JOIN LATERAL (
    SELECT c.id FROM "venturi".finished c, generate_series(1, (SELECT 1)) in_order
    WHERE c.parent BETWEEN p.id AND p.id AND c.status + 0 = 3
    ORDER BY c.parent, c.id LIMIT (SELECT NULL::int)) c),
old AS MATERIALIZED (SELECT f.id FROM "venturi".finished f WHERE f.id = ANY (ARRAY(SELECT m.id FROM family m)) FOR UPDATE SKIP LOCKED),
gone AS (
  DELETE FROM "venturi".finished f WHERE f.id = ANY (ARRAY(SELECT o.id FROM old o)) RETURNING f.id, f.status, f.finished_at),
bodies AS (
  DELETE FROM "venturi".payload p WHERE p.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
outputs AS (
  DELETE FROM "venturi".output o WHERE o.job_id = ANY (ARRAY(SELECT g.id FROM gone g))),
entries AS (
  DELETE FROM "venturi".journal e WHERE e.job_id = ANY (ARRAY(SELECT g.id FROM gone g)))
SELECT FROM gone WHERE false

-- window_end: how far find can search upwards from an id, so that it reads few rows of each index.
--   $1 statuses smallint[]  $2 from bigint  $3 look int  $4 parent bigint  $5 has_run bool   as find
-- Rows: one: below bigint (NULL: all jobs from that id on).
-- Locks: none.  Index: those from which find takes its rows.
SELECT least(
  (SELECT l.id FROM "venturi".live l
   WHERE $1::smallint[] && '{0,2}' AND $4::bigint IS NULL AND NOT $5::bool
     AND l.id >= $2::bigint
   ORDER BY l.id OFFSET $3::int LIMIT 1),
  (SELECT min(l.id) FROM (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
     SELECT l.id
     -- The rows of live that have ended a run: those with failures if `p.has_failed`, else the others.
     -- Order them by both columns of live_again, or the planner may take live_pkey.
     FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
     WHERE l.run_count > (l.state = 2)::int AND (l.failure_count > 0) BETWEEN p.has_failed AND p.has_failed
       AND $1::smallint[] && '{0,2}' AND $4::bigint IS NULL AND $5::bool
       AND l.id >= $2::bigint
     ORDER BY l.failure_count > 0, l.id OFFSET $3::int LIMIT 1) l),
  (SELECT l.id FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
   WHERE l.parent BETWEEN $4::bigint AND $4::bigint AND l.id >= $2::bigint
   ORDER BY l.parent, l.id OFFSET $3::int LIMIT 1),
  (SELECT f.id FROM "venturi".finished f
   WHERE $1::smallint[] && '{3}' AND $4::bigint IS NULL AND f.id >= $2::bigint
   ORDER BY f.id OFFSET $3::int LIMIT 1),
  (SELECT f.id FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
   WHERE $1::smallint[] && '{4,5}' AND $4::bigint IS NULL
     AND f.status > 3 AND f.id >= $2::bigint
   ORDER BY f.id OFFSET $3::int LIMIT 1),
  (SELECT f.id FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
   WHERE f.parent BETWEEN $4::bigint AND $4::bigint AND f.id >= $2::bigint
   ORDER BY f.parent, f.id OFFSET $3::int LIMIT 1)) AS below

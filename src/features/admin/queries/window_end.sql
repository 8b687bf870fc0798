-- window_end: how far find can search upwards from an id, so that it reads few rows of each index.
--   $1 statuses smallint[]  $2 from bigint  $3 look int  $4 parent bigint  $5 has_run bool   as find
-- Rows: one: below bigint (NULL: all jobs from that id on).
-- Locks: none.  Index: those from which find takes its rows.
WITH few AS MATERIALIZED (
  SELECT CASE
    WHEN $1::smallint[] && '{{status.pending},{status.claimed}}' AND $4::bigint IS NULL
    THEN {schema}.few_unfinished_jobs(with_pending => {status.pending} = ANY ($1::smallint[]))
  END AS ids)
SELECT least(
  (SELECT own.id FROM few, unnest(few.ids) own (id)
   WHERE own.id >= $2::bigint
   ORDER BY own.id OFFSET $3::int LIMIT 1),
  (SELECT l.id FROM {schema}.live l
   WHERE $1::smallint[] && '{{status.pending},{status.claimed}}' AND $4::bigint IS NULL AND NOT $5::bool
     AND l.id >= $2::bigint AND (SELECT few.ids IS NULL FROM few)
   ORDER BY l.id OFFSET $3::int LIMIT 1),
  (SELECT min(l.id) FROM (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
     SELECT l.id
     {again}
       AND $1::smallint[] && '{{status.pending},{status.claimed}}' AND $4::bigint IS NULL AND $5::bool
       AND l.id >= $2::bigint AND (SELECT few.ids IS NULL FROM few)
     ORDER BY l.failure_count > 0, l.id OFFSET $3::int LIMIT 1) l),
  (SELECT l.id FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
   WHERE l.parent BETWEEN $4::bigint AND $4::bigint AND l.id >= $2::bigint
   ORDER BY l.parent, l.id OFFSET $3::int LIMIT 1),
  (SELECT f.id FROM {schema}.finished f
   WHERE $1::smallint[] && '{{status.completed}}' AND $4::bigint IS NULL AND f.id >= $2::bigint
   ORDER BY f.id OFFSET $3::int LIMIT 1),
  (SELECT f.id FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
   WHERE $1::smallint[] && '{{status.dead},{status.cancelled}}' AND $4::bigint IS NULL
     AND f.status > {status.completed} AND f.id >= $2::bigint
   ORDER BY f.id OFFSET $3::int LIMIT 1),
  (SELECT f.id FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
   WHERE f.parent BETWEEN $4::bigint AND $4::bigint AND f.id >= $2::bigint
   ORDER BY f.parent, f.id OFFSET $3::int LIMIT 1)) AS below

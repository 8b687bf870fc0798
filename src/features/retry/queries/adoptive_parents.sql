-- adoptive_parents: which of these jobs have children. A successor has those that its predecessor
--   has left, although its journal names none.
--   $1 ids bigint[]
-- Rows: id bigint.  Locks: none.  Index: live_children, finished_children.
SELECT job.id
FROM unnest($1::bigint[]) job (id)
WHERE coalesce(
  (SELECT child.id
   FROM {schema}.live child, generate_series(1, (SELECT 1)) in_order
   WHERE child.parent BETWEEN job.id AND job.id
   ORDER BY child.parent, child.id
   LIMIT 1),
  (SELECT child.id
   FROM {schema}.finished child, generate_series(1, (SELECT 1)) in_order
   WHERE child.parent BETWEEN job.id AND job.id
   ORDER BY child.parent, child.id
   LIMIT 1)) IS NOT NULL

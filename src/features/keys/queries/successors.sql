-- successors: the jobs as which a job has continued, one after the other.
--   $1 id bigint  $2 most int
-- Rows, in that order: id bigint. The jobs may be gone.  Locks: none.  Index: journal_step, once_pkey.
WITH RECURSIVE chain (id, nth) AS (
  SELECT $1::bigint, 0
  UNION ALL
  SELECT {schema}.successor_of(c.id), c.nth + 1 FROM chain c WHERE c.id IS NOT NULL AND c.nth < $2::int)
SELECT c.id FROM chain c WHERE c.nth > 0 AND c.id IS NOT NULL ORDER BY c.nth

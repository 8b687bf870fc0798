-- cancel_children: cancel the children that a running job no longer wants, with their descendants.
--   $1 ids bigint[]
-- Rows: as wake.sql.  Locks: SKIP LOCKED; never waits.  Index: as cancel.sql.
SELECT c.job, CASE c.answer WHEN 0 THEN 0 WHEN 1 THEN 2 ELSE 1 END AS answer, c.held_up AS kind
FROM {schema}.cancel_jobs($1::bigint[], true, true, NULL, true) c
WHERE c.answer IN (1, 7, 8) OR c.held_up IS NOT NULL

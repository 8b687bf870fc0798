-- leave: remove a worker that has stopped. If its limits are locked, the mark stays, and the next heartbeat of another one removes it.
--   $1 worker text
-- Rows: one, which is not read.  Locks: the worker's row, then those of expire_workers.  Index: worker_pkey, all of it.
WITH marked AS (
  UPDATE {schema}.worker w SET expires_at = '-infinity', remove_at = '-infinity' WHERE w.name = $1::text RETURNING w.name)
SELECT {schema}.expire_workers(false) AS again_in FROM (SELECT count(*) FROM marked) m

-- heartbeat: renew the row of a worker, and remove workers that are gone.
--   $1 worker text  $2 lifetime float8 (seconds until the row expires)
--   $3 after_outage bool   the worker could not send it in time, so others may be late, too
-- Rows: one: at timestamptz, kinds bigint (how many of its kinds are declared),
--   again_in float8 (seconds until an expired worker can be removed, or names can go on parting; NULL: there is neither).
-- Locks: the worker's row, then those of expire_workers.  Index: worker_pkey, all of it; declaration_pkey.
WITH renewed AS (
  UPDATE {schema}.worker w SET seen_at = now(), expires_at = now() + make_interval(secs => $2::float8), remove_at = NULL
  WHERE w.name = $1::text AND isfinite(w.expires_at)
  RETURNING w.name, w.kinds)
SELECT now() AS at, c.kinds, {schema}.expire_workers($3::bool) AS again_in
FROM (
  SELECT count(*) AS kinds FROM renewed r, unnest(r.kinds) k (kind)
  WHERE EXISTS (SELECT FROM {schema}.declaration d WHERE d.kind = k.kind AND d.worker = r.name AND d.names[1] = d.kind OFFSET 0)) c

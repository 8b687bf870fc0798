-- live_workers: the live workers, and what they declare.
-- Rows: one for each kind of each worker, by worker and kind: the columns of both tables, expired bool, formerly text[].
-- Locks: none.  Index: worker_pkey, all of it; declaration_pkey.
SELECT w.version, w.slots, w.started_at, w.seen_at, w.expires_at <= now() AS expired, d.names[2:] AS formerly, d.*
FROM {schema}.worker w
CROSS JOIN unnest(w.kinds) k (kind)
CROSS JOIN LATERAL (SELECT d.* FROM {schema}.declaration d WHERE d.kind = k.kind AND d.worker = w.name OFFSET 0) d
WHERE d.names[1] = d.kind
ORDER BY w.name, d.kind

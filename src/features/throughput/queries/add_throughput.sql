-- add_throughput: add the runs that have ended within the last 10 seconds to those of this minute.
--   $1 kinds text[]  $2 completed bigint[]  $3 retried bigint[]  $4 dead bigint[]
-- Rows: none.  Locks: the rows of these kinds, in their order, so that no worker waits for another in a circle.
-- Index: throughput_pkey.
-- Workers send it at each multiple of 10 seconds by the server's clock. So most of these runs have ended before this minute began,
-- if it has just begun.
INSERT INTO {schema}.throughput AS t (minute, kind, completed, retried, dead)
SELECT date_trunc('minute', now() - interval '5 seconds'), n.kind, n.completed, n.retried, n.dead
FROM unnest($1::text[], $2::bigint[], $3::bigint[], $4::bigint[]) n (kind, completed, retried, dead)
ORDER BY n.kind
ON CONFLICT (minute, kind) DO UPDATE
SET completed = t.completed + excluded.completed, retried = t.retried + excluded.retried, dead = t.dead + excluded.dead

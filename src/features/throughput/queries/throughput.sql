-- throughput: how many runs of each kind ended in each minute of the last hour?
-- Rows: kind text, minute timestamptz, completed, retried, dead bigint.  By kind, then by minute.
-- Locks: none.  Index: throughput_pkey.
SELECT t.kind, t.minute, t.completed, t.retried, t.dead
FROM {schema}.throughput t
WHERE t.minute > now() - interval '1 hour' AND t.completed + t.retried + t.dead > 0
ORDER BY t.kind, t.minute

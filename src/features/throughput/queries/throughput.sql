-- throughput: how many runs of each kind ended in each minute of the last hour?
-- Rows: kind text, minute timestamptz, completed, retried, dead, paused bigint.  By kind, then by
--   minute.
-- Locks: none.  Index: throughput_pkey.
-- The histogram of waits has all runs, so the paused ones need no column.
SELECT t.kind, t.minute, t.completed, t.retried, t.dead,
  greatest(timed.runs - t.completed - t.retried - t.dead, 0) AS paused
FROM {schema}.throughput t
CROSS JOIN LATERAL (SELECT sum(runs) FROM unnest(t.waits) runs) timed (runs)
WHERE t.minute > now() - interval '1 hour'
  AND greatest(t.completed + t.retried + t.dead, timed.runs) > 0
ORDER BY t.kind, t.minute

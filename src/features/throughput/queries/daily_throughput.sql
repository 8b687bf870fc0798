-- daily_throughput: how many runs of each kind ended in each half hour of the last day?
-- Rows: as throughput.  Locks: none.  Index: throughput_pkey.
SELECT t.kind, date_bin('30 minutes', t.minute, 'epoch') AS minute,
  sum(t.completed)::bigint AS completed, sum(t.retried)::bigint AS retried, sum(t.dead)::bigint AS dead
FROM {schema}.throughput t
WHERE t.minute >= date_bin('30 minutes', now(), 'epoch') - interval '23 hours 30 minutes' AND t.completed + t.retried + t.dead > 0
GROUP BY 1, 2
ORDER BY 1, 2

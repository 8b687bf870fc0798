-- daily_throughput: how many runs of each kind ended in each half hour of the last day?
-- Rows: as throughput.  Locks: none.  Index: throughput_pkey.
SELECT half.kind, half.minute, half.completed, half.retried, half.dead,
  greatest(half.timed - half.completed - half.retried - half.dead, 0) AS paused
FROM (
  SELECT t.kind, date_bin('30 minutes', t.minute, 'epoch') AS minute,
    sum(t.completed)::bigint AS completed, sum(t.retried)::bigint AS retried,
    sum(t.dead)::bigint AS dead,
    sum((SELECT sum(runs) FROM unnest(t.half_hour_waits) runs))
      FILTER (WHERE t.half_hour_waits IS NOT NULL)::bigint AS timed
  FROM {schema}.throughput t
  WHERE t.minute >= date_bin('30 minutes', now(), 'epoch') - interval '23 hours 30 minutes'
  GROUP BY 1, 2) half
WHERE greatest(half.completed + half.retried + half.dead, half.timed) > 0
ORDER BY half.kind, half.minute

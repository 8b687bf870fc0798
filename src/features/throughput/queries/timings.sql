-- timings: the run times and waits of each kind, for each minute of the last hour or each half hour of the last day.
--   $1 is_day bool
-- Rows: kind text, minute timestamptz, run_times, waits int[], worker_starts timestamptz[], since timestamptz (the first minute).
--   By kind, then by minute. A half hour has up to six rows, which add up.
-- Locks: none.  Index: throughput_pkey.
WITH period AS (
  SELECT p.part, p.step, date_bin(p.part, now(), 'epoch') - (p.parts - 1) * p.part AS since
  FROM (
    VALUES (false, interval '1 minute', 60, interval '1 minute'),
      (true, interval '30 minutes', 48, interval '5 minutes')) p (is_day, part, parts, step)
  WHERE p.is_day = $1::bool)
SELECT t.kind, date_bin(p.part, t.minute, 'epoch') AS minute,
  coalesce(t.run_times, '{}') AS run_times, coalesce(t.waits, '{}') AS waits,
  coalesce(t.worker_starts, '{}') AS worker_starts, p.since
FROM period p, generate_series(p.since, now(), p.step) s (minute) CROSS JOIN LATERAL (
  SELECT t.kind, t.minute, t.worker_starts, CASE WHEN $1::bool THEN t.half_hour_run_times ELSE t.run_times END AS run_times,
    CASE WHEN $1::bool THEN t.half_hour_waits ELSE t.waits END AS waits
  FROM {schema}.throughput t WHERE t.minute = s.minute OFFSET 0) t
WHERE t.run_times IS NOT NULL OR t.waits IS NOT NULL
ORDER BY t.kind, t.minute

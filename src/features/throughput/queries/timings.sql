-- timings: the run times and waits of each kind, for each minute of the last hour or each half hour of the last day.
--   $1 is_day bool
-- Rows: kind text, minute timestamptz, run_times, waits int[], worker_starts timestamptz[], since timestamptz (the first minute).
--   By kind, then by minute.
-- Locks: none.  Index: throughput_pkey.
WITH period AS (
  SELECT p.step, p.parts, date_bin(p.step, now(), 'epoch') - (p.parts - 1) * p.step AS since
  FROM (VALUES (false, interval '1 minute', 60), (true, interval '30 minutes', 48)) p (is_day, step, parts) WHERE p.is_day = $1::bool)
SELECT t.kind, t.minute, coalesce(t.run_times, '{}') AS run_times, coalesce(t.waits, '{}') AS waits,
  coalesce(t.worker_starts, '{}') AS worker_starts, p.since
FROM period p, generate_series(0, p.parts - 1) s (nth) CROSS JOIN LATERAL (
  SELECT t.kind, t.minute, t.worker_starts, CASE WHEN $1::bool THEN t.half_hour_run_times ELSE t.run_times END AS run_times,
    CASE WHEN $1::bool THEN t.half_hour_waits ELSE t.waits END AS waits
  FROM {schema}.throughput t WHERE t.minute = p.since + s.nth * p.step OFFSET 0) t
WHERE t.run_times IS NOT NULL OR t.waits IS NOT NULL
ORDER BY t.kind, t.minute

-- add_throughput: add the runs that have ended within the last 10 seconds to those of this minute,
-- and their times also to the sums of its half hour.
--   $1 kinds text[]  $2 completed bigint[]  $3 retried bigint[]  $4 dead bigint[]
--   $5 run_times text[]  $6 waits text[]   each the text of an int[], or NULL
--   $7 is_first bool[]   the worker has not reported this kind before   $8 age float8   the seconds since the worker has started
-- Rows: none.  Locks: the rows of these kinds, in their order, so that no worker waits for another in a circle.
-- Index: throughput_pkey.
-- Workers send it at each multiple of 10 seconds by the server's clock. So most of these runs have ended before this minute began,
-- if it has just begun.
-- The sums of half hours let the times of a day be read from few rows. They go to another row each
-- five minutes, because beside an old snapshot each update reads all earlier versions of its row.
WITH times AS (
  SELECT date_trunc('minute', n.at) AS minute, date_bin('5 minutes', n.at, 'epoch') AS of_sums
  FROM (SELECT now() - interval '5 seconds') n (at))
INSERT INTO {schema}.throughput AS t (
  minute, kind, completed, retried, dead, run_times, waits, half_hour_run_times, half_hour_waits, worker_starts)
SELECT r.minute, n.kind, n.completed * r.is_minute::int, n.retried * r.is_minute::int, n.dead * r.is_minute::int,
  CASE WHEN r.is_minute THEN n.run_times::int[] END, CASE WHEN r.is_minute THEN n.waits::int[] END,
  CASE WHEN r.has_sums THEN n.run_times::int[] END, CASE WHEN r.has_sums THEN n.waits::int[] END,
  CASE WHEN n.is_first THEN ARRAY[date_trunc('minute', now() - make_interval(secs => $8::float8))] END
FROM unnest($1::text[], $2::bigint[], $3::bigint[], $4::bigint[], $5::text[], $6::text[], $7::bool[])
  n (kind, completed, retried, dead, run_times, waits, is_first),
  (SELECT DISTINCT m.minute, m.minute = s.minute AS is_minute, m.minute = s.of_sums AS has_sums
   FROM times s, unnest(ARRAY[s.minute, s.of_sums]) m (minute)) r
ORDER BY n.kind, r.minute
ON CONFLICT (minute, kind) DO UPDATE
SET completed = t.completed + excluded.completed, retried = t.retried + excluded.retried, dead = t.dead + excluded.dead,
  run_times = {schema}.add_histograms(t.run_times, excluded.run_times), waits = {schema}.add_histograms(t.waits, excluded.waits),
  half_hour_run_times = {schema}.add_histograms(t.half_hour_run_times, excluded.half_hour_run_times),
  half_hour_waits = {schema}.add_histograms(t.half_hour_waits, excluded.half_hour_waits),
  worker_starts = CASE WHEN t.worker_starts @> excluded.worker_starts THEN t.worker_starts ELSE t.worker_starts || excluded.worker_starts END

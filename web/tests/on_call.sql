-- The uploads of two tenants are in a backoff, and one tenant's crawl is behind its limit.
INSERT INTO {schema}.live (id, kind, lane, state, run_count, failure_count, payload, visible_at)
SELECT 500 + i, 'upload', (ARRAY['north', 'north', 'south'])[i], 1, 1, 1, '1', now() + interval '1 hour' FROM generate_series(1, 3) i;
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note) SELECT 500 + i, 1, 6, 'w', 'status 503' FROM generate_series(1, 3) i;
INSERT INTO {schema}.live (id, kind, lane, state, payload, visible_at) VALUES (504, 'crawl', 'north', -1, '1', now() - interval '1 hour');
INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('crawl', 'north', 0);
SELECT setval('{schema}.job_id', 504);

-- Runs took 70 ms five hours ago. Since workers have started, those of send_email take eight times as long.
INSERT INTO {schema}.throughput (minute, kind, completed, retried, dead, run_times, waits, half_hour_run_times, half_hour_waits, worker_starts)
SELECT m.minute, r.kind, r.runs, 0, 0, h.run_times, h.waits, h.run_times, h.waits, CASE WHEN r.hours = 0 THEN ARRAY[m.minute] END
FROM (VALUES ('archive', 5, 25, 9000), ('archive', 0, 25, 100), ('send_email', 5, 25, 9000), ('send_email', 0, 37, 100)) r (kind, hours, range, runs),
  LATERAL (SELECT date_bin('30 minutes', now(), 'epoch') - r.hours * interval '1 hour') m (minute),
  LATERAL (SELECT array_fill(0, ARRAY[r.range]) || r.runs, array_fill(0, '{13}') || r.runs) h (run_times, waits);

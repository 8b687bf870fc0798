-- 20 kinds on 8 workers, with jobs in each state. Every fifth kind has long texts in all fields.
CREATE TEMPORARY TABLE sample AS
SELECT i, k.kind,
  CASE WHEN i % 5 = 0 THEN repeat('a-long-lane-', 8) ELSE 'acme-' || i % 3 END AS lane,
  CASE WHEN i % 5 = 0 THEN repeat('W', 90) || i WHEN i % 4 = 0 THEN 'order-' || i END AS key,
  jsonb_pretty(jsonb_build_object('to', format('user%s@example.org', i),
    'words', repeat('"><b>text ', CASE WHEN i % 5 = 0 THEN 90 ELSE 0 END)))::json AS payload,
  'the server answered 503'
    || repeat(E'\n  at "a" <frame> of the stack', (i % 5 = 0)::int * 9) AS error
FROM generate_series(1, 48) i,
  LATERAL (SELECT CASE WHEN i % 5 = 0 THEN repeat('billing.reconcile_', 5) ELSE 'send_mail_' END
    || i % 20) k (kind);

-- By the remainder of 8: ready, scheduled, retrying later, retrying and due, waiting, running.
INSERT INTO {schema}.live (id, kind, lane, dedup_key, payload, parent, state, visible_at, run_count,
  failure_count)
SELECT 1000000 + i, kind, lane, key, payload, CASE WHEN i % 7 = 0 THEN 1000004 END, 1,
  now() + CASE WHEN i % 8 IN (1, 2, 4) THEN interval '1 hour' ELSE interval '-92 s' END,
  (i % 8 >= 2)::int, (i % 8 IN (2, 3))::int
FROM sample WHERE i % 8 < 6;
UPDATE {schema}.live
SET state = 2, claimed_by = 'web-1', claimed_at = now(),
  claim_expires_at = now() + interval '1 hour'
WHERE id % 8 = 5;
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note)
SELECT 1000000 + i, 1, 6, 'web-1', error FROM sample WHERE i % 8 IN (2, 3);
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
SELECT 1000000 + i, 1, 7, 'web-1', '[{"for": "signal", "name": "paid"}]'
FROM sample WHERE i % 8 = 4;
INSERT INTO {schema}.output (job_id, run_no, last_no, done, total)
VALUES (1000045, 0, 0, 3000, 8000);
INSERT INTO {schema}.lane (kind, lane, cools_until)
SELECT kind, lane, now() + interval '1 hour' FROM sample WHERE i = 40;

-- Then completed and dead.
INSERT INTO {schema}.finished (id, created_at, visible_at, finished_at, run_count, failure_count,
  priority, status, outcome, kind, claimed_by, lane, payload, note)
SELECT 1000000 + i, now() - interval '26 hours', now(),
  now() + CASE WHEN i < 20 THEN interval '-1 hour' ELSE interval '1 hour' END, 12, 0, 1, i % 8 - 3,
  i % 8 - 3, kind, 'web-1', lane, payload, CASE WHEN i % 8 = 7 THEN error END
FROM sample WHERE i % 8 >= 6;
SELECT setval('{schema}.job_id', 1000048);

INSERT INTO {schema}.worker (name, version, kinds, slots, expires_at)
SELECT 'web-' || n, '1', ARRAY(SELECT DISTINCT kind FROM sample), 16, now() + interval '1 day'
FROM generate_series(1, 8) n;
INSERT INTO {schema}.declaration (kind, worker, names)
SELECT kind, 'web-' || n, ARRAY[kind] FROM sample, generate_series(1, 8) n WHERE i <= 20;
INSERT INTO {schema}.throughput (minute, kind, completed, retried, dead, run_times, waits)
SELECT date_trunc('minute', now()) - n * interval '1 min', kind,
  60 + 40 * sin(n / 9.0) + n * i % 17,
  (n BETWEEN 8 AND 24)::int * i, (n BETWEEN 8 AND 12)::int,
  array_fill(0, ARRAY[22 + n % 3 + (n < 20)::int * 6]) || '{2,9,20,14,6,2,1}',
  array_fill(0, ARRAY[12 + n % 3]) || '{5,20,20,6,2,1}'
FROM sample, generate_series(2, 58) n WHERE i <= 20;
UPDATE {schema}.throughput SET half_hour_run_times = run_times, half_hour_waits = waits
WHERE minute = date_bin('30 min', minute, 'epoch');

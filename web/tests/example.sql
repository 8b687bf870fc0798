-- A queue in which each page of the dashboard has something to show.
SELECT venturi.enqueue('send_email', json_build_object('to', format('user%s@example.org', i)), lane => 'customer-' || i % 7)
FROM generate_series(1, 1240) i;
SELECT venturi.enqueue('sync_account', json_build_object('account', i), lane => (ARRAY['acme', 'acme', 'bolt'])[1 + i % 3])
FROM generate_series(1, 300) i;
SELECT venturi.enqueue('thumbnail', json_build_object('picture', i), delay => 600 + i) FROM generate_series(1, 88) i;
INSERT INTO venturi.kind_state (kind, paused_at) VALUES ('thumbnail', now());
INSERT INTO venturi.schedule (name, kind, times) VALUES ('nightly report', 'report', '0 7 * * mon-fri');
INSERT INTO venturi.limits (kind, per_lane, lane_starts, lane_period, lane_burst) VALUES ('sync_account', 3, 100, 60, 10);
UPDATE venturi.live SET state = 2, run_count = 1, claimed_by = 'web-1:4711:k3f', claimed_at = now() - id * interval '1 s',
  claim_expires_at = now() + interval '11 min'
WHERE id <= 8;
INSERT INTO venturi.finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority, status, outcome, kind,
  claimed_by, payload, note)
SELECT 100000 + i, now() - interval '10 min', now() - interval '5 min', now() - i * interval '7 s', 4, 4, 1, 4, 4, 'charge_card',
  'web-2:912:x9a', json_build_object('order', i, 'cents', 1999), 'the card was declined: insufficient funds'
FROM generate_series(1, 17) i;
INSERT INTO venturi.journal (job_id, run_no, event, claimed_by, at, note)
SELECT 100001, i, 6, 'web-2:912:x9a', now() - (5 - i) * interval '2 min', 'the payment provider answered 503: try again later'
FROM generate_series(1, 3) i;
INSERT INTO venturi.throughput (minute, kind, completed, retried, dead)
SELECT date_trunc('minute', now()) - i * interval '1 min', k.kind, round(k.most * (1.3 + sin(i / 9.0 + length(k.kind))) + i * 17 % 29),
  CASE WHEN k.kind = 'charge_card' AND i BETWEEN 8 AND 24 THEN 40 + i * 7 % 30 ELSE 0 END,
  CASE WHEN k.kind = 'charge_card' AND i BETWEEN 8 AND 19 THEN 1 + i % 2 ELSE 0 END
FROM generate_series(1, 59) i, (VALUES ('send_email', 140), ('sync_account', 60), ('charge_card', 45)) k (kind, most);
-- Since a deployment 21 minutes ago, send_email takes four times as long.
INSERT INTO venturi.throughput AS t (minute, kind, completed, retried, dead, run_times, waits, half_hour_run_times, half_hour_waits, worker_starts)
SELECT m.minute, k.kind, 0, 0, 0, h.run_times, h.waits, CASE WHEN i % 30 = 0 THEN h.run_times END, CASE WHEN i % 30 = 0 THEN h.waits END,
  CASE WHEN i = 21 THEN ARRAY[m.minute] END
FROM generate_series(0, 1400) n, (VALUES ('send_email', 22), ('sync_account', 38), ('charge_card', 31)) k (kind, usual),
  LATERAL (SELECT date_trunc('minute', now()) - n * interval '1 min') m (minute),
  LATERAL (SELECT CASE WHEN m.minute = date_bin('30 min', m.minute, 'epoch') THEN 0 WHEN n = 21 THEN 21 ELSE 1 END) p (i),
  LATERAL (SELECT array_fill(0, ARRAY[k.usual + n % 2 + CASE WHEN k.kind = 'send_email' AND n <= 21 THEN 8 ELSE 0 END]) || '{2,9,20,14,6,2,1}',
                  array_fill(0, ARRAY[12 + n % 3]) || '{5,20,20,6,2,1}') h (run_times, waits)
WHERE n < 60 OR i = 0
ON CONFLICT (minute, kind) DO UPDATE
SET (run_times, waits, half_hour_run_times, half_hour_waits, worker_starts)
  = (excluded.run_times, excluded.waits, excluded.half_hour_run_times, excluded.half_hour_waits, excluded.worker_starts);
INSERT INTO venturi.worker (name, version, kinds, slots, expires_at)
VALUES ('web-1:4711:k3f', '0.1.0 (schema 18)', '{order,send_email,sync_account,webhook}', 16, now() + interval '1 hour');
INSERT INTO venturi.declaration (kind, worker, names, per_lane)
VALUES ('order', 'web-1:4711:k3f', '{order}', NULL), ('webhook', 'web-1:4711:k3f', '{webhook}', NULL),
  ('send_email', 'web-1:4711:k3f', '{send_email}', NULL), ('sync_account', 'web-1:4711:k3f', '{sync_account}', 3);
-- Webhooks that are retrying, and order 7, which waits for its parcels or a signal.
INSERT INTO venturi.live (id, kind, state, visible_at, run_count, failure_count, payload)
SELECT 200000 + i, 'webhook', 1, now() + i * interval '1 min', 3, 3, json_build_object('invoice', 900 + i) FROM generate_series(1, 12) i;
INSERT INTO venturi.journal (job_id, run_no, event, claimed_by, claimed_at, note)
SELECT 200000 + i, 3, 6, 'web-1:4711:k3f', now() - interval '1 s',
  CASE WHEN i <= 9 THEN format('the endpoint of invoice %s answered 503', 900 + i) ELSE 'timed out after 10s' END
FROM generate_series(1, 12) i;
INSERT INTO venturi.live (id, kind, state, created_at, visible_at, run_count, payload)
VALUES (300000, 'order', 1, now() - interval '2 h', now() + interval '36500 days', 2, '{"order": 7, "customer": "ada@example.org"}');
INSERT INTO venturi.journal (job_id, run_no, event, claimed_by, claimed_at, at, note, attachment, waits)
SELECT 300000, run, event, CASE event WHEN 7 THEN 'web-1:4711:k3f' END, now() - began::interval, now() - at::interval, note,
  result::json, waits::jsonb
FROM (VALUES (1, 13, NULL, '01:59:59.9', 'reserve', '{"shelf": "B4"}', NULL), (1, 13, NULL, '01:59:58.7', 'charge', '"receipt-4711"', NULL),
  (1, 7, '02:00:00', '01:59:58.6', NULL, NULL, '[{"for": "signal", "name": "paid", "seconds": 86400}]'),
  (1, 14, NULL, '00:40:00', 'paid', 'true', NULL), (2, 15, NULL, '00:39:59.8', 'parcels', '[300001, 300006, 6]', NULL),
  (2, 7, '00:39:59.9', '00:39:59.7', NULL, NULL, '[{"for": "signal", "name": "recalled"}, {"for": "children", "name": "parcels"}]'))
  e (run, event, began, at, note, result, waits);
INSERT INTO venturi.live (id, kind, payload, parent) SELECT 300000 + i, 'parcel', json_build_object('parcel', i), 300000 FROM generate_series(5, 6) i;
INSERT INTO venturi.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by, payload, note, parent)
SELECT 300000 + i, now(), now(), 1, i / 4, 1, 3 + i / 4, 3 + i / 4, 'parcel', 'web-2:912:x9a', json_build_object('parcel', i),
  CASE i WHEN 4 THEN 'the address is unknown' END, 300000
FROM generate_series(1, 4) i;
-- The carrier has answered 429 for one parcel, so the lane of both open parcels cools down.
UPDATE venturi.live SET lane = 'carrier', state = -1 WHERE parent = 300000;
UPDATE venturi.live SET run_count = 1, failure_count = 1 WHERE id = 300005;
INSERT INTO venturi.journal (job_id, run_no, event, claimed_by, note) VALUES (300005, 1, 6, 'web-1:4711:k3f', 'the carrier answered 429');
INSERT INTO venturi.lane (kind, lane, cools_until) VALUES ('parcel', 'carrier', now() + interval '30 min');
INSERT INTO venturi.once (kind, key, job_id, expires_at) VALUES ('order', 'checkout-7', 300000, now() + interval '7 days');
INSERT INTO venturi.output (job_id, run_no, last_no, done, total) VALUES (300000, 0, 0, 3, 5);
INSERT INTO venturi.output (job_id, run_no, last_no, after_run, after_no, at, items, steps) VALUES
  (300000, 1, 2, 0, 0, now() - interval '2 h', '["reserved 6 articles on shelf B4", "charged 119.94 EUR"]', '["reserve", "charge"]'),
  (300000, 2, 10, 1, 2, now() - interval '40 min', '["Dear", " Ada", ",", " your", " order", " comes", " in", " six", " parcels", "."]',
   to_json(array_fill(NULL::text, '{10}')));
SELECT setval('venturi.job_id', 400000);

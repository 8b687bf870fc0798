-- Jobs for the pictures of the dashboard.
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
INSERT INTO venturi.worker (name, version, kinds, slots, expires_at)
VALUES ('web-1:4711:k3f', '0.1.0 (schema 13)', '{send_email,sync_account}', 16, now() + interval '1 hour');
INSERT INTO venturi.declaration (kind, worker, names, per_lane)
VALUES ('send_email', 'web-1:4711:k3f', '{send_email}', NULL), ('sync_account', 'web-1:4711:k3f', '{sync_account}', 3);

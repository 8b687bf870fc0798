-- Ids lie on both sides of those of the scenes, so that no scan is lucky in either direction.
CREATE OR REPLACE TEMP VIEW crowd AS
  SELECT n, (n + 10000000) * (n / 4 % 2 * 2 - 1) AS id, n % 4 - 1 AS state, now() + interval '1 day' AS later
  FROM generate_series(1, 8000) n;
-- Running jobs are of another kind, because a limit for a whole kind counts all of its own.
INSERT INTO {schema}.live (id, kind, state, lane, visible_at, run_count, claimed_by, claim_expires_at, dedup_key, parent, payload)
  SELECT id, CASE state WHEN 2 THEN 'Z' ELSE 'a' END, state, CASE WHEN state = -1 THEN 'large' WHEN state > 0 THEN '/' || n END,
    CASE state WHEN 1 THEN later ELSE now() END, 1, CASE state WHEN 2 THEN 'w' END, CASE state WHEN 2 THEN later END, n, -id, '1'
  FROM crowd ON CONFLICT DO NOTHING;
INSERT INTO {schema}.finished (id, kind, status, outcome, lane, created_at, visible_at, finished_at, run_count, failure_count, priority,
                               claimed_by, parent)
  SELECT 2 * id, 'a', s.status, s.status, CASE s.status WHEN 4 THEN n END, now(), now(),
    CASE s.status WHEN 4 THEN later ELSE '2020-01-01' END, 1, 0, 1, 'w', CASE s.status WHEN 3 THEN id END
  FROM crowd, LATERAL (SELECT 3 + n % 2 AS status) s WHERE n <= 4000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.journal (job_id, run_no, event, at, claimed_by, note)
  SELECT id, 1, 7 + n % 2 * 7, '2020-01-01', CASE n % 2 WHEN 0 THEN 'w' END, 's' FROM crowd WHERE n <= 4000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.wake SELECT id, 0, now(), false FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.payload SELECT id, repeat('1', 1100)::json FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.once SELECT 'a', n, id, later FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.kept_signal_id SELECT later, true, 'a', int4send(n) FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.requeue_marker SELECT id, now(), 'a', n FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.form_token SELECT later, n FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.output (job_id, run_no, last_no, bytes_so_far, check_at) SELECT id, 0, 0, 1, later FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.lane (kind, lane, next_start) SELECT 'a', n, later FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.rate_state (kind, lane, version, expires_at) SELECT 'a', n, 1, later FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.limits (kind, lane, per_lane) SELECT 'Z', n, 1 FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.declaration SELECT 'Z', n, '{Z}' FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.policy SELECT 'Z' || n, 1, '{1}', 1, 0, NULL, false FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.schedule (name, kind, times) SELECT n, 'a', 'every 1h' FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.throughput SELECT '2020-01-01', n, 1, 0, 0 FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.turn (kind, lane, priority, due, since, checked_at, misses)
  SELECT 'a', n, 1, CASE n % 2 WHEN 0 THEN later END, CASE n % 2 WHEN 0 THEN now() END,
    CASE n % 2 WHEN 0 THEN now() ELSE later END, 0
  FROM crowd WHERE n <= 4000;
INSERT INTO {schema}.chain_link SELECT id, id - 1, now(), later, n % 2 = 0 FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;
INSERT INTO {schema}.unread_report SELECT id, 1, 1, 'Z' FROM crowd WHERE n <= 2000 ON CONFLICT DO NOTHING;

-- Jobs of a kind with 12 attempts. Job 1 is retrying, 2 runs after a pause and four failures, 3 has
-- used up its attempts, and 4 has died of a permanent error. A step of 5 is retrying. Job 6 has had
-- steps of milliseconds, children and a sleep of three days, and then an error.
INSERT INTO {schema}.policy (kind, attempts, delays, least_delay, jitter, on_cancel)
VALUES ('sync', 12, '{10}', 1, 0, false);
INSERT INTO {schema}.live (id, kind, state, created_at, visible_at, run_count, failure_count,
  payload)
SELECT id, 'sync', 1, now() - interval '73 h', now() + interval '190 s', runs, failures,
  '{"to": "secret"}'
FROM (VALUES (1, 5, 5), (2, 6, 4), (5, 3, 0), (6, 3, 1)) j (id, runs, failures);
UPDATE {schema}.live
SET state = 2, claimed_by = 'w1', claimed_at = now(), claim_expires_at = now() + interval '1 h'
WHERE id = 2;
INSERT INTO {schema}.finished (id, created_at, visible_at, claimed_at, finished_at, run_count,
  failure_count, priority, status, outcome, kind, claimed_by, payload, note, parent)
SELECT id, at, at, at + interval '5 ms', at + interval '20 ms', runs, failures, 1, status, status,
  kind, 'w1', '1', note, parent
FROM (
  VALUES (3, 'sync', 12, 12, 4, 'still down', NULL::int), (4, 'sync', 1, 1, 4, 'no such user', NULL)
  UNION ALL
  SELECT id, 'part', 1, 0, 3, NULL, 6 FROM generate_series(7, 16) id
) j (id, kind, runs, failures, status, note, parent),
  LATERAL (SELECT now() - interval '73 h' + interval '30 ms') t (at);
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, at, note)
SELECT job, run, 6, 'w1', now() - (6 - run) ^ 2 * interval '1 min' - interval '1 s',
  now() - (6 - run) ^ 2 * interval '1 min', 'the API answered 503'
FROM generate_series(1, 2) job, generate_series(1, 5) run;
INSERT INTO {schema}.journal (job_id, run_no, event, note, part_of, attachment)
VALUES (5, 3, 13, 'hotel (attempt 3, run 3)', 'hotel', '{"failed": [3, false, "no rooms"]}');
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, waits)
VALUES (5, 3, 7, 'w1', now() - interval '1 s',
  '[{"for": "attempt", "name": "hotel", "seconds": 190}]');
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, at, note, attachment,
  waits)
SELECT 6, run, event, CASE WHEN event < 10 THEN 'w1' END, now() - interval '73 h' + began::interval,
  now() - interval '73 h' + at::interval, note, result::json, waits::jsonb
FROM (VALUES
  (1, 13, NULL, '20 ms', 'reserve', '"secret"', NULL),
  (1, 15, NULL, '30 ms', 'parts', '[7, 16, 10]', NULL),
  (1, 7, '0', '32 ms', NULL, NULL, '[{"for": "children", "name": "parts"}]'),
  (2, 7, '60 ms', '65 ms', NULL, NULL, '[{"for": "sleep", "name": "night", "seconds": 259200}]'),
  (3, 13, NULL, '72 h 100 ms', 'invoice', 'null', NULL),
  (3, 6, '72 h 70 ms', '72 h 120 ms', 'the mail server is down', NULL, NULL)
) e (run, event, began, at, note, result, waits);
SELECT setval('{schema}.job_id', 16);

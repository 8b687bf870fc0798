-- Job 1 runs. It has emitted log lines, lost two items, and drafted a text in each of two runs.
-- Of its children, 2 is retrying, the lanes of 2 to 4 cool down, and 5 is delayed. Job 6 waits, and job 7 sleeps.
INSERT INTO {schema}.live (id, kind, state, run_count, claimed_by, claimed_at, claim_expires_at, created_at, payload, trace)
VALUES (1, 'import', 2, 2, 'ada', now(), now() + interval '1 day', now() - interval '51 hours', '{"document_id": 7}',
  '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01');
INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('import', 'doc-7', 1, 'infinity');
INSERT INTO {schema}.output (job_id, run_no, last_no, done, total) VALUES (1, 0, 0, 3, 8);
INSERT INTO {schema}.output (job_id, run_no, last_no, after_run, after_no, items, steps) VALUES
  (1, 1, 2, 0, 0, '["<b>secret\u001b[2J", {"rows":123456789012345678901}]', '[null, null]'),
  (1, 1, 6, 1, 4, '["Dear", " Sir"]', '["draft", "draft"]'),
  (1, 2, 2, 1, 6, '["Hello", " Ada"]', '["draft", "draft"]');
INSERT INTO {schema}.live (id, kind, state, visible_at, run_count, failure_count, parent, lane, payload)
SELECT id, 'page', state, now() + state * interval '1 day', runs, failures, parent, lane, 'null'
FROM (VALUES (2, 1, 1, 1, 1, 'acme'), (3, -1, 0, 0, 1, 'acme'), (4, -1, 0, 0, 1, '/api'), (5, 1, 0, 0, 1, 'bolt'),
  (6, 1, 1, 0, NULL, NULL), (7, 1, 1, 0, NULL, NULL)) j (id, state, runs, failures, parent, lane);
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, note, waits) VALUES
  (2, 1, 6, 'ada', 'the API answered 429', NULL),
  (6, 1, 7, 'ada', NULL, '[{"for": "signal", "name": "approved"}]'),
  (7, 1, 7, 'ada', NULL, '[{"for": "sleep", "name": "night", "seconds": 86400}]');
INSERT INTO {schema}.lane (kind, lane, cools_until)
VALUES ('page', 'acme', '2099-01-31 12:00Z'), ('', '/api', '2099-01-30 12:00Z'), ('page', 'bolt', now() - interval '1 hour');
INSERT INTO {schema}.worker (name, version, kinds, expires_at)
VALUES ('ada', '1', '{import}', now() + interval '1 day'), ('killed', '1', '{import}', now() - interval '1 min');
INSERT INTO {schema}.declaration (kind, worker, names) VALUES ('import', 'ada', '{import}'), ('import', 'killed', '{import}');
SELECT setval('{schema}.job_id', 7);

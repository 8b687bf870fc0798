-- Job 11 has died of its child 12. It has read one message, and not the second one.
INSERT INTO {schema}.finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome, kind, claimed_by, payload, parent)
VALUES (11, now(), now(), 2, 1, 1, 4, 4, 'import', 'ada', '1', NULL), (12, now(), now(), 1, 1, 1, 4, 4, 'page', 'ada', '1', 11);
SELECT setval('{schema}.job_id', 12);
SELECT {schema}.push_signal(11, 'message', to_json(n)) FROM generate_series(1, 2) n;
INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment) VALUES
  (11, 1, 13, '<b>charge', '1'), (11, 1, 13, 'message 1', '["signal","message"]'), (11, 1, 15, 'pages', '[12, 12, 1]');
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits) VALUES (11, 1, 7, 'ada', '[{"for": "children", "name": "pages"}]');

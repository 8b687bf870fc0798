-- The loans 1 and 2 have their IDs as once keys. Each has had one approval, and waits for the second with `next_signal`.
SELECT {schema}.enqueue('loan', '1', delay => 3600) FROM generate_series(1, 2);
INSERT INTO {schema}.once (kind, key, job_id, expires_at)
SELECT kind, id, id, now() + interval '1 day' FROM {schema}.live;
SELECT {schema}.signal(id, 'approved', '1') FROM generate_series(1, 2) id;
UPDATE {schema}.live SET run_count = 1;
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
SELECT id, 1, 7, 'ada', '[{"for": "signal", "name": "approved", "nth": 2, "in": "second"},
                          {"for": "timeout", "name": "second", "seconds": 3600}]'
FROM {schema}.live;

-- Job 1 has waited for the signal `paid`, and its timeout is over. No worker has run it since.
SELECT {schema}.enqueue('order', '1');
UPDATE {schema}.live SET run_count = 1;
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, at, waits) VALUES
  (1, 1, 7, 'ada', now() - interval '1 day', '[{"for": "signal", "name": "paid", "seconds": 60}]');

-- Job 1 waits for two signals and its children 2 and 3, without a timeout. Job 4 sleeps. Job 5 is no child.
SELECT {schema}.enqueue(kind, '1', delay => 3600) FROM unnest('{order,part,part,nap,part}'::text[]) kind;
UPDATE {schema}.live SET parent = 1 WHERE id IN (2, 3);
UPDATE {schema}.live SET run_count = 1 WHERE id IN (1, 4);
UPDATE {schema}.live SET visible_at = now() + interval '36500 days' WHERE id = 1;
INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment) VALUES (1, 1, 15, 'parts', '[2, 3, 2]');
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits) VALUES
  (1, 1, 7, 'ada', '[{"for": "signal", "name": "paid"}, {"for": "signal", "name": "no\u202e"}, {"for": "children", "name": "parts"}]'),
  (4, 1, 7, 'ada', '[{"for": "sleep", "name": "night", "seconds": 3600}]');

-- This part comes before each of the scenes below. The samples are about job 1, its child 2, the key "k" and the name "s".
SELECT setval('{schema}.job_id', greatest(nextval('{schema}.job_id'), 100));
INSERT INTO {schema}.live (id, kind, state, lane, dedup_key, run_count)
  VALUES (3, 'a', -1, 'x', 'k', 1), (4, 'a', -1, '/x', NULL, 0), (5, 'a', 1, NULL, NULL, 0), (6, 'b', 0, NULL, NULL, 0);
INSERT INTO {schema}.payload SELECT generate_series(1, 6), '1';
INSERT INTO {schema}.journal (job_id, run_no, event, note, attachment) VALUES (1, 1, 14, 's', '1'), (1, 1, 15, 's', '[2,9999999,1]');
INSERT INTO {schema}.schedule (name, kind, times, overlap, last_job, dedup_key) VALUES ('s', 'a', 'every 1h', false, 1, 'k');
UPDATE {schema}.schedule SET counts_from = 'epoch', next_at = 'epoch' WHERE name = 's';

-- It runs, and its child is ready.
INSERT INTO {schema}.live (id, kind, state, run_count, claimed_by, claim_expires_at, parent)
  VALUES (1, 'a', 2, 1, 'here:1:me', now(), NULL), (2, 'a', 0, 0, NULL, NULL, 1);

-- Its worker is gone. The kind has each limit on numbers.
INSERT INTO {schema}.live (id, kind, state, run_count, claimed_by, claim_expires_at) VALUES (1, 'a', 2, 1, 'there:2:other', now() - interval '0.5 s');
INSERT INTO {schema}.limits (kind, declared, per_lane, in_all, lane_starts, lane_period, kind_starts, kind_period, kind_burst)
  VALUES ('a', true, 2, 50, 1, 1, 50, 1, 50);
INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('a', 'x', 1);
UPDATE {schema}.kind_state SET unmarked = NULL;

-- It waits for a child that is dead.
INSERT INTO {schema}.live (id, kind, state, run_count, visible_at) VALUES (1, 'a', 1, 1, 'infinity');
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
  VALUES (1, 1, 7, 'w', '[{"for": "children", "or_dead": true, "name": "s"}]');
INSERT INTO {schema}.finished (id, kind, status, outcome, created_at, visible_at, run_count, failure_count, priority, claimed_by, parent)
  VALUES (2, 'a', 4, 4, now(), now(), 1, 0, 1, 'w', 1);

-- The same, while another child is ready.
INSERT INTO {schema}.live (id, kind, state, run_count, visible_at, parent) VALUES (1, 'a', 1, 1, 'infinity', NULL), (2, 'a', 0, 0, now(), 1);
INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, waits)
  VALUES (1, 1, 7, 'w', '[{"for": "children", "or_dead": true, "name": "s"}]');
INSERT INTO {schema}.finished (id, kind, status, outcome, created_at, visible_at, run_count, failure_count, priority, claimed_by, parent)
  VALUES (7, 'a', 4, 4, now(), now(), 1, 0, 1, 'w', 1);

-- It is ready in an ordered lane.
INSERT INTO {schema}.live (id, kind, state, lane) VALUES (1, 'a', -1, 'x');
INSERT INTO {schema}.limits (kind, ordered, stops) VALUES ('a', true, true);

-- It is dead, and its child has completed.
INSERT INTO {schema}.finished (id, kind, status, outcome, created_at, visible_at, finished_at, run_count, failure_count, priority,
                               claimed_by, parent, lane, dedup_key)
  VALUES (1, 'a', 4, 4, now(), now(), '2020-01-01', 1, 0, 1, 'w', 9, 'x', 'free'), (2, 'a', 3, 3, now(), now(), now(), 1, 0, 1, 'w', 1, NULL, NULL);
INSERT INTO {schema}.lane (kind, lane, released_at) VALUES ('a', 'x', 'epoch');

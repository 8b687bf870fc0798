-- It follows family.sql and dead_import.sql, so that each form has something to change.
-- Job 13 is abandoned, job 14 has completed, and job 15 has stopped the lane of job 16.
INSERT INTO {schema}.worker (name, version, kinds, expires_at)
VALUES ('live', '1', '{mail,report}', now() + interval '1 h'),
  ('killed', '1', '{mail}', now() - interval '1 h');
INSERT INTO {schema}.declaration (kind, worker, names)
VALUES ('mail', 'live', '{mail}'), ('report', 'live', '{report}');
INSERT INTO {schema}.limits (kind, ordered, stops) VALUES ('book', true, true);
INSERT INTO {schema}.live (id, kind, state, run_count, claimed_by, claimed_at, claim_expires_at,
  payload)
VALUES (13, 'mail', 2, 1, 'killed', now(), now() + interval '1 h', '1');
INSERT INTO {schema}.finished (id, kind, lane, status, outcome, created_at, visible_at,
  finished_at, run_count, failure_count, priority, claimed_by, payload)
SELECT id, kind, lane, status, status, now(), now(), clock_timestamp(), 1, 0, 1, 'live', '1'
FROM (VALUES (14, 'bonus', NULL, 3), (15, 'book', 'acme', 4)) job (id, kind, lane, status);
SELECT setval('{schema}.job_id', 15);
SELECT {schema}.enqueue('book', '1', lane => 'acme');
INSERT INTO {schema}.once (kind, key, job_id, expires_at) VALUES ('order', 'o-1', 1, 'infinity');
INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('nap', now());
INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ('', '/api', now() + interval '1 h');
INSERT INTO {schema}.schedule (name, kind, times, paused_at)
VALUES ('nightly', 'report', '0 7 * * *', NULL), ('resting', 'report', '0 7 * * *', now());

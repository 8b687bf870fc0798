-- What a night beside an old snapshot leaves in each index: {jobs} rows of each sort, all deleted.
-- They are where the samples look: in the kind "a", the lanes "x" and "/x", and the key "k".
-- Each paragraph is a transaction.
SELECT setval('{schema}.job_id', greatest(nextval('{schema}.job_id'), 10000000));

CREATE TEMPORARY TABLE night AS
SELECT n, now() - interval '10 min' - interval '0.1 s' * n AS at FROM generate_series(1, {jobs}) n;

-- Jobs that were ready, ran and ended.
INSERT INTO {schema}.live (kind, priority, state, lane, dedup_key, created_at, visible_at)
SELECT 'a', n % 3, -(lane IS NOT NULL)::int, lane, CASE WHEN lane IS NULL THEN 'k' END, at, at
FROM night, unnest('{NULL,x,/x}'::text[]) lane;

UPDATE {schema}.live
SET state = 2, run_count = 1, claimed_by = 'w', claimed_at = created_at, lane = coalesce(lane, ''),
  claim_expires_at = created_at + interval '5 min';

DELETE FROM {schema}.live;

-- Delayed jobs, retries, and jobs that a worker could not read.
INSERT INTO {schema}.live (
  kind, state, lane, run_count, failure_count, created_at, visible_at, unreadable_at,
  unreadable_until)
SELECT 'a', 1, lane, runs, runs, at, at, at, CASE WHEN runs = 1 AND lane IS NULL THEN at END
FROM night, unnest('{NULL,x}'::text[]) lane, generate_series(0, 1) runs;

-- Workflows that were woken before the end of their waits.
INSERT INTO {schema}.live (kind, state, run_count, created_at, visible_at)
SELECT 'a', 1, 1, at, timeout FROM night, unnest(ARRAY[at + interval '1 day', 'infinity']) timeout;

DELETE FROM {schema}.live;

INSERT INTO {schema}.wake (job_id, xid, at, cancels)
SELECT 1000000 + n, txid_current(), at, false FROM night;

DELETE FROM {schema}.wake;

INSERT INTO {schema}.lane_change (xid, at, since, priority, sweeps, kind, lane)
SELECT txid_current(), at, at, n % 3, false, kind, 'lane ' || n
FROM night, unnest('{a,""}'::text[]) kind;

DELETE FROM {schema}.lane_change;

INSERT INTO {schema}.turn (
  due, since, passed_at, checked_at, priority, misses, kind, lane)
SELECT due, due, due, at, n % 3, 0, 'a', lane
FROM night, LATERAL (VALUES (at, 'lane ' || n), (NULL, 'idle ' || n)) given (due, lane);

DELETE FROM {schema}.turn;

-- What retention has deleted.
INSERT INTO {schema}.finished (
  id, kind, status, outcome, created_at, visible_at, finished_at, run_count, failure_count,
  priority, claimed_by)
SELECT nextval('{schema}.job_id'), 'a', 3, 3, at, at, at - interval '30 days', 1, 0, 1, 'w'
FROM night;

DELETE FROM {schema}.finished;

INSERT INTO {schema}.once (kind, key, job_id, expires_at)
SELECT 'a', 'key ' || n, 1000000 + n, at FROM night;

DELETE FROM {schema}.once;

INSERT INTO {schema}.lane (kind, lane, next_start) SELECT 'a', 'lane ' || n, at FROM night;
INSERT INTO {schema}.rate_state (version, expires_at, kind, lane)
SELECT 1, at, 'a', 'lane ' || n FROM night;
INSERT INTO {schema}.kept_signal_id (kind, digest, binds_next_job, expires_at)
SELECT 'a', int4send(n), false, at FROM night;
INSERT INTO {schema}.wanted_job (job_id, xid, run_no) SELECT 1000000 + n, n, 0 FROM night;
INSERT INTO {schema}.wanted_lock (until, lock_id, since, since_xid) SELECT at, n, at, n FROM night;

DELETE FROM {schema}.lane;
DELETE FROM {schema}.rate_state;
DELETE FROM {schema}.kept_signal_id;
DELETE FROM {schema}.wanted_job;
DELETE FROM {schema}.wanted_lock;

-- Where retention has come to.
INSERT INTO {schema}.cleanup_position (part, at, until, held_xid, held_since)
SELECT part, now(), now() - interval '1 min', txid_current(), now() - interval '1 hour'
FROM unnest('{notes,jobs 3,jobs 4,jobs 5}'::text[]) part;

-- The mark of the key, as the last enqueue has left it.
SELECT {schema}.renew_key_marks('{a}', 'k');

DROP TABLE night;

-- wake: make jobs ready that have paused for something which is there: a signal, or the ends of all children.
--   $1 ids bigint[]       these jobs
--   $2 look_back float8   and those that got a signal, or whose child has ended, within so many seconds (0: no others)
--   $3 waits bool         wait for locked rows, instead of skipping them
-- Rows: job, kind. The kind is NULL for a job that was skipped. The others are ready now.
-- Locks: the jobs, in the order of their ids.
-- Index: live_pkey, journal_run, journal_step, live_children, finished_children; journal_signals and finished_ends for $2.
-- A process that has stored a pause, a signal or the end of a child sends this when that is committed. So the later one sees both.
WITH asked AS MATERIALIZED (
  SELECT unnest($1::bigint[]) AS id
  UNION
  (SELECT s.job_id FROM {schema}.journal s, generate_series(1, (SELECT 1)) in_order
   WHERE $2::float8 > 0 AND s.event = 14 AND s.at > now() - make_interval(secs => $2::float8)
   ORDER BY s.at LIMIT (SELECT NULL::int))
  UNION
  (SELECT f.parent FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
   WHERE $2::float8 > 0 AND f.parent IS NOT NULL AND f.finished_at > now() - make_interval(secs => $2::float8)
   ORDER BY f.finished_at LIMIT (SELECT NULL::int))),
due AS MATERIALIZED (
  SELECT l.id, l.run_count
  FROM asked a
  CROSS JOIN LATERAL (SELECT l.* FROM {schema}.live l WHERE l.id = a.id AND l.state + 0 = 1 OFFSET 0) l
  CROSS JOIN LATERAL (
    SELECT p.note FROM {schema}.journal p
    WHERE p.job_id = l.id AND p.run_no = l.run_count AND p.claimed_by IS NOT NULL AND p.event = 7 OFFSET 0) p
  CROSS JOIN LATERAL (
    SELECT s.* FROM {schema}.journal s
    WHERE s.job_id = l.id AND s.event > 13 AND s.note = substr(p.note, strpos(p.note, ': ') + 2) OFFSET 0) s
  WHERE CASE s.event
    WHEN 14 THEN p.note LIKE 'waits for signal: %'
    WHEN 15 THEN p.note LIKE 'waits for children%' AND (
        SELECT c.id FROM {schema}.live c, generate_series(1, (SELECT 1)) in_order
        WHERE c.parent BETWEEN l.id AND l.id AND c.id BETWEEN (s.attachment ->> 0)::bigint AND (s.attachment ->> 1)::bigint
        ORDER BY c.parent, c.id LIMIT 1) IS NULL
      OR p.note LIKE 'waits for children or a dead one: %' AND (
        SELECT d.id FROM {schema}.finished d, generate_series(1, (SELECT 1)) in_order
        WHERE d.parent BETWEEN l.id AND l.id AND d.id BETWEEN (s.attachment ->> 0)::bigint AND (s.attachment ->> 1)::bigint
          AND d.status + 0 = 4
        ORDER BY d.parent, d.id LIMIT 1) IS NOT NULL
    END
  ORDER BY l.id),
woken AS (
  UPDATE {schema}.live j SET state = {ready}, visible_at = now()
  WHERE j.id = ANY (ARRAY(
    SELECT CASE WHEN $3::bool
      THEN (SELECT l.id FROM {schema}.live l WHERE l.id = d.id AND l.run_count = d.run_count AND l.state + 0 = 1 FOR NO KEY UPDATE)
      ELSE (SELECT l.id FROM {schema}.live l WHERE l.id = d.id AND l.run_count = d.run_count AND l.state + 0 = 1
            FOR NO KEY UPDATE SKIP LOCKED) END
    FROM due d))
  RETURNING j.id, j.kind)
SELECT w.id AS job, w.kind FROM woken w
UNION ALL
SELECT s.id, NULL FROM (SELECT d.id FROM due d EXCEPT SELECT w.id FROM woken w) s

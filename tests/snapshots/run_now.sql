-- run_now: make jobs ready that wait for their due time or their next try.
--   $1 ids bigint[]
-- A job keeps its age, priority, carry and failures.
-- Rows: one per id: job, kind, answer
--   0 ready now   1 ready already   2 claimed   3 finished   4 not there
--   5 busy: another transaction holds the row, or has just changed it; try again later
-- Locks: FOR NO KEY UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: live_pkey, finished_pkey.
-- Trap: "state + 0" keeps the planner off live_scheduled.
WITH asked AS MATERIALIZED (SELECT DISTINCT i.id FROM unnest($1::bigint[]) i (id) ORDER BY i.id),
held AS MATERIALIZED (
  SELECT l.id
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT l.* FROM "venturi".live l
    WHERE l.id = a.id AND l.state + 0 = 1
    FOR NO KEY UPDATE SKIP LOCKED) l),
woken AS (
  UPDATE "venturi".live j SET state = CASE WHEN lane > '' THEN -1 ELSE 0 END, visible_at = least(j.visible_at, now())
  WHERE j.id = ANY (ARRAY(SELECT h.id FROM held h)))
SELECT a.id AS job, l.kind,
  CASE WHEN h.id IS NOT NULL THEN 0
       WHEN l.state < 1 THEN 1
       WHEN l.state = 2 THEN 2
       WHEN l.state = 1 THEN 5
       WHEN EXISTS (SELECT 1 FROM "venturi".finished f WHERE f.id = a.id OFFSET 0) THEN 3
       ELSE 4 END::smallint AS answer
FROM asked a
LEFT JOIN held h ON h.id = a.id
LEFT JOIN LATERAL (SELECT l.* FROM "venturi".live l WHERE l.id = a.id OFFSET 0) l ON true

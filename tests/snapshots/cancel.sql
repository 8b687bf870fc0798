-- cancel: end pending jobs, and ask the runs of claimed ones to end.
--   $1 ids bigint[]  $2 pending bool  $3 claimed bool (which of the two this call may touch)
--   $4 by text (the user who does it, for the journal; or NULL).
-- The children of these jobs are cancelled, too, and so are theirs.
-- Rows: one per job: job, answer, held_up. The last one is the kind of a cancelled job that may have held up others of its lane.
-- The answers are:
--   0 cancelled: it was pending, and has ended
--   1 requested: it is claimed. The request is stored, and settle and recover obey it.
--   2 finished already   3 not there   4 busy: another transaction holds the row, or has just changed it; try again later
--   5 not touched, because of its state
--   6 not asked: a child of it was cancelled, so it may go on. wake.sql has to follow when this is committed.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: live_pkey, live_children, finished_pkey.
-- Writes finished (outcome 5; the row is the journal entry of the end), and journal (event 12) for a first request.
-- Trap: a job may move to finished between snapshot and lock. This statement then finds it in neither table. Its old row still
--   shows in live, hence busy.
-- Trap: a job may be claimed between snapshot and lock. The UPDATE then checks live_valid on the pending version first, before it
--   follows the row to the claimed one. So what it sets has to be valid for both.
WITH RECURSIVE family (id) AS (
  SELECT i.id FROM unnest($1::bigint[]) i (id)
  UNION
  SELECT c.id FROM family p
  CROSS JOIN LATERAL (SELECT l.id FROM "venturi".live l WHERE l.id = p.id OFFSET 0) l
  CROSS JOIN LATERAL (SELECT c.id FROM "venturi".live c WHERE c.parent = l.id OFFSET 0) c),
asked AS MATERIALIZED (SELECT f.id FROM family f ORDER BY f.id),
held AS MATERIALIZED (
  SELECT l.id, l.state, CASE WHEN l.state = 1 AND l.lane > '' AND l.run_count > 0 THEN l.kind END AS held_up
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT l.* FROM "venturi".live l
    WHERE l.id = a.id AND CASE l.state WHEN 2 THEN $3::bool ELSE $2::bool END
    FOR UPDATE SKIP LOCKED) l),
gone AS (
  DELETE FROM "venturi".live j WHERE j.id = ANY (ARRAY(SELECT h.id FROM held h WHERE h.state < 2))
  RETURNING j.*, 5 AS status, 5 AS outcome, 0 AS failed, NULL::json AS new_carry, 'by ' || $4::text AS note, NULL::json AS attachment),
stored AS (
  -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
  --   status, outcome      as in finished
  --   failed int           1 if this end is a failure
  --   new_carry json       NULL: the carry stays
  --   note, attachment     of the last run
  -- kind, dedup_key, payload, trace, lane, parent are the columns that a job takes along as they are, from live to finished and back.
  -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
  -- because of least(), greatest() and coalesce().
  -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
  INSERT INTO "venturi".finished (id, created_at, visible_at, finished_at, run_count, failure_count,
    priority, status, outcome, claimed_by, carry, note, attachment, kind, dedup_key, payload, trace, lane, parent)
  SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
    greatest(least(failure_count, run_count - failed), 0) + failed,
    greatest(least(priority, 2), 0), status, outcome, claimed_by, coalesce(new_carry, carry), note, attachment, kind, dedup_key, payload, trace, lane, parent
  FROM gone
  -- A person may have written an id into both tables. Such a job fails no other, and its end goes to the journal.
  ON CONFLICT DO NOTHING
  RETURNING id),
entered AS (
  INSERT INTO "venturi".journal (job_id, run_no, event)
  SELECT id, greatest(run_count, 0), 5 FROM gone WHERE id NOT IN (SELECT id FROM stored)),
noted AS (
  UPDATE "venturi".live j SET cancel_requested_at = CASE j.state WHEN 2 THEN clock_timestamp() END
  WHERE j.id = ANY (ARRAY(SELECT h.id FROM held h WHERE h.state = 2)) AND j.cancel_requested_at IS NULL
  RETURNING j.id, j.run_count),
requested AS (
  INSERT INTO "venturi".journal (job_id, run_no, event, note) SELECT n.id, n.run_count, 12, 'by ' || $4::text FROM noted n)
SELECT a.id AS job,
  CASE WHEN h.state < 2 THEN 0
       WHEN h.state = 2 THEN 1
       WHEN l.id IS NOT NULL AND CASE l.state WHEN 2 THEN $3::bool ELSE $2::bool END THEN 4
       WHEN l.id IS NOT NULL THEN 5
       WHEN EXISTS (SELECT 1 FROM "venturi".finished f WHERE f.id = a.id OFFSET 0) THEN 2
       ELSE 3 END::smallint AS answer,
  h.held_up
FROM asked a
LEFT JOIN held h ON h.id = a.id
LEFT JOIN LATERAL (SELECT l.* FROM "venturi".live l WHERE l.id = a.id OFFSET 0) l ON true
UNION ALL
SELECT DISTINCT g.parent, 6::smallint, NULL FROM gone g WHERE g.parent NOT IN (SELECT a.id FROM asked a)

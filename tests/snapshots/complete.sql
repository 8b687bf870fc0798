-- complete: settle one running job as completed, in the transaction of the application that holds the job's effects.
--   $1 worker text  $2 id bigint  $3 run int (run_count as claimed)  $4 note text  $5 attachment json
-- Rows: one: answer, as settle has them
--   0 accepted, once the transaction is committed
--   1 refused: the claim is not this run's any more, and nothing is written
--   4 completed: this run did it before, in this transaction or in one that was committed. Nothing is written.
-- Locks: the row, to the end of the transaction. It waits for another lock on the row, which is a renewal of a few milliseconds.
--   Renewals and recovery skip the row meanwhile.  Index: live_pkey; finished_pkey and journal_run only when not accepted.
-- Trap: under SERIALIZABLE, a scan of all of live would conflict with each other completion.
WITH held AS MATERIALIZED (
  SELECT l.id FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
  WHERE l.id BETWEEN $2::bigint AND $2::bigint AND l.run_count = $3::int AND l.claimed_by = $1::text AND l.state + 0 = 2
  ORDER BY l.id LIMIT 1 FOR UPDATE OF l),
gone AS MATERIALIZED (
  SELECT j.*, 3 AS status, 3 AS outcome, 0 AS failed, NULL::json AS new_carry, $4::text AS note, $5::json AS attachment
  FROM "venturi".delete_locked((SELECT array_agg(h.id) FROM held h)) j),
stored AS (
  -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
  --   status, outcome      as in finished
  --   failed int           1 if this end is a failure
  --   new_carry json       NULL: the carry stays
  --   note, attachment     of the last run
  -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins are the columns that a job takes along as they are, from live to finished and back.
  -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
  -- because of least(), greatest() and coalesce().
  -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
  INSERT INTO "venturi".finished (id, created_at, visible_at, finished_at, run_count, failure_count,
    priority, status, outcome, claimed_by, claimed_at, carry, note, attachment, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins)
  SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
    greatest(least(failure_count, run_count - failed), 0) + failed,
    greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
    is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins
  FROM gone
  ON CONFLICT DO NOTHING
  RETURNING id),
noted AS (
  INSERT INTO "venturi".journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment)
  SELECT id, greatest(run_count, 0), 3, $1::text, claimed_at, note, attachment FROM gone WHERE id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING)
SELECT CASE
  WHEN EXISTS (SELECT 1 FROM gone) THEN 0
  WHEN (
    SELECT true FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
    WHERE f.id BETWEEN $2::bigint AND $2::bigint AND f.run_count = $3::int AND f.claimed_by = $1::text AND f.outcome = 3
    ORDER BY f.id LIMIT 1) THEN 4
  WHEN (
    SELECT true FROM "venturi".journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = $2::bigint AND e.run_no BETWEEN $3::int AND $3::int AND e.claimed_by = $1::text AND e.event = 3
    ORDER BY e.run_no LIMIT 1) THEN 4
  ELSE 1 END::smallint AS answer

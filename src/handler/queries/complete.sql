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
  SELECT l.id FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
  WHERE l.id BETWEEN $2::bigint AND $2::bigint AND l.run_count = $3::int AND l.claimed_by = $1::text AND l.state + 0 = {state.claimed}
  ORDER BY l.id LIMIT 1 FOR UPDATE OF l),
gone AS MATERIALIZED (
  SELECT j.*, {status.completed} AS status, {event.completed} AS outcome, 0 AS failed, NULL::json AS new_carry, $4::text AS note, $5::json AS attachment
  FROM {schema}.delete_locked((SELECT array_agg(h.id) FROM held h)) j),
stored AS (
  {finish}
  ON CONFLICT DO NOTHING
  RETURNING id),
noted AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment)
  SELECT id, greatest(run_count, 0), {event.completed}, $1::text, claimed_at, note, attachment FROM gone WHERE id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING)
SELECT CASE
  WHEN EXISTS (SELECT 1 FROM gone) THEN {settle.accepted}
  WHEN (
    SELECT true FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
    WHERE f.id BETWEEN $2::bigint AND $2::bigint AND f.run_count = $3::int AND f.claimed_by = $1::text AND f.outcome = {event.completed}
    ORDER BY f.id LIMIT 1) THEN {settle.completed}
  WHEN (
    SELECT true FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = $2::bigint AND e.run_no BETWEEN $3::int AND $3::int AND e.claimed_by = $1::text AND e.event = {event.completed}
    ORDER BY e.run_no LIMIT 1) THEN {settle.completed}
  ELSE {settle.refused} END::smallint AS answer

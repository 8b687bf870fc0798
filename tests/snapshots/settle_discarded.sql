-- settle_discarded: settle_completed for a worker that keeps no completed jobs.
--   $1 worker text
-- Rows: as settle_completed.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input, and advisory ones on lanes; never waits.
-- Index: live_pkey, then TIDs; payload_pkey for large payloads only; journal_pkey.
WITH
-- Deletes the jobs that a worker has completed, with payloads and journals, because the worker keeps none.
done AS (
  DELETE FROM "venturi".live j
  WHERE j.ctid = ANY (
    -- The rows that worker $1 has claimed for these runs.
    --   $2 ids bigint[] ascending   $3 runs int[] (run_count as claimed)
    -- ARRAY(...) makes the server lock once. It then looks all rows up together, so it asks for the table's size once, not for each.
    ARRAY(
      SELECT l.ctid
      FROM unnest($2::bigint[], $3::int[]) r (id, run_count)
      CROSS JOIN LATERAL (
        SELECT l.ctid FROM "venturi".live l
        WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = 2
        FOR UPDATE SKIP LOCKED) l))
  RETURNING j.id, j.run_count, j.kind, j.lane, j.payload IS NULL AS apart),
bodies AS (
  DELETE FROM "venturi".payload p WHERE p.job_id = ANY (ARRAY(SELECT d.id FROM done d WHERE d.apart))),
entries AS (
  DELETE FROM "venturi".journal e WHERE e.job_id = ANY (ARRAY(SELECT d.id FROM done d)))
-- One row about the completed jobs `done`, as settle_completed returns it.
-- Trap: the setting keeps the trigger job_removed from storing changes, because leave_lanes decides
--   about them. It has to be made before `done` is read.
SELECT array_agg(id) AS ids, array_agg(run_count) AS runs,
  "venturi".leave_lanes(
    array_agg(kind) FILTER (WHERE lane > ''),
    array_agg(lane) FILTER (WHERE lane > '')) AS freed_kinds,
  -- An aggregate over the completed jobs `done`: bigint[], as the function conclude_signals has it. It has to be read before their journals
  -- are deleted. Plain jobs have no journal, so one probe for the range of their IDs mostly spares them the call.
  CASE WHEN EXISTS (SELECT 1 FROM "venturi".journal e WHERE e.job_id BETWEEN min(done.id) AND max(done.id) OFFSET 0)
       THEN "venturi".conclude_signals(array_agg(done.id)) END AS unread
FROM done
WHERE (SELECT set_config('venturi.exchange', 'on', true)) = 'on'

-- settle_completed: settle a batch of runs that all completed. At 16 jobs it takes a sixth less work than settle.
--   $1 worker text
-- Rows: one: ids, runs of the accepted results; NULL if there are none. Ask settle about the others, with the same results.
--   One row, because a row for each job would cost more to send and to read than the rest of the answer.
--   It also has unread and freed_kinds, as settle.
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input, and advisory ones on lanes; never waits.
-- Index: live_pkey, then TIDs; journal_pkey; kind_state_pkey and turn_pkey for jobs in lanes.  Writes finished.
WITH
-- Stores the jobs that a worker has completed.
--   $4 noted bigint[]   those of the ids that have a note or an attachment (fewer are less work)
--   $5 notes text[]     $6 attachments json[]   in the order of $4
gone AS (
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
  RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, claimed_at, carry, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
    array_position($4::bigint[], id) AS noted),
-- Not parts/finish.sql: its care for rows that were written by hand costs the server 5 % more in each of these settlements.
done AS (
  INSERT INTO "venturi".finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
    claimed_by, claimed_at, carry, note, attachment, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
  SELECT id, created_at, visible_at, run_count, failure_count, priority, 3, 3,
    claimed_by, claimed_at, carry, ($5::text[])[noted], ($6::json[])[noted], kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
  FROM gone
  RETURNING id, run_count, kind, lane)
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

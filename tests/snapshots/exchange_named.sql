-- exchange_named: settle runs that all completed, and claim jobs by their IDs, in one statement.
--   $1 $2 $3 $4 $5 $6 $7 $8 $9 $10 $11   as claim_named. Those of the settlement follow, without the worker.
-- Rows: those of claim_named. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim_named.  Index: as these.
-- Trap: the claim names `d`, so that it runs after the settlement and no longer counts those jobs.
WITH
-- Stores the jobs that a worker has completed.
--   $14 noted bigint[]   those of the ids that have a note or an attachment (fewer are less work)
--   $15 notes text[]     $16 attachments json[]   in the order of $14
gone AS (
  DELETE FROM "venturi".live j
  WHERE j.ctid = ANY (
    -- The rows that worker $1 has claimed for these runs.
    --   $12 ids bigint[] ascending   $13 runs int[] (run_count as claimed)
    -- ARRAY(...) makes the server lock once. It then looks all rows up together, so it asks for the table's size once, not for each.
    ARRAY(
      SELECT l.ctid
      FROM unnest($12::bigint[], $13::int[]) r (id, run_count)
      CROSS JOIN LATERAL (
        SELECT l.ctid FROM "venturi".live l
        WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = 2
        FOR UPDATE SKIP LOCKED) l))
  RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, claimed_at, carry, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
    array_position($14::bigint[], id) AS noted),
-- Not parts/finish.sql: its care for rows that were written by hand costs the server 5 % more in each of these settlements.
done AS (
  INSERT INTO "venturi".finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
    claimed_by, claimed_at, carry, note, attachment, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
  SELECT id, created_at, visible_at, run_count, failure_count, priority, 3, 3,
    claimed_by, claimed_at, carry, ($15::text[])[noted], ($16::json[])[noted], kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
  FROM gone
  RETURNING id, run_count, kind, lane)
SELECT CASE WHEN c.id IS NULL THEN d.ids END AS ids, CASE WHEN c.id IS NULL THEN d.runs END AS runs, d.unread, d.freed_kinds, c.*,
  (SELECT EXISTS (
    SELECT 1 FROM "venturi".live s
    WHERE s.state = 2 AND s.claim_expires_at < now()
      AND s.claim_expires_at >= coalesce(now() - make_interval(secs => $8::float8), '-infinity')
      AND s.claimed_by <> $1::text)) AS stale
FROM (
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
) d,
  "venturi".claim_named(
    coalesce($1::text, d.ids::text), $2::float8[], $3::text[], $4::int[], $5::int, $6::bigint[],
    $7::bigint[], $9::bool, $10::text[], $11::bigint[]) c

-- exchange_in_lanes: settle runs that all completed, and claim through lanes, in one statement.
--   $1 $2 $3 $4 $5 $6 $7 $8 $9 $10 $11 $12 $13 $14 $15   as claim_in_lanes. Those of the settlement follow, without the worker.
-- Rows: those of claim_in_lanes. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim_in_lanes.  Index: as these.
-- Trap: the setting keeps the trigger job_removed from storing changes, because the claim gets the lanes. It has to be made before
--   `done` is read. The statements of the function see what this one has written by then.
WITH
-- Stores the jobs that a worker has completed.
--   $18 noted bigint[]   those of the ids that have a note or an attachment (fewer are less work)
--   $19 notes text[]     $20 attachments json[]   in the order of $18
gone AS (
  DELETE FROM "venturi".live j
  WHERE j.ctid = ANY (
    -- The rows that worker $1 has claimed for these runs.
    --   $16 ids bigint[] ascending   $17 runs int[] (run_count as claimed)
    -- ARRAY(...) makes the server lock once. It then looks all rows up together, so it asks for the table's size once, not for each.
    ARRAY(
      SELECT l.ctid
      FROM unnest($16::bigint[], $17::int[]) r (id, run_count)
      CROSS JOIN LATERAL (
        SELECT l.ctid FROM "venturi".live l
        WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = 2
        FOR UPDATE SKIP LOCKED) l))
  RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, claimed_at, carry, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows,
    array_position($18::bigint[], id) AS noted),
-- Not parts/finish.sql: its care for rows that were written by hand costs the server 5 % more in each of these settlements.
done AS (
  INSERT INTO "venturi".finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
    claimed_by, claimed_at, carry, note, attachment, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
  SELECT id, created_at, visible_at, run_count, failure_count, priority, 3, 3,
    claimed_by, claimed_at, carry, ($19::text[])[noted], ($20::json[])[noted], kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
  FROM gone
  RETURNING id, run_count, kind, lane)
SELECT CASE WHEN c.id IS NULL THEN d.ids END AS ids, CASE WHEN c.id IS NULL THEN d.runs END AS runs, d.unread, d.freed_kinds, c.*,
  -- It is no field of claim_row, because a change of that type would fail the prepared claims of running workers.
  CASE WHEN c.failure_count > 0 THEN (SELECT l.batch_limit FROM "venturi".live l WHERE l.id = c.id) END AS batch_limit,
  -- In the first row only:
  --   limited_kinds   the kinds that have limits or cool down
  --   places          for each of them, how many of its jobs may run at once. 1 if it has several names. NULL: any number
  --   gaps            for each of them, the seconds between two starts under its rate in all, unless lanes have one. Only beside `free_in`
  --   waiting_kinds   those that `free_in` and `busy` are about, or that a limit in all may hold back (NULL: all)
  -- Trap: a subquery costs its setup in each claim, even if it does not run. So those that a backlog does not need are in functions.
  CASE WHEN c.id IS NULL THEN ARRAY(
    SELECT p.kind FROM "venturi".kind_state p WHERE p.needs = 1 AND p.kind = ANY ($3::text[]) ORDER BY p.kind) END AS limited_kinds,
  CASE WHEN c.id IS NULL THEN ARRAY(
    SELECT CASE WHEN p.names IS NOT NULL THEN 1 ELSE (
      SELECT min(l.in_all) FROM "venturi".limits l WHERE l.kind = p.kind AND l.lane = '') END
    FROM "venturi".kind_state p WHERE p.needs = 1 AND p.kind = ANY ($3::text[]) ORDER BY p.kind) END AS places,
  CASE WHEN c.free_in IS NOT NULL THEN "venturi".gaps_between_starts($3::text[]) END AS gaps,
  CASE WHEN c.id IS NOT NULL THEN NULL
       WHEN (c.busy OR c.free_in IS NOT NULL) AND cardinality($3::text[]) > 1
         OR c.served AND NOT c.more AND c.run_count < $6::int AND "venturi".has_limit_in_all($3::text[])
       THEN "venturi".waiting_kinds(($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool), c.reached) END AS waiting_kinds,
  (SELECT EXISTS (
    SELECT 1 FROM "venturi".live s
    WHERE s.state = 2 AND s.claim_expires_at < now()
      AND s.claim_expires_at >= coalesce(now() - make_interval(secs => $8::float8), '-infinity')
      AND s.claimed_by <> $1::text)) AS stale
FROM (
  SELECT set_config('venturi.lingers', $15::text, true), array_agg(id) AS ids, array_agg(run_count) AS runs,
    array_agg(kind) FILTER (WHERE lane > '' AND kind = ANY ($3::text[])) AS kinds,
    array_agg(lane) FILTER (WHERE lane > '' AND kind = ANY ($3::text[])) AS lanes,
    "venturi".leave_lanes(
      array_agg(kind) FILTER (WHERE lane > '' AND kind <> ALL ($3::text[])),
      array_agg(lane) FILTER (WHERE lane > '' AND kind <> ALL ($3::text[]))) AS freed_kinds,
    -- An aggregate over the completed jobs `done`: bigint[], as the function conclude_signals has it. It has to be read before their journals
    -- are deleted. Plain jobs have no journal, so one probe for the range of their IDs mostly spares them the call.
    CASE WHEN EXISTS (SELECT 1 FROM "venturi".journal e WHERE e.job_id BETWEEN min(done.id) AND max(done.id) OFFSET 0)
         THEN "venturi".conclude_signals(array_agg(done.id)) END AS unread
  FROM done WHERE (SELECT set_config('venturi.exchange', 'on', true)) = 'on') d,
  "venturi".claim_by_turns($1::text, $2::float8[], ($3::text[], $4::int[], $5::int, $6::int, $7::int, $9::bigint[], $10::bool),
                          $11::text, $11::text IS NOT NULL, d.kinds, d.lanes, $12::float8, ($13::int, $14::timestamptz)) c

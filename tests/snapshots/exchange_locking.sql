-- exchange_locking: a variant of this:
-- exchange: settle runs that all completed, and claim, in one statement, which needs no BEGIN and no COMMIT around it.
-- The parameters are those of the claim, and behind them those of the settlement without the worker, which both have.
-- Rows: those of claim. The first also has the columns of settle_completed.
-- Locks: as settle_completed and claim; never waits.  Index: as these.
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
  RETURNING id, run_count, kind, lane),
-- Jobs in lanes or with limits may be more urgent. So a claim takes nothing when it finds the first ones.
--   $12 finds_lanes bool
lanes AS MATERIALIZED (
  SELECT clock_timestamp() AS began, ARRAY(
    (SELECT w.kind FROM "venturi".live w WHERE $12::bool AND w.state = -1 AND w.kind = ANY ($3::text[]) AND w.lane > '' LIMIT 1)
    UNION ALL
    SELECT p.kind FROM "venturi".kind_state p WHERE $12::bool AND p.kind = ANY ($3::text[]) AND p.needs = 1) AS kinds),
-- The first ready rows of all kinds.
--   $3 kinds text[]         registered kinds below their cap
--   $4 room int[]           how many more of each kind the worker may take (no cap: any number >= want)
--   $5 floor int            0 any priority, 1 Normal or lower, 2 Low only
--   $6 want int             free slots
--   $7 spare int            how many more rows to read, because other workers may take some first
--   $9 skip bigint[]        jobs to leave alone, such as those whose earlier run still goes on in this worker
--   $10 suspect bool        whether to take a suspect
--   $11 past int            how many of the first rows to leave to another claim of this worker
candidates AS MATERIALIZED (
  SELECT c.*
  FROM (
    -- The kinds that may be claimed now.
    SELECT u.*
    FROM unnest($3::text[], $4::int[]) WITH ORDINALITY u (kind, room, nth)
    WHERE u.kind <> ALL (
      -- The kinds whose jobs this worker leaves alone: they are paused, or need more than its code knows. An array, so that the
      -- table is read once. It has few rows.
      ARRAY(SELECT p.kind FROM "venturi".kind_state p WHERE p.paused_at IS NOT NULL OR p.needs > 0 ORDER BY p.kind))) k
  CROSS JOIN LATERAL (
    -- The first ready rows of one kind. With bounds, each priority is read from a known key on. This steps over index entries of deleted
    -- rows, which stay while an old snapshot may need them (200,000 of them: 0.6 ms instead of 27 ms).
    --   $13 created_at timestamptz[]  three per kind, for High, Normal and Low. An element that is NULL means from the beginning
    --   $14 ids bigint[]              the ids that go with them. Both are empty for a claim without bounds
    -- Trap: bounds miss the rows before them. So a claim that finds few rows or none proves nothing.
    -- Without a key it begins at the end of the priority before. So it also finds rows with nonsense that was written by hand.
    SELECT h.*
    FROM generate_series($5::int, CASE WHEN $14::bigint[] = '{}' THEN $5::int ELSE 2 END) p (priority)
    CROSS JOIN LATERAL (
      SELECT r.ctid AS tid, r.priority, r.created_at, r.id, r.losses FROM "venturi".live r
      WHERE r.state = 0 AND r.kind = k.kind AND r.priority <= CASE WHEN $14::bigint[] = '{}' OR p.priority = 2 THEN 32767 ELSE p.priority END
        AND (r.priority, r.created_at, r.id) >= (
          p.priority - num_nulls(($13::timestamptz[])[3 * k.nth - 2 + p.priority]),
          coalesce(($13::timestamptz[])[3 * k.nth - 2 + p.priority], 'infinity'),
          coalesce(($14::bigint[])[3 * k.nth - 2 + p.priority], 9223372036854775807))
        AND r.id <> ALL ($9::bigint[]) AND ($10::bool OR r.losses < 2) AND
        -- Passes over rows that a concurrent transaction has locked or changed. SKIP LOCKED alone would follow a row that another worker has
        -- claimed since our snapshot, and lock it. That is slow, and keeps its owner from settling it.
        --   $15 passes_busy bool
        -- It is a hint: it misses the locks of subtransactions. A row may keep the lock of the transaction that wrote it.
        -- An enqueue that holds the row is asked to leave it alone next time.
        (r.xmax = 0 OR "venturi".may_be_held(r.id, r.dedup_key) AND "venturi".lock_or_want(r.id)
         OR NOT $15::bool OR r.xmax = r.xmin
         OR age(r.xmax) NOT BETWEEN -100000 AND (SELECT age(xid(pg_snapshot_xmax(pg_current_snapshot()))))
            AND r.xmax <> ALL (ARRAY(SELECT xid(pg_snapshot_xip(pg_current_snapshot())))))
      ORDER BY r.kind, r.priority, r.created_at, r.id
      LIMIT least(k.room, $6::int + $7::int + $11::int) FOR NO KEY UPDATE OF r SKIP LOCKED) h
    LIMIT least(k.room, $6::int + $7::int + $11::int)) c
  ORDER BY c.priority, c.created_at, c.id
  LIMIT CASE WHEN (SELECT l.kinds <> '{}' FROM lanes l) THEN 0 ELSE $6::int + $7::int END OFFSET $11::int),
taken AS (
  -- Claims the locked rows, and returns their jobs.
  --   $1 worker text          unique for each start of a worker
  --   $2 leases float8[]      seconds, one per kind
  -- Traps:
  --   ARRAY(...) makes the step inside run once, and the server asks for the table's size once, not for each row.
  --   A ctid is only used inside the statement that read it.
  --   The start is clock_timestamp(), because a lease must not begin before a wait for a table lock has ended.
  --   It takes least(), because a count that was written by hand must not fail the whole claim.
  UPDATE "venturi".live j SET
    state            = 2,
    claimed_by       = $1::text,
    claimed_at       = clock_timestamp(),
    claim_expires_at = clock_timestamp() + make_interval(secs => ($2::float8[])[array_position($3::text[], j.kind)]),
    run_count        = least(j.run_count, 2147483646) + 1
  WHERE j.ctid = ANY (ARRAY(
      SELECT tid FROM candidates WHERE losses < 2 OR id = (SELECT min(id) FROM candidates WHERE losses > 1)))
  RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at,
    j.start_by IS NOT NULL AND j.start_by < j.claimed_at AS too_late, CASE WHEN j.failure_count > 0 THEN j.batch_limit END AS batch_limit,
    j.failure_count, j.carry, j.trace, j.lane, j.parent, j.losses > 1 AS suspect,
    coalesce(j.payload, (SELECT p.body FROM "venturi".payload p WHERE p.job_id = j.id)) AS payload)
SELECT d.ids, d.runs, d.unread, d.freed_kinds, t.*,
  -- What a search has seen. The server computes the columns in this order.
  --   lane_kinds text[]   the kinds with limits, and one with ready jobs in lanes. If there are any, it has taken nothing
  --   looked bigint       candidates read. If it has fewer jobs than that and than it wants, other transactions hold the rest
  --   looked_for float8   seconds until the candidates were found
  --   oldest timestamptz  the age of the oldest one
  --   at timestamptz      it has seen all that was committed by then
  --   stale bool          the lease of another worker has run out within the last $8 seconds, so stale.sql will find something
  (SELECT l.kinds FROM lanes l) AS lane_kinds,
  (SELECT count(*) FROM candidates) AS looked,
  (SELECT date_part('epoch', clock_timestamp() - l.began) FROM lanes l) AS looked_for,
  (SELECT min(c.created_at) FROM candidates c) AS oldest,
  now() AS at,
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
) d
LEFT JOIN taken t ON false
UNION ALL
SELECT NULL, NULL, NULL, NULL, t.*, NULL, NULL, NULL, NULL, NULL, NULL FROM taken t

-- exchange_in_lanes: settle runs that all completed, and claim from lane to lane, in one statement.
--   The parameters are those of the claim, and behind them those of the settlement without the worker, which both have.
-- Rows: the first has ids and runs as settle_completed; the others are those of claim_in_lanes.
-- Locks: as settle_completed and claim_in_lanes.  Index: as these.
-- Trap: the places of the runs that end here are free for the claim. So choose_jobs has to be called after them, and asks for their
--   number. Its own statements see what this one has written by then.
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
  RETURNING id, created_at, visible_at, run_count, failure_count, priority, claimed_by, carry, kind, dedup_key, payload, trace, lane, parent,
    array_position($14::bigint[], id) AS noted),
-- Not parts/finish.sql: its care for rows that were written by hand costs the server 5 % more in each of these settlements.
done AS (
  INSERT INTO "venturi".finished (id, created_at, visible_at, run_count, failure_count, priority, status, outcome,
    claimed_by, carry, note, attachment, kind, dedup_key, payload, trace, lane, parent)
  SELECT id, created_at, visible_at, run_count, failure_count, priority, 3, 3,
    claimed_by, carry, ($15::text[])[noted], ($16::json[])[noted], kind, dedup_key, payload, trace, lane, parent
  FROM gone
  RETURNING id, run_count),
-- Lets choose_jobs choose and lock the jobs.
--   $7 after text[]   for each kind, the lane where the last claim ended (NULL: no lanes are known)
--   $11 hints text    those of earlier claims
--   $3 kinds text[]  $4 room int[]  $5 floor int  $6 want int  $9 skip bigint[]  $10 suspect bool   as claim.sql
chosen AS MATERIALIZED (
  SELECT * FROM "venturi".choose_jobs($3::text[], $4::int[], $7::text[], $5::int, $6::int + 0 * (SELECT count(*)::int FROM done), $9::bigint[], $10::bool, $11::text::jsonb)),
candidates AS MATERIALIZED (SELECT c.tid, c.is_suspect, c.at FROM chosen c WHERE c.tid IS NOT NULL),
taken AS (
  -- Claims as many candidates as the worker wants, and of the suspects one at most.
  --   $1 worker text          unique for each start of a worker
  --   $2 leases float8[]      seconds, one per kind
  --   $8 look_back float8     seconds: how far behind now() an expired lease may lie to count as stale
  -- Traps:
  --   ARRAY(...) makes the step inside run once, and the server asks for the table's size once, not for each row.
  --   A ctid is only used inside the statement that read it.
  --   The start is clock_timestamp(), because a lease must not begin before a wait for a table lock has ended.
  --   It takes least(), because a count that was written by hand must not fail the whole claim.
  UPDATE "venturi".live j SET
    state            = 2,
    claimed_by       = $1::text,
    claimed_at       = (SELECT min(at) FROM candidates),
    claim_expires_at = (SELECT min(at) FROM candidates) + make_interval(secs => ($2::float8[])[array_position($3::text[], j.kind)]),
    run_count        = least(j.run_count, 2147483646) + 1, lane = coalesce(j.lane, '')
  WHERE j.ctid = ANY (ARRAY(
      SELECT tid FROM candidates WHERE NOT is_suspect OR tid = (SELECT min(tid) FROM candidates WHERE is_suspect)))
  RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at,
    j.start_by IS NOT NULL AND j.start_by < j.claimed_at AS too_late,
    j.failure_count, j.carry, j.trace, j.lane, j.parent, j.losses > 1 AS suspect,
    coalesce(j.payload, (SELECT p.body FROM "venturi".payload p WHERE p.job_id = j.id)) AS payload,
    (SELECT count(*) FROM candidates) AS looked,
    NULL::float8 AS looked_for,
    (SELECT EXISTS (
      SELECT 1 FROM "venturi".live s
      WHERE s.state = 2 AND s.claim_expires_at < now()
        AND s.claim_expires_at >= coalesce(now() - make_interval(secs => $8::float8), '-infinity')
        AND s.claimed_by <> $1::text)) AS stale)
SELECT d.ids, d.runs, f.free_in, f.more, f.limited, f.served, f.reached, f.slow::text AS slow, t.*
FROM (SELECT array_agg(id) AS ids, array_agg(run_count) AS runs FROM done) d
LEFT JOIN chosen f ON false
LEFT JOIN taken t ON false
UNION ALL
SELECT NULL, NULL, f.free_in, f.more, f.limited, f.served, f.reached, f.slow::text, t.*
FROM chosen f
LEFT JOIN taken t ON true
WHERE f.tid IS NULL

-- claim_in_lanes: take up to `want` ready jobs, where some kinds have lanes or limits. migrations/lane_functions.sql chooses them.
-- Rows: those of claim, or one without a job. Each has
--   free_in float8    seconds until a rate that is used up allows the next start (NULL: none is used up)
--   more bool         there may be more jobs to start at once
--   limited bool      some of the kinds have limits
--   served bool       some of the jobs are of kinds with lanes or limits
--   reached text[]    for each kind, the lane where this claim ended
--   slow text         new hints
-- The jobs start when their lanes were counted, because rates hold for these times.
-- Jobs without a lane get an empty one, which counts them while they run.
-- Locks: as choose_jobs. It waits for other claims of a kind that has a limit or a rate in all.  Index: as choose_jobs, then TIDs.
WITH
-- Lets choose_jobs choose and lock the jobs.
--   $7 after text[]   for each kind, the lane where the last claim ended (NULL: no lanes are known)
--   $11 hints text    those of earlier claims
--   $3 kinds text[]  $4 room int[]  $5 floor int  $6 want int  $9 skip bigint[]  $10 suspect bool   as claim.sql
chosen AS MATERIALIZED (
  SELECT * FROM "venturi".choose_jobs($3::text[], $4::int[], $7::text[], $5::int, $6::int, $9::bigint[], $10::bool, $11::text::jsonb)),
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
SELECT f.free_in, f.more, f.limited, f.served, f.reached, f.slow::text AS slow, t.*
FROM chosen f
LEFT JOIN taken t ON true
WHERE f.tid IS NULL

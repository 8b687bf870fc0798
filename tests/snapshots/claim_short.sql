-- claim_short: take all ready jobs of the given kinds, if the worker has a slot for each. That is the usual claim of a worker that
-- keeps up. It need not choose by priority or age, so it costs the server about two thirds of `claim`.
--   $3 kinds text[]   $4 most int   $5 skip bigint[]   jobs to leave alone
-- Rows: the claimed jobs as in `claim`, or one row without a job. Each has
--   declined bool   it took nothing, and `claim` has to decide. There are more than `most` jobs or a suspect, or a kind is paused, or
--                   has limits or jobs in lanes
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.
-- Index: live_ready and live_lanes (one probe per kind), then TIDs; payload_pkey for large payloads only; kind_state_pkey.
WITH
seen AS MATERIALIZED (
  SELECT s.*, s.is_special OR cardinality(s.tids) > $4::int OR array_position(s.tids, NULL) IS NOT NULL AS declined
  FROM (
    SELECT
      EXISTS (SELECT FROM "venturi".kind_state p WHERE p.kind = ANY ($3::text[]) AND (p.paused_at IS NOT NULL OR p.needs > 0))
        OR EXISTS (SELECT FROM "venturi".live w WHERE w.state = -1 AND w.kind = ANY ($3::text[])) AS is_special,
      clock_timestamp() AS began,
      ARRAY(
        SELECT CASE WHEN r.losses < 2 THEN r.ctid END FROM "venturi".live r
        WHERE r.state = 0 AND r.kind = ANY ($3::text[]) AND r.id <> ALL ($5::bigint[])
        LIMIT $4::int + 1) AS tids,
      clock_timestamp() AS ended) s),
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
      -- "state + 0" as in parts/lock.sql.
      SELECT r.ctid FROM "venturi".live r
      WHERE r.ctid = ANY ((SELECT s.tids FROM seen s WHERE NOT s.declined)::tid[]) AND r.state + 0 = 0
      FOR NO KEY UPDATE OF r SKIP LOCKED))
  RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at,
    j.start_by IS NOT NULL AND j.start_by < j.claimed_at AS too_late, CASE WHEN j.failure_count > 0 THEN j.batch_limit END AS batch_limit,
    j.failure_count, j.carry, j.trace, j.lane, j.parent, j.losses > 1 AS suspect,
    coalesce(j.payload, (SELECT p.body FROM "venturi".payload p WHERE p.job_id = j.id)) AS payload)
SELECT t.*, s.declined, cardinality(s.tids)::bigint AS looked, date_part('epoch', s.ended - s.began) AS looked_for
FROM seen s LEFT JOIN taken t ON true

-- Claims the locked rows, and returns their jobs.
--   $1 worker text          unique for each start of a worker
--   $2 leases float8[]      seconds, one per kind
--   $16 is_ahead bool       they are fetched ahead, as migrations/functions/fetch_ahead.sql says
-- Traps:
--   ARRAY(...) makes the step inside run once, and the server asks for the table's size once, not for each row.
--   A ctid is only used inside the statement that read it.
--   The start is clock_timestamp(), because a lease must not begin before a wait for a table lock has ended.
--   It takes least(), because a count that was written by hand must not fail the whole claim.
UPDATE {schema}.live j SET
  state            = {state.claimed},
  claimed_by       = $1::text,
  claimed_at       = clock_timestamp(),
  claim_expires_at = clock_timestamp() + make_interval(secs => ($2::float8[])[array_position($3::text[], j.kind)]),
  run_count        = least(j.run_count, 2147483646) + 1,
  ahead_run        = CASE WHEN $16::bool THEN least(j.run_count, 2147483646) + 1 END
WHERE j.ctid = ANY (ARRAY(
    {locked}))
RETURNING j.id, j.run_count, j.kind, j.priority, j.created_at, j.visible_at, j.claimed_at,
  j.start_by IS NOT NULL AND j.start_by < j.claimed_at AS too_late, CASE WHEN j.failure_count > 0 THEN j.batch_limit END AS batch_limit,
  j.failure_count, j.carry, j.trace, j.lane, j.parent, j.losses >= {losses.of_suspect} AS suspect,
  j.start_by IS NOT NULL OR j.losses > 0 AS needs_record,
  coalesce(j.payload, CASE
    WHEN $16::bool THEN {schema}.payload_within_budget(j.id)
    ELSE (SELECT p.body FROM {schema}.payload p WHERE p.job_id = j.id)
  END) AS payload

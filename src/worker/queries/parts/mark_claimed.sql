-- Claims the locked rows, and returns their jobs.
-- A row lock ends with the commit, so the row itself has to say who runs the job. With a lease of
-- 30 s, a job that is claimed at 12:00:00 is this worker's until 12:00:30, unless that is renewed.
-- The new `run_count` tells the result of this run from that of an earlier one.
--   $1 worker text       unique for each start of a worker
--   $2 leases float8[]   seconds, one per kind
--   $13 is_ahead bool    the jobs are fetched ahead, as migrations/functions/fetch_ahead.sql says
UPDATE {schema}.live job
SET state = {state.claimed},
  claimed_by = $1::text,
  -- Not now(), because a lease must not begin before a wait for a table lock has ended.
  claimed_at = clock_timestamp(),
  claim_expires_at = clock_timestamp()
    + make_interval(secs => ($2::float8[])[array_position($3::text[], job.kind)]),
  -- A count that was written by hand must not overflow, and so fail the whole claim.
  run_count = least(job.run_count, 2147483646) + 1,
  ahead_run = CASE WHEN $13::bool THEN least(job.run_count, 2147483646) + 1 END
-- ARRAY(...) makes the step inside run once, and the server asks for the table's size once, not for
-- each row. Trap: a ctid may only be used inside the statement that read it.
WHERE job.ctid = ANY (ARRAY(
    {locked}))
RETURNING job.id, job.run_count, job.kind, job.priority,
  job.created_at, job.visible_at, job.claimed_at,
  job.start_by IS NOT NULL AND job.start_by < job.claimed_at AS too_late,
  job.batch_limit,
  job.failure_count,
  CASE
    WHEN NOT $13::bool OR job.carry IS NULL OR {schema}.is_within_budget(job.id, job.carry)
      THEN job.carry
  END AS carry,
  job.trace, job.lane, job.parent,
  job.losses >= {losses.of_suspect} AS suspect,
  job.start_by IS NOT NULL OR job.losses > 0 AS needs_record,
  -- A large payload is in a table of its own.
  CASE
    WHEN NOT $13::bool OR job.payload IS NOT NULL AND job.carry IS NULL
      OR {schema}.is_within_budget(job.id, job.carry)
    THEN coalesce(
      job.payload, (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id))
  END AS payload

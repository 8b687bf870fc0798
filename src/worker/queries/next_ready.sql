-- next_ready: the job that a claim of one would take.
--
-- If the server rejects each claim because of the row of job 7, the error does not say which job it
-- is, and the jobs behind it never start. This reads nothing of the job but its ID, so it works
-- where the claim fails. The worker can then leave job 7 out of its claims.
--
--   $1 kinds text[]         the kinds of that claim for which the worker has capacity
--   $2 priority_floor int   0 any priority, 1 Normal or lower, 2 Low only
--   $3 skip bigint[]        jobs to leave alone
--   $4 suspect bool         whether to take a suspected poison job, as in claim.sql
-- Rows: id, at most one.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED on the first row of each kind; never waits.
-- Index: live_ready, kind_state_pkey.
SELECT head.id
FROM {schema}.current_mark() known
CROSS JOIN unnest($1::text[]) asked (kind)
CROSS JOIN LATERAL (
  SELECT first.*
  FROM generate_series($2::int, 2) scan (priority)  -- from the priority floor on
  CROSS JOIN LATERAL {schema}.time_ranges(known, 'ready', asked.kind, scan.priority) span
  CROSS JOIN LATERAL (
    {scan_span ready}
    SELECT ready.id, ready.priority, ready.created_at
    FROM {schema}.live ready
    WHERE ready.state = {state.ready}
      AND ready.kind = asked.kind
      AND ready.priority = scan.priority
      AND {in_span}
      AND ready.id <> ALL ($3::bigint[])  -- skip
      AND ($4::bool OR ready.losses < {losses.of_suspect})  -- suspect
    ORDER BY ready.created_at, ready.id
    LIMIT 1
    -- A claim passes over locked rows, so this does, too.
    FOR NO KEY UPDATE OF ready SKIP LOCKED
    {end_scan}) first
  LIMIT 1) head
WHERE asked.kind <> ALL (
  {closed_kinds})
ORDER BY head.priority, head.created_at, head.id
LIMIT 1

-- next_ready: the job that a claim of one would take. It reads nothing else of the job, so it works where the claim fails.
--   $1 kinds text[]  $2 floor int  $3 skip bigint[]  $4 suspect bool (the last three as claim.sql)
-- Rows: id, at most one.  Locks: FOR NO KEY UPDATE SKIP LOCKED on the first row of each kind; never waits.
-- Index: live_ready, kind_state_pkey.
SELECT h.id
FROM unnest($1::text[]) k (kind)
CROSS JOIN LATERAL (
  SELECT r.id, r.priority, r.created_at FROM {schema}.live r
  WHERE r.state = {state.ready} AND r.kind = k.kind AND r.priority >= $2::int AND r.id <> ALL ($3::bigint[])
    AND ($4::bool OR r.losses < {losses.of_suspect})
  ORDER BY r.kind, r.priority, r.created_at, r.id
  LIMIT 1
  FOR NO KEY UPDATE OF r SKIP LOCKED) h
WHERE k.kind <> ALL (
  {closed_kinds})
ORDER BY h.priority, h.created_at, h.id
LIMIT 1

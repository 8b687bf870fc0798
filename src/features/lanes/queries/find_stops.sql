-- find_stops: which of these jobs are dead, and stop their ordered lanes?
--   $1 ids bigint[]
-- Rows: id bigint, kind text, lane text.
-- Locks: none.  Index: finished_pkey, kind_state_pkey, limits_pkey, lane_pkey.
SELECT dead.id, dead.kind, dead.lane
FROM unnest($1::bigint[]) asked (id)
CROSS JOIN LATERAL (
  SELECT job.id, job.kind, job.lane, job.status, job.finished_at, job.cancel_requested_at
  FROM {schema}.finished job
  WHERE job.id = asked.id
  {hint.keep_subquery}) dead
WHERE CASE
  WHEN dead.status = {status.dead} AND dead.lane > '' AND dead.cancel_requested_at IS NULL
    THEN {schema}.stops_lane(dead.kind, dead.lane, dead.finished_at)
END

-- children: the children of a job that have ended, if none of them is left.
--   $1 parent bigint  $2 first bigint  $3 last bigint   their ids, as the step has them
--   $4 after bigint      the child after which to go on (0: begin)
--   $5 max_bytes bigint  how many bytes of notes and attachments to return, at most. The first job
--                        always comes.
--   $6 rest bool         also return the ids of those that have not ended.
-- Rows: the jobs by id, with the columns of the view jobs, but without payload and carry;
--   is_open bool   some have not ended, and then no job comes
--   dead bool    one is dead, and others have not ended
--   rest bigint[]  the ids of the others
--   more bool    some jobs did not fit
-- Locks: none.  Index: live_children, finished_children, finished_failed, finished_pkey.
WITH open AS MATERIALIZED (
  SELECT (
    SELECT l.id FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.parent BETWEEN $1::bigint AND $1::bigint AND l.id BETWEEN $2::bigint AND $3::bigint
    ORDER BY l.parent, l.id LIMIT 1) IS NOT NULL AS is_open),
family AS MATERIALIZED (
  SELECT o.is_open, o.is_open AND (
    SELECT f.id FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
    WHERE f.status > {status.completed} AND f.id BETWEEN $2::bigint AND $3::bigint AND f.status + 0 = {status.dead} AND f.parent + 0 = $1::bigint
    ORDER BY f.id LIMIT 1) IS NOT NULL AS dead
  FROM open o),
ended AS MATERIALIZED (
  SELECT f.id FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
  WHERE f.parent BETWEEN $1::bigint AND $1::bigint AND f.id BETWEEN $2::bigint AND $3::bigint AND f.id > $4::bigint
    AND NOT (SELECT is_open FROM open)
  ORDER BY f.parent, f.id LIMIT (SELECT 1000)),
found AS (
  SELECT j.id AS sort_key, $5::bigint AS max_bytes,
    coalesce(octet_length(j.note), 0) + coalesce(octet_length(j.attachment::text), 0) AS bytes,
    j.id, j.kind, j.priority, j.status, j.created_at, j.visible_at, j.claim_expires_at, j.cancel_requested_at, j.finished_at,
    j.claimed_by, j.run_count, j.failure_count, j.dedup_key, j.outcome, j.note, j.trace, j.start_by, j.claimed_at, j.lane,
    NULL::text AS once_key, NULL::bigint AS progress_done, NULL::bigint AS progress_total,
    j.waits_for, j.waits_until, NULL::jsonb AS waits, j.parent, j.children, NULL::json AS payload, NULL::json AS carry, j.attachment
  FROM ended e
  -- The second condition takes the unfinished jobs out of the plan.
  CROSS JOIN LATERAL (
    SELECT j.* FROM {schema}.jobs j WHERE j.id = e.id AND num_nulls(j.finished_at) = 0
    {hint.keep_subquery}) j),
{sized}
SELECT s.*, o.is_open, o.dead,
  CASE WHEN o.is_open AND $6::bool THEN ARRAY(
    SELECT l.id FROM {schema}.live l WHERE l.parent = $1::bigint AND l.id + 0 BETWEEN $2::bigint AND $3::bigint) END AS rest,
  (SELECT coalesce(NOT bool_and(a.has_room), false) OR count(*) >= 1000 FROM sized a) AS more
FROM family o
LEFT JOIN sized s ON s.has_room
ORDER BY s.sort_key

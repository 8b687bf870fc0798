-- cleanup_once: delete once keys whose time is over, the oldest first, lanes whose next job may start at once, and the throughput
--   of more than an hour ago.
--   $1 from float8   as cleanup  $2 most int  rows
-- Rows: one: deleted bigint, reached float8, as cleanup.
-- Locks: FOR UPDATE SKIP LOCKED; never waits.  Index: once_age and throughput_pkey, then TIDs; lane_pkey, all of it.
WITH gone AS (
  DELETE FROM {schema}.once o
  WHERE o.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.once e
    WHERE e.expires_at >= to_timestamp($1::float8) AND e.expires_at < now()
    ORDER BY e.expires_at
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING o.expires_at),
idle AS (
  DELETE FROM {schema}.lane l
  WHERE l.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.lane e
    WHERE coalesce(e.next_start, '-infinity') < now() - interval '1 minute' AND (e.released_at IS NULL OR (
      SELECT f.finished_at FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
      WHERE f.kind = e.kind AND f.lane BETWEEN e.lane AND e.lane AND f.status = 4 AND f.lane > ''
      ORDER BY f.lane DESC, f.finished_at DESC LIMIT 1) IS NULL)
    ORDER BY e.kind, e.lane
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))),
old AS (
  DELETE FROM {schema}.throughput t
  WHERE t.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.throughput e
    WHERE e.minute < now() - interval '70 minutes' ORDER BY e.minute, e.kind LIMIT $2::int FOR UPDATE SKIP LOCKED)))
SELECT count(*) AS deleted, extract(epoch FROM max(g.expires_at))::float8 AS reached FROM gone g

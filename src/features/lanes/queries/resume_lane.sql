-- resume_lane: let the jobs of a lane start again that a dead job has stopped.
--   $1 kind text  $2 lane text
-- Rows: one: changed bool (a dead job had stopped it).  Locks: the row of the lane.  Index: finished_stops, lane_pkey.
WITH stopped AS MATERIALIZED (
  SELECT d.at FROM (
    SELECT f.finished_at FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
    WHERE f.kind = $1::text AND f.lane BETWEEN $2::text AND $2::text AND f.status = 4 AND f.lane > ''
    ORDER BY f.lane DESC, f.finished_at DESC LIMIT 1) d (at)
  WHERE d.at > coalesce((SELECT s.released_at FROM {schema}.lane s WHERE s.kind = $1::text AND s.lane = $2::text), '-infinity')),
resumed AS (
  INSERT INTO {schema}.lane AS s (kind, lane, released_at)
  SELECT $1::text, $2::text, d.at FROM stopped d
  ON CONFLICT (kind, lane) DO UPDATE SET released_at = excluded.released_at
  RETURNING s.kind)
SELECT EXISTS (SELECT 1 FROM resumed) AS changed

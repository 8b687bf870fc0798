-- present: the server's time, and the newest job.
-- Rows: one: at timestamptz, highest bigint (0: there is no job).
-- Locks: none.  Index: live_pkey, finished_pkey.
WITH ended AS MATERIALIZED (
  SELECT coalesce((SELECT f.id FROM {schema}.finished f ORDER BY f.id DESC LIMIT 1), 0) AS highest)
SELECT clock_timestamp() AS at, greatest(
  -- The bound keeps this scan away from the dead rows of ended jobs.
  (SELECT l.id FROM {schema}.live l WHERE l.id > ended.highest ORDER BY l.id DESC LIMIT 1),
  ended.highest,
  0) AS highest
FROM ended

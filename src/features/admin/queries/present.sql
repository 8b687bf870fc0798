-- present: the server's time, and the newest job.
-- Rows: one: at timestamptz, highest bigint (0: there is no job).
-- Locks: none.  Index: live_pkey, finished_pkey.
SELECT clock_timestamp() AS at, greatest(
  (SELECT l.id FROM {schema}.live l ORDER BY l.id DESC LIMIT 1),
  (SELECT f.id FROM {schema}.finished f ORDER BY f.id DESC LIMIT 1),
  0) AS highest

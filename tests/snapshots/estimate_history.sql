-- estimate_history: how many finished jobs of each status there are by the server's estimate, and which are the oldest.
-- Rows: one for each status that ANALYZE has seen: status smallint, jobs bigint, highest_id bigint (of all finished jobs),
--   old_id bigint and old_seconds float8 (the median id and age of the oldest jobs; NULL: there are none).
-- Locks: none.  Index: finished_age, finished_pkey, live_pkey. It reads the 100 oldest jobs of each status.
-- Only jobs that retention could delete are evidence. The median passes over a job with a low id that was delayed for long.
SELECT e.status, (greatest(c.reltuples, 0)::float8 * e.share)::bigint AS jobs,
  coalesce((SELECT f.id FROM "venturi".finished f ORDER BY f.id DESC LIMIT 1), 0) AS highest_id,
  o.id AS old_id, o.seconds AS old_seconds
FROM pg_catalog.pg_class c
JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
CROSS JOIN LATERAL (
  SELECT s.most_common_vals::text::smallint[] AS statuses, s.most_common_freqs AS shares
  FROM pg_catalog.pg_stats s WHERE s.schemaname = n.nspname AND s.tablename = c.relname AND s.attname = 'status' LIMIT 1) s
CROSS JOIN LATERAL unnest(s.statuses, s.shares) e (status, share)
CROSS JOIN LATERAL (
  SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY f.id) AS id,
    percentile_disc(0.5) WITHIN GROUP (ORDER BY date_part('epoch', now()) - date_part('epoch', f.finished_at)) AS seconds
  FROM (
    SELECT j.id, j.parent, j.status, j.kind, j.lane, j.finished_at, j.cancel_requested_at
    FROM "venturi".finished j, generate_series(1, (SELECT 1)) in_order
    WHERE j.status BETWEEN e.status AND e.status ORDER BY j.status, j.finished_at LIMIT 100) f
  WHERE true
    -- A parent may still read the results of its children, also after a requeue. A dead job stops its lane until an operator decides about it.
    AND (f.parent IS NULL OR NOT EXISTS (SELECT 1 FROM "venturi".live p WHERE p.id = f.parent OFFSET 0)
      AND NOT EXISTS (SELECT 1 FROM "venturi".finished p WHERE p.id = f.parent AND p.status + 0 > 3 OFFSET 0))
    AND CASE WHEN f.status = 4 AND f.lane > '' AND f.cancel_requested_at IS NULL
      THEN NOT "venturi".stops_lane(f.kind, f.lane, f.finished_at) ELSE true END) o
WHERE c.oid = E'"venturi".finished'::pg_catalog.regclass
ORDER BY e.status

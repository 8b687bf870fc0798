-- lanes: how many jobs of each lane are there? Only for those with the most ready jobs.
-- Rows: at most 100: kind, lane text, ready, claimed bigint,
--   waits float8   seconds for which the longest waiting ready job has been claimable (NULL: none is ready)
-- Locks: none.  Index: live_begun, all of it.
-- It reads 1,000 pages of live, which is 8 MB. If there are more, `ready` and `waits` are estimates.
WITH sample AS MATERIALIZED (
  SELECT least(1, 1000.0 * current_setting('block_size')::int / greatest(pg_relation_size(E'{schema_in_text}.live'), 1)) AS part)
SELECT s.kind, s.lane, round(sum(s.ready) / (SELECT part FROM sample))::bigint AS ready, sum(s.claimed)::bigint AS claimed,
  (extract(epoch FROM now()) - min(extract(epoch FROM s.ready_since)))::float8 AS waits
FROM (
  SELECT w.kind, w.lane, count(*) AS ready, 0 AS claimed, min(w.visible_at) AS ready_since
  FROM {schema}.live w TABLESAMPLE system ((SELECT 100 * part FROM sample))
  WHERE (w.state = {state.ready_in_lane} OR w.state = {state.scheduled} AND w.visible_at <= now()) AND w.lane > '' GROUP BY w.kind, w.lane
  UNION ALL
  SELECT c.kind, c.lane, 0, count(*), NULL
  FROM {schema}.live c WHERE c.state = {state.claimed} AND c.run_count > 0 AND c.lane IS NOT NULL AND c.lane > '' GROUP BY c.kind, c.lane) s
GROUP BY s.kind, s.lane
ORDER BY sum(s.ready) DESC, sum(s.claimed) DESC, s.kind, s.lane
LIMIT 100

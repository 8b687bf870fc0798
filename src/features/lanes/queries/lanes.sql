-- lanes: how many jobs of each lane are there? Only for the stopped ones, and those with the most
-- ready and retrying jobs.
-- Rows: at most 100: kind, lane text, ready, claimed, retrying bigint,
--   waits float8   seconds for which the longest waiting ready job has been claimable (NULL: none is ready)
--   stopped_by bigint, is_sampled, has_all_retrying bool   as in `LaneStats`
-- Locks: none.  Index: live_running, live_again, journal_run, finished_stops.
-- It reads 1,000 pages of live, which is 8 MB. If there are more, `ready` and `waits` are estimates.
-- For `retrying`, it reads the same jobs as the statement `failures`. So a lane with a single such job is found among millions.
WITH
{known},
bounds AS MATERIALIZED (SELECT found.* FROM known, {schema}.bounds_of_counts(known.mark) found),
{running},
sample AS MATERIALIZED (
  SELECT least(1, 1000.0 * current_setting('block_size')::int / greatest(pg_relation_size(E'{schema_in_text}.live'), 1)) AS part),
begun AS MATERIALIZED (
  SELECT l.*, p.has_failed FROM bounds, (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
    SELECT l.id, l.kind, l.lane, l.state, l.run_count, l.failure_count, l.visible_at
    {again}
      AND l.id BETWEEN bounds.first_id AND bounds.last_id
    ORDER BY l.failure_count > 0 DESC, l.id DESC LIMIT 5000) l),
waiting AS MATERIALIZED (
  SELECT l.* FROM begun l WHERE l.lane > '' AND l.state < {state.claimed}),
-- Only a kind with limits can have any. A dead job stops its lane under each name of its kind.
stops AS MATERIALIZED (
  SELECT limited.kind, coalesce(limited.names, ARRAY[limited.kind]) AS names, stopped.lane,
    stopped.job
  FROM {schema}.kind_state limited, {schema}.stopped_lanes(limited.kind) stopped
  WHERE limited.needs > {needs.nothing}),
counted AS (
  SELECT s.kind, s.lane, round(sum(s.ready) / (SELECT part FROM sample))::bigint AS ready, sum(s.claimed)::bigint AS claimed,
    sum(s.retrying)::bigint AS retrying, (extract(epoch FROM now()) - min(extract(epoch FROM s.ready_since)))::float8 AS waits
  FROM (
    SELECT w.kind, w.lane, count(*) AS ready, 0 AS claimed, 0 AS retrying, min(w.visible_at) AS ready_since
    FROM {schema}.live w TABLESAMPLE system ((SELECT 100 * part FROM sample))
    WHERE (w.state = {state.ready_in_lane} OR w.state = {state.scheduled} AND w.visible_at <= now()) AND w.lane > '' GROUP BY w.kind, w.lane
    UNION ALL
    SELECT c.kind, c.lane, 0, count(*), 0, NULL
    FROM running c WHERE c.lane > '' GROUP BY c.kind, c.lane
    UNION ALL
    SELECT j.kind, j.lane, 0, 0, count(*), NULL
    FROM waiting j CROSS JOIN LATERAL (
      {last_run}
      OFFSET 0) r
    WHERE r.pending_state = 'retrying' GROUP BY j.kind, j.lane
    UNION ALL
    SELECT stop.kind, stop.lane, 0, 0, 0, NULL FROM stops stop) s
  GROUP BY s.kind, s.lane)
SELECT c.*, stop.job AS stopped_by, (SELECT part < 1 FROM sample) AS is_sampled,
  NOT EXISTS (SELECT FROM begun l GROUP BY l.has_failed HAVING count(*) >= 5000)
    AND NOT (SELECT is_cut FROM bounds) AS has_all_retrying
FROM counted c
LEFT JOIN (
  SELECT name.kind, stop.lane, max(stop.job) AS job
  FROM stops stop, unnest(stop.names) name (kind)
  GROUP BY name.kind, stop.lane) stop ON stop.kind = c.kind AND stop.lane = c.lane
ORDER BY stop.job IS NULL, greatest(c.ready, c.retrying) DESC, c.claimed DESC, c.kind, c.lane
LIMIT 100

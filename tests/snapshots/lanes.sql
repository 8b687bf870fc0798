-- lanes: how many jobs of each lane are there? Only for those with the most ready and retrying jobs.
-- Rows: at most 100: kind, lane text, ready, claimed, retrying bigint,
--   waits float8   seconds for which the longest waiting ready job has been claimable (NULL: none is ready)
-- Locks: none.  Index: live_begun, all of it; live_again, journal_run.
-- It reads 1,000 pages of live, which is 8 MB. If there are more, `ready` and `waits` are estimates.
-- For `retrying`, it reads the same jobs as the statement `failures`. So a lane with a single such job is found among millions.
WITH sample AS MATERIALIZED (
  SELECT least(1, 1000.0 * current_setting('block_size')::int / greatest(pg_relation_size(E'"venturi".live'), 1)) AS part),
waiting AS MATERIALIZED (
  SELECT l.* FROM (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
    SELECT l.id, l.kind, l.lane, l.state, l.run_count, l.failure_count, l.visible_at
    -- The rows of live that have ended a run: those with failures if `p.has_failed`, else the others.
    -- Order them by both columns of live_again, or the planner may take live_pkey.
    FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.run_count > (l.state = 2)::int AND (l.failure_count > 0) BETWEEN p.has_failed AND p.has_failed
    ORDER BY l.failure_count > 0 DESC, l.id DESC LIMIT 5000) l
  WHERE l.lane > '' AND l.state < 2),
counted AS (
  SELECT s.kind, s.lane, round(sum(s.ready) / (SELECT part FROM sample))::bigint AS ready, sum(s.claimed)::bigint AS claimed,
    sum(s.retrying)::bigint AS retrying, (extract(epoch FROM now()) - min(extract(epoch FROM s.ready_since)))::float8 AS waits
  FROM (
    SELECT w.kind, w.lane, count(*) AS ready, 0 AS claimed, 0 AS retrying, min(w.visible_at) AS ready_since
    FROM "venturi".live w TABLESAMPLE system ((SELECT 100 * part FROM sample))
    WHERE (w.state = -1 OR w.state = 1 AND w.visible_at <= now()) AND w.lane > '' GROUP BY w.kind, w.lane
    UNION ALL
    SELECT c.kind, c.lane, 0, count(*), 0, NULL
    FROM "venturi".live c WHERE c.state = 2 AND c.run_count > 0 AND c.lane IS NOT NULL AND c.lane > '' GROUP BY c.kind, c.lane
    UNION ALL
    SELECT j.kind, j.lane, 0, 0, count(*), NULL
    FROM waiting j CROSS JOIN LATERAL (
      -- One row about the unfinished job `j`: its pending_state, its error and its failed step if it is retrying, and the note of its last run.
      -- Index: journal_run; journal_pkey for the error of a step.
      SELECT s.pending_state, e.note, e.step, CASE WHEN s.pending_state = 'retrying' THEN coalesce((
          SELECT a.attachment -> 'failed' ->> 2 FROM "venturi".journal a, generate_series(1, (SELECT 1)) in_order
          WHERE e.step IS NOT NULL AND a.job_id = j.id AND CASE WHEN a.part_of = e.step THEN a.attachment::text ^@ '{"failed"' END
          ORDER BY a.id DESC LIMIT 1), e.note, '') END AS error
      FROM (SELECT) one
      LEFT JOIN LATERAL (
        SELECT e.event, e.note, e.waits, jsonb_path_query_first(e.waits, '$[*] ? (@.for == "attempt").name') #>> '{}' AS step
        FROM "venturi".journal e, generate_series(1, (SELECT 1)) in_order
        WHERE j.run_count > 0 AND e.job_id = j.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1) e ON true
      CROSS JOIN LATERAL (
        SELECT CASE WHEN e.event IN (6, 9) AND j.failure_count > 0 OR e.step IS NOT NULL THEN 'retrying'
                    WHEN j.visible_at <= clock_timestamp() THEN 'ready'
                    WHEN e.waits @> '[{"for": "signal"}]' OR e.waits @> '[{"for": "children"}]' THEN 'waiting'
                    WHEN e.waits <> '[]' THEN 'sleeping'
                    ELSE 'delayed' END AS pending_state) s
      OFFSET 0) r
    WHERE r.pending_state = 'retrying' GROUP BY j.kind, j.lane) s
  GROUP BY s.kind, s.lane)
SELECT c.* FROM counted c
ORDER BY greatest(c.ready, c.retrying) DESC, c.claimed DESC, c.kind, c.lane
LIMIT 100

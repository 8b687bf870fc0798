-- failures: the retrying and the dead jobs, by kind and error.
--   $1 most int     how many rows to read of the dead, of those with failures, and of the others that have run
--   $2 length int   the characters of an error that count
-- Rows: kind, error text, is_dead bool, jobs, newest bigint, at timestamptz (the first next try, or the last death),
--   lanes text[] (one for each job that has a lane),
--   is_exact bool: all such jobs were read. Without any, one row has only is_dead and is_exact.
-- Locks: none.  Index: live_again, finished_age, journal_run.
WITH again AS MATERIALIZED (
  SELECT l.*, p.has_failed FROM (VALUES (true), (false)) p (has_failed) CROSS JOIN LATERAL (
    SELECT l.id, l.kind, l.lane, l.state, l.run_count, l.failure_count, l.visible_at
    -- The rows of live that have ended a run: those with failures if `p.has_failed`, else the others.
    -- Order them by both columns of live_again, or the planner may take live_pkey.
    FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.run_count > (l.state = 2)::int AND (l.failure_count > 0) BETWEEN p.has_failed AND p.has_failed
    ORDER BY l.failure_count > 0 DESC, l.id DESC LIMIT $1::int) l),
failed AS MATERIALIZED (
  SELECT false AS is_dead, j.id, j.kind, j.lane, left(r.error, $2::int) AS error, j.visible_at AS at
  FROM again j CROSS JOIN LATERAL (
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
  WHERE j.state < 2 AND r.error IS NOT NULL
  UNION ALL
  (SELECT true, f.id, f.kind, f.lane, left(coalesce(f.note, ''), $2::int), f.finished_at
   FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
   WHERE f.status BETWEEN (SELECT 4::smallint) AND (SELECT 4::smallint) ORDER BY f.status DESC, f.finished_at DESC LIMIT $1::int)),
part (is_dead, is_exact) AS MATERIALIZED (
  SELECT false, greatest(count(*) FILTER (WHERE a.has_failed), count(*) FILTER (WHERE NOT a.has_failed)) < $1::int FROM again a
  UNION ALL
  SELECT true, count(*) < $1::int FROM failed f WHERE f.is_dead)
SELECT p.is_dead, p.is_exact, f.kind, f.error, count(f.id) AS jobs, max(f.id) AS newest,
  coalesce(array_agg(f.lane) FILTER (WHERE f.lane > ''), '{}') AS lanes,
  least(greatest(CASE WHEN p.is_dead THEN max(f.at) ELSE min(f.at) END, 'epoch'), '9999-01-01 00:00+00') AS at
FROM part p LEFT JOIN failed f ON f.is_dead = p.is_dead
GROUP BY p.is_dead, p.is_exact, f.kind, f.error

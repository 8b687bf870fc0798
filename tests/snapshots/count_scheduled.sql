-- count_scheduled: why are the jobs of each kind due later?
--   $1 most int       how many jobs of each kind to read
--   $2 journals int   for how many jobs in all to read the last run. The kinds share them equally.
-- Rows: one per kind that has such jobs: kind text, delayed, retrying, sleeping, waiting bigint, is_exact bool.
-- Locks: none.  Index: live_scheduled, a part for each kind; journal_run.
WITH RECURSIVE
-- The kinds of each state. Each row finds the next one, so this reads one index entry per kind.
ready (kind) AS (
  (SELECT l.kind FROM "venturi".live l WHERE l.state = 0 ORDER BY l.kind, l.priority LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM "venturi".live l WHERE l.state = 0 AND l.kind > k.kind ORDER BY l.kind, l.priority LIMIT 1)
  FROM ready k WHERE k.kind IS NOT NULL),
in_lanes (kind) AS (
  (SELECT l.kind FROM "venturi".live l WHERE l.state = -1 ORDER BY l.kind, l.priority LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM "venturi".live l WHERE l.state = -1 AND l.kind > k.kind ORDER BY l.kind, l.priority LIMIT 1)
  FROM in_lanes k WHERE k.kind IS NOT NULL),
scheduled (kind) AS (
  (SELECT l.kind FROM "venturi".live l WHERE l.state = 1 ORDER BY l.kind, l.visible_at LIMIT 1)
  UNION ALL
  SELECT (SELECT l.kind FROM "venturi".live l WHERE l.state = 1 AND l.kind > k.kind ORDER BY l.kind, l.visible_at LIMIT 1)
  FROM scheduled k WHERE k.kind IS NOT NULL),
later AS MATERIALIZED (
  SELECT k.kind, l.* FROM scheduled k CROSS JOIN LATERAL (
    SELECT l.id, l.run_count, l.failure_count, l.visible_at FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.state = 1 AND l.kind = k.kind AND l.visible_at > now()
    ORDER BY l.kind, l.visible_at LIMIT $1::int) l),
examined AS MATERIALIZED (
  SELECT l.* FROM later l WHERE l.run_count > 0 ORDER BY row_number() OVER (PARTITION BY l.kind) LIMIT $2::int),
counted (kind, state, jobs, found) AS (
  SELECT l.kind, 'delayed', count(*) FILTER (WHERE l.run_count = 0), count(*) FROM later l GROUP BY l.kind
  UNION ALL
  SELECT j.kind, r.pending_state, count(*), 0
  FROM examined j CROSS JOIN LATERAL (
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
  GROUP BY j.kind, r.pending_state)
SELECT c.kind,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'delayed'), 0)::bigint AS delayed,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'retrying'), 0)::bigint AS retrying,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'sleeping'), 0)::bigint AS sleeping,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'waiting'), 0)::bigint AS waiting,
  sum(c.found) < $1::int AND sum(c.jobs) = sum(c.found) AS is_exact
FROM counted c
GROUP BY c.kind

-- count_children: how far are the children of a job?
--   $1 parent bigint  $2 most int   how many rows of each table to read
--   $3 examined int                 how many of the oldest unfinished children to check for failures and cooldowns
-- Rows: one: total, unfinished, completed, dead, cancelled, retrying, cooling_down bigint, cools_until timestamptz, is_exact bool.
-- Locks: none.  Index: live_children, finished_children, journal_pkey, journal_run, journal_step, kind_state_pkey, lane_pkey.
-- The journal also counts deleted children. A requeue of a completed job forgets its earlier ones, although they may still be there.
WITH pending AS MATERIALIZED (
  SELECT l.* FROM (
    SELECT l.id, l.kind, l.lane, l.state, l.run_count, l.failure_count, l.visible_at
    FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.parent BETWEEN $1::bigint AND $1::bigint ORDER BY l.parent, l.id LIMIT least($2::int, $3::int)) l
  WHERE l.state < 2),
retrying AS (
  SELECT j.id FROM pending j CROSS JOIN LATERAL (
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
  WHERE j.run_count > 0 AND r.pending_state = 'retrying'),
-- As in cooldown_of, a shared lane is stored without a kind, and another lane under any name of its kind.
lanes AS MATERIALIZED (
  SELECT p.jobs, greatest(k.cools_until, (
    SELECT max(s.cools_until) FROM unnest(CASE WHEN p.lane ^@ '/' THEN ARRAY[''] ELSE coalesce(k.names, ARRAY[p.kind]) END) n (kind)
    CROSS JOIN LATERAL (SELECT s.cools_until FROM "venturi".lane s WHERE s.kind = n.kind AND s.lane = p.lane OFFSET 0) s)) AS cools_until
  FROM (SELECT p.kind, p.lane, count(*) AS jobs FROM pending p GROUP BY p.kind, p.lane) p
  LEFT JOIN LATERAL (SELECT k.names, k.cools_until FROM "venturi".kind_state k WHERE k.kind = p.kind OFFSET 0) k ON true)
SELECT (SELECT count(*) FROM retrying) AS retrying,
  (SELECT coalesce(sum(l.jobs), 0)::bigint FROM lanes l WHERE l.cools_until > now()) AS cooling_down,
  (SELECT max(least(l.cools_until, now() + interval '100 years')) FROM lanes l WHERE l.cools_until > now()) AS cools_until,
  count(*) FILTER (WHERE c.status = 0) AS unfinished, count(*) FILTER (WHERE c.status = 3) AS completed,
  count(*) FILTER (WHERE c.status = 4) AS dead, count(*) FILTER (WHERE c.status = 5) AS cancelled,
  greatest(count(*) FILTER (WHERE c.status = 0), count(*) FILTER (WHERE c.status > 0)) < $2::int AS is_exact,
  greatest(count(*), (SELECT j.children FROM "venturi".jobs j WHERE j.id = $1::bigint LIMIT 1) - coalesce((
    -- Its successor has these.
    SELECT (e.attachment ->> 'children')::bigint FROM "venturi".journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = $1::bigint AND e.note BETWEEN 'continue_as (successor)' AND 'continue_as (successor)' AND e.event > 12
      AND (e.event = 14) = false AND e.part_of IS NOT NULL
    ORDER BY e.note LIMIT 1), 0)) AS total
FROM (
  (SELECT 0 AS status FROM "venturi".live l, generate_series(1, (SELECT 1)) in_order
   WHERE l.parent BETWEEN $1::bigint AND $1::bigint ORDER BY l.parent, l.id LIMIT $2::int)
  UNION ALL
  (SELECT f.status FROM "venturi".finished f, generate_series(1, (SELECT 1)) in_order
   WHERE f.parent BETWEEN $1::bigint AND $1::bigint ORDER BY f.parent, f.id LIMIT $2::int)) c

-- count_children: how far are the children of a job?
--   $1 parent bigint  $2 most int   how many rows of each table to read
--   $3 examined int                 how many of the oldest unfinished children to check for failures and cooldowns
-- Rows: one: total, unfinished, completed, dead, cancelled, retrying, cooling_down bigint, cools_until timestamptz, is_exact bool.
-- Locks: none.  Index: live_children, finished_children, journal_pkey, journal_run, journal_step, kind_state_pkey, lane_pkey.
-- The journal also counts deleted children. A requeue of a completed job forgets its earlier ones, although they may still be there.
WITH pending AS MATERIALIZED (
  SELECT l.* FROM (
    SELECT l.id, l.kind, l.lane, l.state, l.run_count, l.failure_count, l.visible_at
    FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
    WHERE l.parent BETWEEN $1::bigint AND $1::bigint ORDER BY l.parent, l.id LIMIT least($2::int, $3::int)) l
  WHERE l.state < {state.claimed}),
retrying AS (
  SELECT j.id FROM pending j CROSS JOIN LATERAL (
    {last_run}
    OFFSET 0) r
  WHERE j.run_count > 0 AND r.pending_state = 'retrying'),
-- As in cooldown_of, a shared lane is stored without a kind, and another lane under any name of its kind.
lanes AS MATERIALIZED (
  SELECT p.jobs, greatest(k.cools_until, (
    SELECT max(s.cools_until) FROM unnest(CASE WHEN p.lane ^@ '/' THEN ARRAY[''] ELSE coalesce(k.names, ARRAY[p.kind]) END) n (kind)
    CROSS JOIN LATERAL (SELECT s.cools_until FROM {schema}.lane s WHERE s.kind = n.kind AND s.lane = p.lane OFFSET 0) s)) AS cools_until
  FROM (SELECT p.kind, p.lane, count(*) AS jobs FROM pending p GROUP BY p.kind, p.lane) p
  LEFT JOIN LATERAL (SELECT k.names, k.cools_until FROM {schema}.kind_state k WHERE k.kind = p.kind OFFSET 0) k ON true)
SELECT (SELECT count(*) FROM retrying) AS retrying,
  (SELECT coalesce(sum(l.jobs), 0)::bigint FROM lanes l WHERE l.cools_until > now()) AS cooling_down,
  (SELECT max(least(l.cools_until, now() + interval '100 years')) FROM lanes l WHERE l.cools_until > now()) AS cools_until,
  count(*) FILTER (WHERE c.status = {status.pending}) AS unfinished, count(*) FILTER (WHERE c.status = {status.completed}) AS completed,
  count(*) FILTER (WHERE c.status = {status.dead}) AS dead, count(*) FILTER (WHERE c.status = {status.cancelled}) AS cancelled,
  greatest(count(*) FILTER (WHERE c.status = {status.pending}), count(*) FILTER (WHERE c.status > {status.pending})) < $2::int AS is_exact,
  greatest(count(*), (SELECT j.children FROM {schema}.jobs j WHERE j.id = $1::bigint LIMIT 1) - coalesce((
    -- Its successor has these.
    SELECT (e.attachment ->> 'children')::bigint FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = $1::bigint AND e.note BETWEEN 'continue_as (successor)' AND 'continue_as (successor)' AND e.event > {event.before_steps}
      AND (e.event = {event.signal}) = false AND e.part_of IS NOT NULL
    ORDER BY e.note LIMIT 1), 0)) AS total
FROM (
  (SELECT {status.pending} AS status FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
   WHERE l.parent BETWEEN $1::bigint AND $1::bigint ORDER BY l.parent, l.id LIMIT $2::int)
  UNION ALL
  (SELECT f.status FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
   WHERE f.parent BETWEEN $1::bigint AND $1::bigint ORDER BY f.parent, f.id LIMIT $2::int)) c

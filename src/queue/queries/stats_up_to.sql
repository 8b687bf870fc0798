-- stats_up_to: as stats, but each count stops at a number. So it is quick, however many jobs are pending.
--   $1 most int
-- Rows: as stats.
--   finished: exact if fewer than 10,000 jobs have completed in two minutes, and they are kept. Otherwise an estimate from throughput.
--   is_estimate bool: `finished` may be wrong
--   waits: exact if the longest waiting job is among the first of its kind. While few rows are
--     dead, also if it is among the 10,000 oldest ones
-- Locks: none.  Index: live_ready, live_lanes and live_scheduled, a part of each; live_pkey;
--   live_running and finished_failed, all of them; a part of finished_age; throughput_pkey;
--   kind_state_pkey.
WITH
{known},
{counted_kinds},
{running},
{claims},
{retrying},
recent AS MATERIALIZED (
  SELECT f.kind, count(*) FILTER (WHERE f.finished_at > now() - interval '1 minute') AS jobs, count(*) FILTER (WHERE e.status = {status.completed}) AS kept
  FROM unnest('{{status.completed},{status.dead},{status.cancelled}}'::smallint[]) e (status)
  CROSS JOIN LATERAL (
    SELECT f.kind, f.finished_at FROM {schema}.finished f WHERE f.status = e.status AND f.finished_at > now() - interval '2 minutes'
    ORDER BY f.finished_at DESC LIMIT 10000) f
  GROUP BY f.kind),
reported AS MATERIALIZED (
  SELECT t.kind, round(sum((t.completed + t.dead) * least(2 - extract(epoch FROM now() - t.minute) / 60, 1))) AS jobs
  FROM {schema}.throughput t WHERE t.minute > now() - interval '2 minutes' GROUP BY t.kind)
SELECT s.kind, least(sum(s.ready), $1::int)::bigint AS ready, least(sum(s.scheduled), $1::int)::bigint AS scheduled,
  least(sum(s.claimed), $1::int)::bigint AS claimed, least(sum(s.dead), $1::int)::bigint AS dead,
  sum(s.finished)::bigint AS finished,
  sum(s.finished) > coalesce((SELECT r.jobs FROM recent r WHERE r.kind = s.kind), 0)
    OR sum(s.finished) > 0 AND (SELECT sum(r.jobs) >= 10000 FROM recent r) IS TRUE AS is_estimate,
  (extract(epoch FROM now()) - min(extract(epoch FROM s.ready_since)))::float8 AS waits, bool_or(s.paused) AS paused,
  (extract(epoch FROM now()) - extract(epoch FROM {schema}.needs_worker_since(s.kind, min(s.ready_since))))::float8 AS waits_for_worker,
  coalesce((SELECT c.abandoned FROM claims c WHERE c.kind = s.kind), 0)::bigint AS abandoned,
  least(coalesce((SELECT r.jobs FROM retrying r WHERE r.kind = s.kind), 0), $1::int) AS retrying,
  -- The function is STRICT, so a kind without dead jobs skips it.
  (SELECT count(*) FROM {schema}.stopped_lanes(CASE WHEN sum(s.dead) > 0 THEN s.kind END))
    AS stopped_lanes,
  (SELECT (known.mark).pages_left IS NOT NULL FROM known) AS lacks_older,
  (SELECT bounds.is_cut FROM bounds) AS lacks_later,
  now() AS at
FROM (
  SELECT kinds.kind, pending.ready, pending.scheduled, 0 AS claimed, 0 AS dead, 0 AS finished,
    pending.since AS ready_since, false AS paused
  FROM known, kinds,
    {schema}.count_pending(known.mark, kinds.kind, kinds.last_due, most => $1::int) pending
  UNION ALL
  SELECT o.kind, 0, 0, 0, 0, 0, min(o.visible_at), false
  FROM (
    SELECT l.kind, l.state, l.visible_at
    FROM {schema}.live l
    WHERE (SELECT (known.mark).xid IS NULL FROM known)
    ORDER BY l.id
    LIMIT 10000) o
  WHERE o.state < {state.claimed} AND o.visible_at <= now() GROUP BY o.kind
  UNION ALL
  SELECT c.kind, 0, 0, c.jobs, 0, 0, NULL, false FROM claims c
  UNION ALL
  SELECT d.kind, 0, 0, 0, count(*) FILTER (WHERE d.status = {status.dead}), 0, NULL, false
  FROM {schema}.finished d WHERE d.status > {status.completed} GROUP BY d.kind
  UNION ALL
  SELECT coalesce(r.kind, t.kind), 0, 0, 0, 0,
    CASE WHEN r.kept > 0 AND sum(r.kept) OVER () < 10000 THEN r.jobs ELSE greatest(r.jobs, t.jobs) END, NULL, false
  FROM recent r FULL JOIN reported t ON t.kind = r.kind
  UNION ALL
  SELECT p.kind, 0, 0, 0, 0, 0, NULL, true FROM {schema}.kind_state p
  WHERE p.kind > '' AND p.paused_at IS NOT NULL
  UNION ALL
  SELECT '', 0, 0, 0, 0, 0, NULL, false) s
WHERE s.kind IS NOT NULL
GROUP BY s.kind
ORDER BY s.kind

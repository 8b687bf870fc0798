-- count_children: how far are the children of a job?
--   $1 parent bigint  $2 most int   how many rows of each table to read
-- Rows: one: total, unfinished, completed, dead, cancelled bigint, is_exact bool.
-- Locks: none.  Index: live_children, finished_children, journal_pkey.
-- The journal also counts deleted children. A requeue of a completed job forgets its earlier ones, although they may still be there.
SELECT count(*) FILTER (WHERE c.status = {status.pending}) AS unfinished, count(*) FILTER (WHERE c.status = {status.completed}) AS completed,
  count(*) FILTER (WHERE c.status = {status.dead}) AS dead, count(*) FILTER (WHERE c.status = {status.cancelled}) AS cancelled,
  greatest(count(*) FILTER (WHERE c.status = {status.pending}), count(*) FILTER (WHERE c.status > {status.pending})) < $2::int AS is_exact,
  greatest(count(*), (SELECT j.children FROM {schema}.jobs j WHERE j.id = $1::bigint LIMIT 1)) AS total
FROM (
  (SELECT {status.pending} AS status FROM {schema}.live l, generate_series(1, (SELECT 1)) in_order
   WHERE l.parent BETWEEN $1::bigint AND $1::bigint ORDER BY l.parent, l.id LIMIT $2::int)
  UNION ALL
  (SELECT f.status FROM {schema}.finished f, generate_series(1, (SELECT 1)) in_order
   WHERE f.parent BETWEEN $1::bigint AND $1::bigint ORDER BY f.parent, f.id LIMIT $2::int)) c

-- oldest_due: which pending jobs have been due longest?
--   $1 kind text  NULL: any
--   $2 most int
-- Rows: id bigint.
-- Locks: none.  Index: live_ready, live_lanes, live_scheduled and live_pkey, a part of each.
-- No index orders ready jobs by their due time. So it reads those from which `stats_up_to` takes
-- the longest wait: the first ones of each kind, and the oldest of all unless many rows are dead.
WITH
{known}
SELECT job.id
FROM (
  SELECT due.id, due.visible_at
  FROM known,
    unnest(CASE
      WHEN $1::text IS NULL THEN {schema}.kinds_to_count(known.mark, most => NULL)
      ELSE ARRAY[$1::text]
    END) own (kind),
    {schema}.first_due_now(known.mark, own.kind, most => greatest($2::int, 1000)) due
  UNION
  SELECT l.id, l.visible_at
  FROM (
    SELECT l.id, l.kind, l.state, l.visible_at
    FROM {schema}.live l
    WHERE (SELECT (known.mark).xid IS NULL FROM known)
    ORDER BY l.id
    LIMIT 10000) l
  WHERE l.state < {state.claimed} AND l.kind = coalesce($1::text, l.kind)) job
WHERE job.visible_at <= now()
ORDER BY job.visible_at, job.id
LIMIT $2::int

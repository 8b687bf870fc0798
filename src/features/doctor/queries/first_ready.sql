-- first_ready: the ids of the oldest among the first ready jobs of each kind, to try whether the
--   server can read them.
--   $1 most int
-- Rows: id.  Locks: none.  Index: live_ready, live_lanes and live_scheduled, a part for each kind;
--   live_pkey.
WITH
{known}
SELECT due.id
FROM known,
  unnest({schema}.kinds_to_count(known.mark, most => NULL)) own (kind),
  {schema}.first_due_now(known.mark, own.kind, most => $1::int) due
WHERE (SELECT job.state FROM {schema}.live job WHERE job.id = due.id) < {state.scheduled}
ORDER BY due.id
LIMIT $1::int

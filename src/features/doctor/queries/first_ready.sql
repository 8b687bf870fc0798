-- first_ready: the ids of the ready jobs that were enqueued first, to try whether the server can read them.
--   $1 most int
-- Rows: id.  Locks: none.  Index: live_pkey.
SELECT r.id FROM {schema}.live r WHERE r.state < {state.scheduled} ORDER BY r.id LIMIT $1::int

-- watch_busy_kinds: renew the silence of enqueues, and learn which kinds have it.
--   $1 kinds text[]  $2 renewed text[]  $3 horizon float8
-- Rows: one, as the function returns it (migrations/functions/enqueue/busy_kinds.sql).
-- Locks: advisory; never waits for them.
-- Index: busy_kinds_pkey, live_scheduled; on Citus relay_pkey and outbox_pkey.
SELECT * FROM {schema}.watch_busy_kinds(
  kinds => $1::text[], renewed => $2::text[], horizon => $3::float8)

-- take_turns: show that this session's worker has time slices, or that it no longer has any, and
--   tell the other workers.
--   $1 worker text  $2 has_slices bool  $3 channel text  $4 payload text
-- Rows: one, which is not read.  Index: none.
-- Locks: advisory and shared, to the end of the session. It waits only for the moment in which peers.sql tries the same key.
SELECT CASE WHEN $2::bool THEN pg_advisory_lock_shared(k.key)::text ELSE pg_advisory_unlock_shared(k.key)::text END,
  set_config('synchronous_commit', 'off', true), pg_notify($3::text, $4::text)
FROM hashtextextended('venturi turns ' || $1::text, 0) k (key)

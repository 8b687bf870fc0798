-- peers: the other live workers, and which of them have time slices.
--   $1 worker text
-- Rows: name, kinds text[], takes_turns bool (it has time slices: it holds the lock of
--   take_turns.sql, so it was not killed).
-- Locks: advisory, for the workers without time slices, to the end of the transaction; never waits.
-- Index: worker_pkey, all of it.
SELECT w.name, w.kinds, NOT pg_try_advisory_xact_lock(hashtextextended('venturi turns ' || w.name, 0)) AS takes_turns
FROM {schema}.worker w WHERE w.name <> $1::text AND w.expires_at > now() ORDER BY w.name

-- limit_silence: let the server end a handler's transaction that is silent for too long.
--   $1 lease float8 (as in complete)
-- Rows: one: milliseconds.  Locks: none.  Index: none.
SELECT {schema}.limit_silence($1::float8) AS milliseconds

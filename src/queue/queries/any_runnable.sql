-- any_runnable: does a job run, or could one start now? Pauses, cooldowns and limits count, as for the function `demand`.
-- Rows: one: found bool.  Locks: none.  Index: as runnable_jobs.
SELECT {schema}.runnable_jobs(NULL, 1, statement_timestamp()) > 0 AS found

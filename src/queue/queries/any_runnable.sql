-- any_runnable: does a job run, or could one start now? Pauses, cooldowns and limits count, as for the function `demand`.
--   Wakes and due schedules count as well, because only a worker turns them into ready jobs.
-- Rows: one: found bool.  Locks: none.  Index: as these functions.
SELECT {schema}.runnable_jobs(NULL, 1, statement_timestamp()) > 0
  OR {schema}.has_wakes(NULL)
  OR {schema}.has_due_schedules() AS found

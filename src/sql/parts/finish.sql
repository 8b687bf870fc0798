-- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
--   status, outcome      as in finished
--   failed int           1 if this end is a failure
--   new_carry json       NULL: the carry stays
--   note, attachment     of the last run
--   failed_step text     the step whose error is in the note
-- kept_columns.sql has what a job takes along unchanged, from live to finished and back.
-- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
-- because of least(), greatest() and coalesce().
-- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
INSERT INTO {schema}.finished (id, created_at, visible_at, finished_at, run_count, failure_count,
  priority, status, outcome, claimed_by, claimed_at, carry, note, attachment,
  failed_step, is_cancelled_alone, start_by, {kept_columns})
SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
  greatest(least(failure_count, run_count - failed), 0) + failed,
  greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
  failed_step, is_cancelled_alone, start_by, {kept_columns}
FROM gone

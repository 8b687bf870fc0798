-- remove_schedule: delete a schedule. Its jobs stay. It also deletes the row of a retired one.
--   $1 name text
-- Rows: one: changed bool   there was such a schedule
-- Locks: the row.  Index: schedule_pkey.
WITH removed AS (DELETE FROM {schema}.schedule s WHERE s.name = $1::text RETURNING s.name)
SELECT EXISTS (SELECT 1 FROM removed) AS changed

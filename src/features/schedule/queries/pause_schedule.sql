-- pause_schedule: pause or resume a schedule.
--   $1 name text   $2 pause bool
-- Rows: one: found bool   there is such a schedule   changed bool   it was not paused (or resumed) before
-- Locks: the row.  Index: schedule_pkey.
WITH changed AS (
  UPDATE {schema}.schedule s SET paused_at = CASE WHEN $2::bool THEN now() END
  WHERE s.name = $1::text AND s.retired_at IS NULL AND (s.paused_at IS NULL) = $2::bool
  RETURNING s.name)
SELECT EXISTS (
    SELECT FROM {schema}.schedule s WHERE s.name = $1::text AND s.retired_at IS NULL) AS found,
  EXISTS (SELECT 1 FROM changed) AS changed

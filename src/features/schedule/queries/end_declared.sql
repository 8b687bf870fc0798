-- end_declared: retire schedules that no running code has, or mark them as passed over.
--   $1 names text[]  $2 counts_from timestamptz[]  $3 declared text[]   as they were read
--   $4 fates smallint[]   1 retired  2 another row is the same schedule  3 passed over
-- Rows: one for each that was changed: name. A row that is locked or has changed is left out.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: schedule_pkey.
WITH held AS MATERIALIZED (
  SELECT given.name, given.fate
  FROM unnest($1::text[], $2::timestamptz[], $3::text[], $4::smallint[])
    given (name, counts_from, declared, fate)
  CROSS JOIN LATERAL (
    SELECT FROM {schema}.schedule stored
    WHERE stored.name = given.name
      AND stored.counts_from = given.counts_from
      AND stored.declared IS NOT DISTINCT FROM given.declared
      AND stored.retired_at IS NULL
    FOR NO KEY UPDATE SKIP LOCKED) locked)

UPDATE {schema}.schedule own
SET is_passed_over = held.fate = {schedule.passed_over},
  retired_at = CASE held.fate
    WHEN {schedule.retired} THEN now()
    WHEN {schedule.continued} THEN '-infinity'
  END
FROM held
WHERE own.name = ANY (ARRAY[held.name])
RETURNING own.name

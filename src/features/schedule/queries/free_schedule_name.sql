-- free_schedule_name: delete a retired schedule, because an operator stores one with its name.
--   $1 name text
-- Rows: one if there was such a schedule: name.
-- Locks: the row.  Index: schedule_pkey.
DELETE FROM {schema}.schedule own
WHERE own.name = $1::text AND own.retired_at IS NOT NULL
RETURNING own.name

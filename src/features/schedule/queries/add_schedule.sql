-- add_schedule: store a schedule with the defaults of the table, unless one has this name.
--   $1 name text  $2 kind text  $3 times text
-- Rows: none.
-- Locks: waits for a transaction that stores this name.  Index: schedule_pkey.
INSERT INTO {schema}.schedule (name, kind, times) VALUES ($1::text, $2::text, $3::text)
ON CONFLICT (name) DO NOTHING

-- add_schedule: store a schedule, unless one has this name.
--   $1 name text  $2 kind text  $3 times text  $4 zone text  $5 missed text  $6 overlap bool  $7 payload json  $8 priority smallint
--   $9 lane text  $10 dedup_key text  $11 start_within float8
-- Rows: one if it was stored: name
-- Locks: waits for a transaction that stores this name.  Index: schedule_pkey.
INSERT INTO {schema}.schedule (name, kind, times, zone, missed, overlap, payload, priority, lane, dedup_key, start_within)
VALUES ($1::text, $2::text, $3::text, $4::text, $5::text, $6::bool, $7::json, $8::smallint, $9::text, $10::text, $11::float8)
ON CONFLICT (name) DO NOTHING
RETURNING name

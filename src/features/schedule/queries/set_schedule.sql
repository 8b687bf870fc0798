-- set_schedule: store the schedule of an operator, or replace one with its name and kind.
--   $1 name text  $2 kind text  $3 payload json  $4 priority smallint  $5 dedup_key text
--   $6 trace text  $7 start_within float8  $8 times text  $9 zone text  $10 missed text
--   $11 overlap bool  $12 lane text
--   $13 short_times text  $14 short_zone text   as they were given, before $8 and $9 spelled them
--                                               out. A row with these texts keeps them.
-- Rows: one if it was stored: name.
-- Locks: the row. A transaction that holds it is waited for.  Index: schedule_pkey.
INSERT INTO {schema}.schedule AS own (
  name, kind, payload, priority, dedup_key, trace, start_within, times, zone, missed, overlap, lane)
VALUES (
  $1::text, $2::text, $3::json, $4::smallint, $5::text, $6::text, $7::float8, $8::text, $9::text,
  $10::text, $11::bool, $12::text)
ON CONFLICT (name) DO UPDATE
SET payload = excluded.payload, priority = excluded.priority, dedup_key = excluded.dedup_key,
  trace = excluded.trace, lane = excluded.lane, start_within = excluded.start_within,
  missed = excluded.missed, overlap = excluded.overlap, is_made_by_hand = true,
  -- A worker may be about to retire it. Its statement does nothing if this column has changed.
  counts_from = own.counts_from + CASE
    WHEN own.declared IS NOT NULL AND NOT own.is_made_by_hand THEN interval '1 microsecond'
    ELSE '0' END,
  times = CASE
    WHEN (btrim(own.times), own.zone) IN ((excluded.times, excluded.zone), ($13::text, $14::text))
    THEN own.times
    ELSE excluded.times END,
  zone = CASE
    WHEN (btrim(own.times), own.zone) = ($13::text, $14::text) THEN own.zone
    ELSE excluded.zone END
WHERE own.kind = excluded.kind
RETURNING own.name

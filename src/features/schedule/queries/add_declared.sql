-- add_declared: store the schedules of a worker's code whose names have no row.
--   $1 names text[]  $2 kinds text[]  $3 payloads text[]  $4 priorities smallint[]
--   $5 dedup_keys text[]  $6 traces text[]  $7 start_within float8[]  $8 times text[]
--   $9 zones text[]  $10 missed text[]  $11 overlap bool[]  $12 lanes text[]
--   $13 revisions int[]  $14 definitions text[]
--   $15 declarer_kinds text[]   the kinds of the worker
--   $16 waits bool[]            the schedule still runs under another name
-- Rows: one for each that was stored: name.
-- Locks: waits for a transaction that stores one of the names.  Index: schedule_pkey.
INSERT INTO {schema}.schedule (
  name, kind, payload, priority, dedup_key, trace, start_within, times, zone, missed, overlap, lane,
  revision, declared, declared_at, declarer_kinds, retired_at)
SELECT given.name, given.kind, given.payload::json, given.priority, given.dedup_key, given.trace,
  given.start_within, given.times, given.zone, given.missed, given.overlap, given.lane,
  given.revision, given.declared, now(), $15::text[],
  CASE WHEN given.waits THEN timestamptz '-infinity' END
FROM unnest(
  $1::text[], $2::text[], $3::text[], $4::smallint[], $5::text[], $6::text[], $7::float8[],
  $8::text[], $9::text[], $10::text[], $11::bool[], $12::text[], $13::int[], $14::text[],
  $16::bool[])
  given (name, kind, payload, priority, dedup_key, trace, start_within, times, zone, missed,
    overlap, lane, revision, declared, waits)
ORDER BY given.name COLLATE "C"
ON CONFLICT (name) DO NOTHING
RETURNING name

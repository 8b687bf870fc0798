-- store_declared: let rows run with the definitions of a worker's code, also retired ones.
--   $1 names text[]  $2 kinds text[]  $3 payloads text[]  $4 priorities smallint[]
--   $5 dedup_keys text[]  $6 traces text[]  $7 start_within float8[]  $8 times text[]
--   $9 zones text[]  $10 missed text[]  $11 overlap bool[]  $12 lanes text[]
--                               these have the changes of operators that stay
--   $13 revisions int[]  $14 definitions text[]
--   $15 declarer_kinds text[]   the kinds of the worker
--   $16 replaced text[]  $17 is_made_by_hand bool[]
--   $18 counts_from timestamptz[]  $19 declared text[]   as they were read
-- Rows: one for each that was stored: name. A row that is locked or has changed is left out.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED; never waits.  Index: schedule_pkey.
WITH held AS MATERIALIZED (
  SELECT given.*
  FROM unnest(
    $1::text[], $2::text[], $3::text[], $4::smallint[], $5::text[], $6::text[], $7::float8[],
    $8::text[], $9::text[], $10::text[], $11::bool[], $12::text[], $13::int[], $14::text[],
    $16::text[], $17::bool[], $18::timestamptz[], $19::text[])
    given (name, kind, payload, priority, dedup_key, trace, start_within, times, zone, missed,
      overlap, lane, revision, declared, replaced, is_made_by_hand, counts_from, was_declared)
  CROSS JOIN LATERAL (
    SELECT FROM {schema}.schedule stored
    WHERE stored.name = given.name
      AND stored.counts_from = given.counts_from
      AND stored.declared IS NOT DISTINCT FROM given.was_declared
    FOR NO KEY UPDATE SKIP LOCKED) locked)

UPDATE {schema}.schedule own
SET kind = held.kind, payload = held.payload::json, priority = held.priority,
  dedup_key = held.dedup_key, trace = held.trace, start_within = held.start_within,
  times = held.times, zone = held.zone, missed = held.missed, overlap = held.overlap,
  lane = held.lane, revision = held.revision, declared = held.declared, replaced = held.replaced,
  is_made_by_hand = held.is_made_by_hand, declared_at = now(),
  declarer_kinds = $15::text[], retired_at = NULL
FROM held
WHERE own.name = ANY (ARRAY[held.name])
RETURNING own.name

-- set_schedules: store schedules. The code of a worker gives a revision and its definition as text. An operator gives neither.
--   $1 names text[]  $2 kinds text[]  $3 payloads json[]  $4 priorities smallint[]  $5 dedup_keys text[]  $6 traces text[]
--   $7 start_within float8[]  $8 times text[]  $9 zones text[]  $10 missed text[]  $11 overlap bool[]
--   $12 revisions int[]  $13 definitions text[]  $14 lanes text[]
--   $15 short_forms text[]   name, times and zone as lines, where $8 and $9 spell them out. A row with that text keeps it.
-- An operator's schedule replaces one of the same kind. A worker's replaces one with a lower revision. With the same revision,
-- it does so only if the kind is the same, and its code has changed since it was declared last. One that only an operator has
-- stored counts as revision 1, and as not changed.
-- Rows: one per schedule that was stored: name
-- Locks: the rows, in the order of the names. A transaction that holds one is waited for.  Index: schedule_pkey.
INSERT INTO {schema}.schedule AS s (name, kind, payload, priority, dedup_key, trace, start_within, times, zone, missed, overlap,
                                    revision, declared, lane, declared_at)
SELECT g.*, CASE WHEN g.declared IS NOT NULL THEN now() END
FROM unnest($1::text[], $2::text[], $3::json[], $4::smallint[], $5::text[], $6::text[], $7::float8[], $8::text[], $9::text[],
            $10::text[], $11::bool[], $12::int[], $13::text[], $14::text[])
  g (name, kind, payload, priority, dedup_key, trace, start_within, times, zone, missed, overlap, revision, declared, lane)
ORDER BY g.name COLLATE "C"
ON CONFLICT (name) DO UPDATE
SET kind = excluded.kind, payload = excluded.payload, priority = excluded.priority, dedup_key = excluded.dedup_key,
    trace = excluded.trace, lane = excluded.lane, start_within = excluded.start_within,
    times = CASE WHEN (btrim(s.times), s.zone) = (excluded.times, excluded.zone) THEN s.times
                 WHEN s.name || E'\n' || btrim(s.times) || E'\n' || s.zone = ANY ($15::text[]) THEN s.times ELSE excluded.times END,
    zone = CASE WHEN s.name || E'\n' || btrim(s.times) || E'\n' || s.zone = ANY ($15::text[]) THEN s.zone ELSE excluded.zone END,
    missed = excluded.missed, overlap = excluded.overlap, revision = coalesce(excluded.revision, s.revision),
    declared = coalesce(excluded.declared, s.declared), declared_at = coalesce(excluded.declared_at, s.declared_at),
    conflict_at = CASE WHEN excluded.revision IS NULL THEN s.conflict_at WHEN excluded.revision = s.revision THEN now() END
WHERE CASE WHEN excluded.declared IS NULL OR excluded.revision = s.revision AND excluded.declared <> s.declared
           THEN excluded.kind = s.kind
           ELSE excluded.revision > coalesce(s.revision, 1) END
RETURNING s.name

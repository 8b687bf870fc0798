-- The ready rows of one kind from known keys on, one key for each priority. This steps over index entries of deleted rows, which
-- stay while an old snapshot may need them (200,000 of them: 0.6 ms instead of 27 ms).
--   $13 created_at timestamptz[]  three per kind, for High, Normal and Low; NULL: from the beginning
--   $14 ids bigint[]              the ids that go with them
-- Trap: this misses rows before the keys. So a claim that finds few rows or none proves nothing.
SELECT h.*
FROM generate_series($5::int, 2) p (priority)
CROSS JOIN LATERAL (
  SELECT r.ctid AS tid, r.priority, r.created_at, r.id, r.losses FROM {schema}.live r
  WHERE r.state = 0 AND r.kind = k.kind AND r.priority = p.priority::smallint AND r.id <> ALL ($9::bigint[])
    AND ($10::bool OR r.losses < 2)
    AND (r.created_at, r.id) >= (coalesce(($13::timestamptz[])[3 * k.nth - 2 + p.priority], '-infinity'),
                                 ($14::bigint[])[3 * k.nth - 2 + p.priority])
  ORDER BY r.kind, r.priority, r.created_at, r.id
  LIMIT least(k.room, {depth})) h
ORDER BY h.priority, h.created_at, h.id
LIMIT least(k.room, {depth})

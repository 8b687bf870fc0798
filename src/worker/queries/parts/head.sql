-- The first ready rows of one kind. With bounds, each priority is read from a known key on. This steps over index entries of deleted
-- rows, which stay while an old snapshot may need them (200,000 of them: 0.6 ms instead of 27 ms).
--   $13 created_at timestamptz[]  three per kind, for High, Normal and Low. An element that is NULL means from the beginning
--   $14 ids bigint[]              the ids that go with them. Both are empty for a claim without bounds
-- Trap: bounds miss the rows before them. So a claim that finds few rows or none proves nothing.
-- Without a key it begins at the end of the priority before. So it also finds rows with nonsense that was written by hand.
SELECT h.*
FROM generate_series($5::int, CASE WHEN $14::bigint[] = '{}' THEN $5::int ELSE 2 END) p (priority)
CROSS JOIN LATERAL (
  SELECT r.ctid AS tid, r.priority, r.created_at, r.id, r.losses FROM {schema}.live r
  WHERE r.state = {state.ready} AND r.kind = k.kind AND r.priority <= CASE WHEN $14::bigint[] = '{}' OR p.priority = 2 THEN 32767 ELSE p.priority END
    AND (r.priority, r.created_at, r.id) >= (
      p.priority - num_nulls(($13::timestamptz[])[3 * k.nth - 2 + p.priority]),
      coalesce(($13::timestamptz[])[3 * k.nth - 2 + p.priority], 'infinity'),
      coalesce(($14::bigint[])[3 * k.nth - 2 + p.priority], 9223372036854775807))
    AND r.id <> ALL ($9::bigint[]) AND ($10::bool OR r.losses < {losses.of_suspect}) AND
    {is_free}
  ORDER BY r.kind, r.priority, r.created_at, r.id
  LIMIT least(k.room, {depth}){lock}) h
LIMIT least(k.room, {depth})

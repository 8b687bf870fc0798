-- The first ready rows of one kind that no other transaction has locked, however many locked ones come before them.
-- It locks as many rows of each kind as the claim wants in all. So another claim may find too few at that moment.
SELECT r.ctid AS tid, r.priority, r.created_at, r.id, r.losses FROM {schema}.live r
WHERE r.state = 0 AND r.kind = k.kind AND r.priority >= $5::int AND r.id <> ALL ($9::bigint[])
  AND ($10::bool OR r.losses < 2)
ORDER BY r.kind, r.priority, r.created_at, r.id
LIMIT least(k.room, $6::int)
FOR NO KEY UPDATE OF r SKIP LOCKED

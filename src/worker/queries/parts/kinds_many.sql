-- Narrows the kinds down if there are more of them than the claim reads rows (want + spare + past).
-- For 16 jobs among 100 kinds, reading 16 rows of each would be 1,600 rows. So this reads only the
-- first row of each kind, and keeps the 16 kinds whose first rows come first. That loses nothing,
-- because these 16 rows come before all rows of the other kinds.
--
-- `asked` are the kinds of $3 that are not paused (parts/kinds.sql), and `first_row` is the first
-- ready job of one of them (parts/head.sql).
SELECT asked.*
FROM (
  {kinds}) asked
LEFT JOIN LATERAL (
  {first}) first_row ON true
-- With few kinds, claim.rs gives `first_row` a limit of 0. It reads nothing, and all kinds stay.
WHERE first_row.id IS NOT NULL OR cardinality($3::text[]) <= {rows}
ORDER BY first_row.priority, first_row.created_at, first_row.id
LIMIT {rows}

-- Some of the kinds that may be claimed now: those whose first rows come first. No more kinds than rows are needed,
-- because each of them has a row that comes before all rows of the others. For 16 jobs among 100 kinds of 100 rows each
-- this takes 1.05 ms instead of 1.45 ms.
SELECT k.*
FROM (
  {kinds}) k
CROSS JOIN LATERAL (
  {first}) f
ORDER BY f.priority, f.created_at, f.id
LIMIT $6::int + $7::int + $11::int

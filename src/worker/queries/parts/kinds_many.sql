-- No more kinds than rows are needed: those whose first rows come first. Each of them has a row that comes before all rows of the
-- others. For 16 jobs among 100 kinds of 100 rows each this takes 1.05 ms instead of 1.45 ms.
SELECT k.*
FROM (
  {kinds}) k
LEFT JOIN LATERAL (
  {first}) f ON true
WHERE f.id IS NOT NULL OR cardinality($3::text[]) <= {rows}
ORDER BY f.priority, f.created_at, f.id
LIMIT {rows}

-- Says which rows of `found` fit into an answer of at most `max_bytes`, in the column `has_room`.
-- `sort_key` orders the rows, and `bytes` is what a row takes (NULL: nothing). The first row with
-- bytes always fits. Count and sum only grow, so the rows that fit are a prefix.
sized AS (
  SELECT f.*,
    count(f.bytes) OVER earlier <= 1 OR sum(f.bytes) OVER earlier <= f.max_bytes AS has_room
  FROM found f
  WINDOW earlier AS (ORDER BY f.sort_key ROWS UNBOUNDED PRECEDING))

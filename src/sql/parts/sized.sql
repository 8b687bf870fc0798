-- Says which rows of `found` fit into an answer of `room` bytes. `place` is a row's place in the order, and `bytes` is what it takes
-- (NULL: nothing). The first row with bytes always fits. Count and sum only grow, so the rows that fit are a prefix.
sized AS (
  SELECT f.*, count(f.bytes) OVER earlier <= 1 OR sum(f.bytes) OVER earlier <= f.room AS has_room
  FROM found f
  WINDOW earlier AS (ORDER BY f.place ROWS UNBOUNDED PRECEDING))

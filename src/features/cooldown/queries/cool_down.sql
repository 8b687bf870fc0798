-- cool_down: let kinds and lanes start no job for some time. No cooldown becomes shorter, so it may be sent again.
--   $1 kinds text[]  $2 lanes text[] (NULL: the whole kind, under all its names)  $3 seconds float8[]
-- Rows: none.  Locks: the rows of the kinds and lanes, in their order; it waits for claims that count a rate there.
-- Index: kind_state_pkey, lane_pkey.
WITH given AS MATERIALIZED (
  SELECT g.kind, g.lane, clock_timestamp() + make_interval(secs => g.seconds) AS until
  FROM unnest($1::text[], $2::text[], $3::float8[]) g (kind, lane, seconds)),
kinds AS (
  INSERT INTO {schema}.kind_state AS s (kind, cools_until)
  SELECT n.kind, max(g.until)
  FROM given g, unnest({schema}.hold_names(g.kind)) n (kind)
  WHERE g.lane IS NULL GROUP BY 1 ORDER BY 1
  ON CONFLICT (kind) DO UPDATE SET cools_until = greatest(s.cools_until, excluded.cools_until))
INSERT INTO {schema}.lane AS s (kind, lane, cools_until, next_start)
SELECT CASE WHEN g.lane ^@ '/' THEN '' ELSE g.kind END, g.lane, max(g.until), max(g.until)
FROM given g WHERE g.lane IS NOT NULL GROUP BY 1, 2 ORDER BY 1, 2
ON CONFLICT (kind, lane) DO UPDATE
SET cools_until = greatest(s.cools_until, excluded.cools_until), next_start = greatest(s.next_start, excluded.next_start)

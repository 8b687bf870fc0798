-- declare_limits: store the limits that the code of a worker has. Kinds without limits lose those that earlier code had.
--   $1 kinds text[]  $2 per_lane int[]  $3 in_all int[]
--   $4 lane_starts int[]  $5 lane_period float8[]  $6 lane_burst int[]  $7 kind_starts int[]  $8 kind_period float8[]  $9 kind_burst int[]
--   $10 ordered bool[]  $11 stops bool[]   the columns of the table
-- Rows: none.  Index: limits_pkey.
-- Locks: the rows that change, in the order of the kinds. It waits for others that change them.
WITH given AS MATERIALIZED (
  SELECT * FROM unnest($1::text[], $2::int[], $3::int[], $4::int[], $5::float8[], $6::int[], $7::int[], $8::float8[], $9::int[],
                       $10::bool[], $11::bool[])
    g (kind, per_lane, in_all, lane_starts, lane_period, lane_burst, kind_starts, kind_period, kind_burst, ordered, stops)
  ORDER BY g.kind COLLATE "C"),
removed AS (
  DELETE FROM {schema}.limits l USING given g
  WHERE l.kind = g.kind AND l.lane = '' AND l.declared
    AND coalesce(g.per_lane, g.in_all, g.lane_starts, g.kind_starts) IS NULL AND NOT g.ordered),
stored AS (
  INSERT INTO {schema}.limits AS l (kind, declared, per_lane, in_all, lane_starts, lane_period, lane_burst,
                                    kind_starts, kind_period, kind_burst, ordered, stops)
  SELECT g.kind, true, g.per_lane, g.in_all, g.lane_starts, g.lane_period, g.lane_burst,
    g.kind_starts, g.kind_period, g.kind_burst, g.ordered, g.stops
  FROM given g
  WHERE coalesce(g.per_lane, g.in_all, g.lane_starts, g.kind_starts) IS NOT NULL OR g.ordered
  ON CONFLICT (kind, lane, declared) DO UPDATE
  SET per_lane = excluded.per_lane, in_all = excluded.in_all, lane_starts = excluded.lane_starts, lane_period = excluded.lane_period,
      lane_burst = excluded.lane_burst, kind_starts = excluded.kind_starts, kind_period = excluded.kind_period,
      kind_burst = excluded.kind_burst, ordered = excluded.ordered, stops = excluded.stops, changed_at = now()
  WHERE (l.per_lane, l.in_all, l.lane_starts, l.lane_period, l.lane_burst, l.kind_starts, l.kind_period, l.kind_burst, l.ordered, l.stops)
    IS DISTINCT FROM (excluded.per_lane, excluded.in_all, excluded.lane_starts, excluded.lane_period, excluded.lane_burst,
                      excluded.kind_starts, excluded.kind_period, excluded.kind_burst, excluded.ordered, excluded.stops))
SELECT WHERE false

-- set_limits: store the limits of a kind, or of one of its lanes, instead of those that code declares. Each name of the kind gets them.
--   $1 kind text  $2 lane text (empty: the limits of the kind).
--   $3 per_lane  $4 in_all  $5 lane_starts  $6 lane_period  $7 lane_burst  $8 kind_starts  $9 kind_period  $10 kind_burst
--   $11 ordered  $12 stops   the columns of the table, each as an array of one value
-- Rows: none.  Locks: the names, the rows. It waits for others that change them.  Index: limits_pkey, kind_state_pkey.
INSERT INTO {schema}.limits AS l (kind, lane, per_lane, in_all, lane_starts, lane_period, lane_burst,
                                  kind_starts, kind_period, kind_burst, ordered, stops)
SELECT n.kind, $2::text, g.*
FROM unnest({schema}.hold_joined_names($1::text)) n (kind),
  unnest($3::int[], $4::int[], $5::int[], $6::float8[], $7::int[], $8::int[], $9::float8[], $10::int[], $11::bool[], $12::bool[]) g
ON CONFLICT (kind, lane, declared) DO UPDATE
SET per_lane = excluded.per_lane, in_all = excluded.in_all, lane_starts = excluded.lane_starts, lane_period = excluded.lane_period,
    lane_burst = excluded.lane_burst, kind_starts = excluded.kind_starts, kind_period = excluded.kind_period,
    kind_burst = excluded.kind_burst, ordered = excluded.ordered, stops = excluded.stops, changed_at = now()

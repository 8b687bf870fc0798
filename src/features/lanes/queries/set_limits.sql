-- set_limits: override some limits of a kind or of one of its lanes, under each name of the kind.
--   $1 kind text  $2 lane text (empty: the limits of the kind)
--   $3 replaces bool   drop the earlier overrides
--   $4 per_lane  $5 in_all  $6 lane_starts  $7 lane_period  $8 lane_burst  $9 kind_starts
--   $10 kind_period  $11 kind_burst  $12 ordered  $13 stops
--                      the columns of the table. NULL: this call does not name that limit
-- Rows: one, which says nothing.
-- Locks: the names, the rows. It waits for others that change them.
-- Index: limits_pkey, kind_state_pkey.
SELECT {schema}.set_limits(
  $1::text, $2::text, replaces => $3::bool, per_lane => $4::int, in_all => $5::int,
  lane_starts => $6::int, lane_period => $7::float8, lane_burst => $8::int,
  kind_starts => $9::int, kind_period => $10::float8, kind_burst => $11::int,
  ordered => $12::bool, stops => $13::bool) AS stored

-- For each row of `ruling`: the limits that apply to its kind, and those that the row itself names.
-- `ruling` has the row of `limits` that takes precedence, and the kind's name as `name`.
-- For the row of a lane, only the columns that begin with `set_` have limits.
SELECT ruling.name AS kind, ruling.lane, ruling.declared, ruling.changed_at,
  whole.per_lane, whole.in_all,
  whole.lane_starts, whole.lane_period, whole.lane_burst,
  whole.kind_starts, whole.kind_period, whole.kind_burst,
  whole.ordered IS TRUE AS ordered,
  whole.stops IS TRUE AS stops,
  ARRAY(SELECT unnest(whole.lane_windows[:][1:1])::int) AS other_lane_starts,
  ARRAY(SELECT unnest(whole.lane_windows[:][2:2])) AS other_lane_periods,
  ARRAY(SELECT unnest(whole.kind_windows[:][1:1])::int) AS other_kind_starts,
  ARRAY(SELECT unnest(whole.kind_windows[:][2:2])) AS other_kind_periods,
  ruling.per_lane AS set_per_lane,
  ruling.in_all AS set_in_all,
  ruling.lane_starts AS set_lane_starts,
  ruling.lane_period AS set_lane_period,
  ruling.lane_burst AS set_lane_burst,
  ruling.kind_starts AS set_kind_starts,
  ruling.kind_period AS set_kind_period,
  ruling.kind_burst AS set_kind_burst,
  CASE WHEN ruling.ordered OR ruling.unordered THEN ruling.ordered END AS set_ordered,
  CASE WHEN ruling.stops OR ruling.goes_on THEN ruling.stops END AS set_stops
FROM ruling
-- The function is STRICT, so the rows of lanes skip it.
LEFT JOIN LATERAL {schema}.limits_of_kind(CASE ruling.lane WHEN '' THEN ruling.name END) whole
  ON true
ORDER BY ruling.name, ruling.lane

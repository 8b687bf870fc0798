-- list_limits: the limits that count, by kind and lane. All names of a kind have those of its ruling_name.
-- Rows: the columns of the table, and the starts and periods of the windows.  Locks: none.  Index: limits_pkey, kind_state_pkey.
SELECT DISTINCT ON (n.kind, l.lane) n.kind, l.lane, l.per_lane, l.in_all, l.lane_starts, l.lane_period, l.lane_burst,
  l.kind_starts, l.kind_period, l.kind_burst, l.ordered, l.stops, l.declared, l.changed_at,
  ARRAY(SELECT unnest(l.lane_windows[:][1:1])::int) AS other_lane_starts, ARRAY(SELECT unnest(l.lane_windows[:][2:2])) AS other_lane_periods,
  ARRAY(SELECT unnest(l.kind_windows[:][1:1])::int) AS other_kind_starts, ARRAY(SELECT unnest(l.kind_windows[:][2:2])) AS other_kind_periods
FROM {schema}.limits l
LEFT JOIN LATERAL (SELECT s.names FROM {schema}.kind_state s WHERE s.kind = l.kind OFFSET 0) k ON true
CROSS JOIN LATERAL unnest(coalesce(k.names, ARRAY[l.kind])) n (kind)
ORDER BY n.kind, l.lane, l.declared, CASE WHEN NOT l.declared THEN l.changed_at END DESC, array_position(k.names, l.kind)

-- limits_for: the limits that count for a kind, and those of one of its lanes.
--   $1 kind text  $2 lane text (empty: only those of the kind).
-- Rows: up to two, as in list_limits.sql.  Locks: none.  Index: limits_pkey, kind_state_pkey.
SELECT DISTINCT ON (l.lane) $1::text AS kind, l.lane, l.per_lane, l.in_all, l.lane_starts, l.lane_period, l.lane_burst,
  l.kind_starts, l.kind_period, l.kind_burst, l.ordered, l.stops, l.declared, l.changed_at,
  ARRAY(SELECT unnest(l.lane_windows[:][1:1])::int) AS other_lane_starts, ARRAY(SELECT unnest(l.lane_windows[:][2:2])) AS other_lane_periods,
  ARRAY(SELECT unnest(l.kind_windows[:][1:1])::int) AS other_kind_starts, ARRAY(SELECT unnest(l.kind_windows[:][2:2])) AS other_kind_periods
FROM unnest(coalesce((SELECT s.names FROM {schema}.kind_state s WHERE s.kind = $1::text), ARRAY[$1::text])) WITH ORDINALITY n (kind, nth),
  unnest(ARRAY['', $2::text]) g (lane),
  LATERAL (SELECT * FROM {schema}.limits l WHERE l.kind = n.kind AND l.lane = g.lane OFFSET 0) l
ORDER BY l.lane, l.declared, CASE WHEN NOT l.declared THEN l.changed_at END DESC, n.nth

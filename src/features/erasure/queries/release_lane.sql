-- release_lane: end the cooldowns of hold_lane. Those that handlers have asked for go on.
--   $1 lane text  $2 kinds text[] (empty: all)
-- Rows: none.  Locks: the lane's rows, in the order of their kinds.
-- Index: lane_pkey; lane_cooling, all of it.
WITH asked AS MATERIALIZED (SELECT {erased_kinds} AS kinds),
held AS MATERIALIZED (
  SELECT c.kind
  FROM {schema}.lane c, asked a
  WHERE c.lane = $1::text AND (a.kinds IS NULL OR c.kind = '' OR c.kind = ANY (a.kinds))
    AND c.cools_until > now() AND c.cools_until > c.next_start
    AND c.cools_until <= clock_timestamp() + interval '1 minute'
  ORDER BY c.kind
  FOR NO KEY UPDATE OF c)
UPDATE {schema}.lane s
SET cools_until = CASE WHEN s.next_start > now() THEN s.next_start END
WHERE s.kind = ANY (ARRAY(TABLE held)) AND s.lane = $1::text

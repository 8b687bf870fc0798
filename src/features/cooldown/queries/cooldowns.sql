-- cooldowns: the kinds and lanes that cool down now.
-- Rows: kind text, lane text, until timestamptz. It returns the 1,000 that end last, in descending order.
--   A shared lane has an empty kind. A whole kind has no lane.
-- Locks: none.  Index: kind_state_pkey and lane_cooling, all of them.
SELECT c.kind, c.lane, least(c.cools_until, now() + interval '100 years') AS until
FROM (
  SELECT s.kind, NULL AS lane, s.cools_until FROM {schema}.kind_state s WHERE s.cools_until > now()
  UNION ALL
  SELECT s.kind, s.lane, s.cools_until FROM {schema}.lane s WHERE s.cools_until > now()) c
ORDER BY c.cools_until DESC, c.kind, c.lane
LIMIT 1000

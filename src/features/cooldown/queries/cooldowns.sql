-- cooldowns: the kinds and lanes that cool down now.
-- Rows: kind text, lane text, until timestamptz. It returns the 1,000 that end last, in descending order.
--   A shared lane has an empty kind. A whole kind has no lane.
-- Locks: none.  Index: kind_state_pkey and lane_cooling, all of them.
-- It spells out is_undone_copy, which is too slow for many rows.
SELECT c.kind, c.lane, least(c.cools_until, now() + interval '100 years') AS until
FROM (
  SELECT s.kind, NULL AS lane, s.cools_until FROM {schema}.kind_state s WHERE s.cools_until > now()
  UNION ALL
  SELECT s.kind, s.lane, s.cools_until FROM {schema}.lane s
  WHERE s.cools_until > now() AND (
    s.kind <> ALL (ARRAY(SELECT k.kind FROM {schema}.kind_state k WHERE k.next_lane IS NOT NULL)) OR NOT EXISTS (
      SELECT FROM {schema}.shared_rule r
      WHERE r.kind = ANY ((SELECT k.names FROM {schema}.kind_state k WHERE k.kind = s.kind)::text[])
        AND r.lane = s.lane AND r.cools_until = s.cools_until AND r.is_undone OFFSET 0))) c
ORDER BY c.cools_until DESC, c.kind, c.lane
LIMIT 1000

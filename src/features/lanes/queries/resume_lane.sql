-- resume_lane: let the jobs of a lane start again that a dead job has stopped, under each name of its kind.
--   $1 kind text  $2 lane text
-- Rows: one: changed bool (a dead job had stopped it).  Locks: the rows of the lane.  Index: finished_stops, lane_pkey, kind_state_pkey, limits_pkey.
WITH stopped AS MATERIALIZED (
  SELECT d.last AS at FROM {schema}.deaths_in_lane($1::text, $2::text) d WHERE d.last > d.resumed),
resumed AS (
  INSERT INTO {schema}.lane AS s (kind, lane, released_at)
  SELECT n.kind, $2::text, d.at
  FROM stopped d, unnest(coalesce((SELECT k.names FROM {schema}.kind_state k WHERE k.kind = $1::text), ARRAY[$1::text])) n (kind)
  ON CONFLICT (kind, lane) DO UPDATE SET released_at = excluded.released_at)
SELECT EXISTS (SELECT FROM stopped d WHERE {schema}.stops_lane($1::text, $2::text, d.at)) AS changed

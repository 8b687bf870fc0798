-- release_lane: end the cooldowns of hold_lane. Those that handlers have asked for go on.
--   $1 lane text
--   $2 kinds text[]   empty: all
-- Rows: none.
-- Locks: the lane's rows, in the order of their kinds.
-- Index: lane_pkey; lane_cooling, all of it.
WITH asked AS MATERIALIZED (
  SELECT
    {erased_kinds} AS kinds),

held AS MATERIALIZED (
  SELECT cooldown.kind
  FROM {schema}.lane cooldown, asked
  WHERE cooldown.lane = $1::text
    -- A shared lane has an empty kind.
    AND (asked.kinds IS NULL OR cooldown.kind = '' OR cooldown.kind = ANY (asked.kinds))
    AND cooldown.cools_until > now()
    -- A handler's cooldown moves both times to its end. A hold moves only the first, by a minute.
    AND cooldown.cools_until > cooldown.next_start
    AND cooldown.cools_until <= clock_timestamp() + interval '1 minute'
  ORDER BY cooldown.kind
  FOR NO KEY UPDATE OF cooldown)

UPDATE {schema}.lane stored
SET cools_until = CASE WHEN stored.next_start > now() THEN stored.next_start END
WHERE stored.kind = ANY (ARRAY(TABLE held)) AND stored.lane = $1::text

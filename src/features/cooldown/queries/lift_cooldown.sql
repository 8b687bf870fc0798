-- lift_cooldown: end the cooldown of a kind or of a lane, under all names of the kind.
--   $1 kind text   It is empty for a shared lane.
--   $2 lane text   NULL means the whole kind.
-- Rows: one: changed bool. It is true if there was a cooldown.
-- Locks: the rows. It waits for others that change them.  Index: kind_state_pkey, lane_pkey.
WITH named AS MATERIALIZED (
  SELECT unnest(coalesce((SELECT k.names FROM {schema}.kind_state k WHERE k.kind = $1::text), ARRAY[$1::text])) AS kind),
kinds AS (
  UPDATE {schema}.kind_state s SET cools_until = NULL
  WHERE $2::text IS NULL AND s.kind = ANY (ARRAY(SELECT n.kind FROM named n)) AND s.cools_until > now()
  RETURNING 1),
lanes AS (
  -- Only a rate may still need the row.
  UPDATE {schema}.lane s SET cools_until = NULL, next_start = s.times[1] + make_interval(secs => s.memory)
  WHERE s.kind = ANY (ARRAY(SELECT n.kind FROM named n)) AND s.lane = $2::text AND coalesce(s.cools_until, '-infinity') > now()
  RETURNING 1)
SELECT EXISTS (SELECT 1 FROM kinds) OR EXISTS (SELECT 1 FROM lanes) AS changed

-- reset_limits: remove the limits that were set for a kind or a lane, under any of its names. Those that code declares count again.
--   $1 kind text  $2 lane text (empty: the limits of the kind).
-- Rows: one: changed bool (there were some).  Locks: the rows. It waits for others that change them.  Index: limits_pkey, kind_state_pkey.
WITH removed AS (
  DELETE FROM {schema}.limits l
  WHERE l.kind = ANY (coalesce((SELECT s.names FROM {schema}.kind_state s WHERE s.kind = $1::text), ARRAY[$1::text]))
    AND l.lane = $2::text AND NOT l.declared
  RETURNING l.kind)
SELECT EXISTS (SELECT 1 FROM removed) AS changed

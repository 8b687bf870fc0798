-- lift_cooldown: end the cooldown of a kind or of a lane, under all names of the kind.
--   $1 kind text   It is empty for a shared lane.
--   $2 lane text   NULL means the whole kind.
-- Rows: one: changed bool. It is true if there was a cooldown.
-- Locks: the names, the rows. It waits for others that change them.  Index: kind_state_pkey, lane_pkey.
SELECT {schema}.lift_cooldown($1::text, $2::text) AS changed

-- reset_limits: remove the limits that were set for a kind or a lane, under any of its names. Those that code declares count again.
--   $1 kind text  $2 lane text (empty: the limits of the kind).
-- Rows: one: changed bool (there were some).  Locks: the names, the rows. It waits for others that change them.  Index: limits_pkey, kind_state_pkey.
SELECT {schema}.reset_limits($1::text, $2::text) AS changed

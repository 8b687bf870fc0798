-- batch_due: when is the next batch of a kind with a linger due? migrations/functions/lanes/lingering.sql has the rules.
--   $1 names text[]  $2 size int  $3 linger float8 (seconds)
-- Rows: one: due_in float8 (seconds; NULL: no job may start), has_rate bool.
-- Locks: none.  Index: live_ready, live_lanes, turn_due, lane_change_pkey, and the keys of kind_state, limits and lane.
SELECT date_part('epoch', b.due) - date_part('epoch', clock_timestamp()) AS due_in, b.has_rate
FROM {schema}.batch_due($1::text[], $2::int, $3::float8) b

-- batch_due: when is the next batch of a kind with a linger due? migrations/functions/lanes/lingering.sql has the rules.
--   $1 names text[]  $2 size int  $3 linger float8 (seconds)  $4 ids bigint[]   as in next_batch
-- Rows: one: due_in float8 (seconds; NULL: no job may start), has_rate bool, ready bigint[], looked_for float8 (the seconds that it took),
--   oldest timestamptz   no job without a lane that it could see is older (NULL: unknown)
--   needs_shared_lane bool   a job that has lingered waits for room in a shared lane
-- Locks: none.  Index: live_pkey, live_ready, live_lanes, turn_pkey, turn_due, lane_change_pkey, and the keys of kind_state, limits and lane.
SELECT date_part('epoch', b.due) - date_part('epoch', clock_timestamp()) AS due_in, b.has_rate, b.ready,
  {schema}.has_lingered_in_shared_lane($1::text[], $2::int, $3::float8, b.ready) AS needs_shared_lane,
  nullif(least(b.oldest, now()), '-infinity') AS oldest, date_part('epoch', clock_timestamp() - statement_timestamp()) AS looked_for
FROM {schema}.next_batch($1::text[], $2::int, $3::float8, $4::bigint[]) b

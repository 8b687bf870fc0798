-- batch_due: when is the next batch of a kind with a linger due?
--
-- A kind runs in batches of 100, and its jobs may linger for 5 s to fill one. If 30 jobs wait and
-- the oldest has done so for 2 s, a claim would start a small batch too early. So the worker asks
-- first, without a lock, and hears "in 3 s".
-- migrations/functions/lanes/lingering.sql has the rules.
--
--   $1 names text[]    the names that the worker has for the kind
--   $2 size int        so many jobs fill a batch
--   $3 linger float8   seconds
-- Rows: one:
--   due_in float8            seconds. NULL: no job may start until something changes
--   has_rate bool            a rate may hold back the next batch
--   needs_shared_lane bool   a job that has lingered waits for capacity in a shared lane
-- Locks: none.
-- Index: live_pkey, live_ready, live_lanes, turn_pkey, turn_due, lane_change_pkey, and the keys of
--   kind_state, limits and lane.
SELECT date_part('epoch', batch.due) - date_part('epoch', clock_timestamp()) AS due_in,
  batch.has_rate,
  {schema}.has_lingered_in_shared_lane($1::text[], $2::int, $3::float8) AS needs_shared_lane
FROM {schema}.next_batch(kinds => $1::text[], size => $2::int, linger => $3::float8) batch

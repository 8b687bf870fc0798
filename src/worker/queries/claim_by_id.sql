-- claim_by_id: take jobs by their IDs.
--
-- A search reads the first entries of each kind and priority. But a notification has usually told
-- the worker that job 4711 is new, and one lookup in the primary key finds that job.
-- migrations/functions/by_id/claim.sql does the work.
--
--   $1 worker text              unique for each start of a worker
--   $2 leases float8[]          seconds, one per kind
--   $3 kinds text[]             the kinds to take, under each of their names
--   $4 capacities int[]         how many more of each the worker may take
--   $5 want int                 free slots
--   $6 ids bigint[]             the announced jobs
--   $7 skip bigint[]            jobs to leave alone
--   $8 empties_outbox bool      also take the jobs whose notifications wait in the outbox
--   $9 unblocked text[]         the kinds with limits in which the worker knows of no waiting job
--   $10 declared text[]         the kinds whose rules have to be stored
-- Rows: those of the function.
-- Locks: FOR NO KEY UPDATE SKIP LOCKED, and advisory ones for the outbox, lanes and limits; never
--   waits.
-- Index: live_pkey, then TIDs; kind_state_pkey; relay_pkey, outbox_pkey;
--   payload_pkey for large payloads only;
--   live_begun and the keys of limits, run_list and rate_state for kinds with limits only;
--   live_lanes and the keys of lane, turn and lane_change for jobs in lanes only.
SELECT claim.*
FROM {schema}.claim_named(
  worker        => $1::text,
  leases        => $2::float8[],
  kinds         => $3::text[],
  room          => $4::int[],
  want          => $5::int,
  ids           => $6::bigint[],
  skip          => $7::bigint[],
  is_beat       => $8::bool,
  unblocked     => $9::text[],
  first_changes => '{}'::bigint[]) claim
WHERE
  {is_declared}

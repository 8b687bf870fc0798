-- store_steps: store the results of steps, if their runs still have their jobs. It may be sent again.
--   $1 worker text  $2 ids bigint[]  $3 runs int[] (run_count as claimed)  $4 names text[]
--   $5 results json[] (NULL: a wait for the signal of this name has ended without one)  $6 parts_of text[]
--   $7 began timestamptz[] (from check_claims, or NULL)  $8 last_steps text[] (as in check_claims)
--   $9 are_copies bool[] (the result is a copy of how children have ended)
-- Rows: one per step, in the order of the input: lease and at (as check_claims, but no lease after a cancel), result, answer
--   0 stored
--   1 there already: `result` is what was stored, by an earlier attempt or, for the end of a wait, by the sender of the signal
--   2 lost: the claim is not this run's any more, or a failover has lost its last step. Nothing was stored
--   3 again: the name was taken, and is free now
-- Locks: FOR KEY SHARE on the jobs, which lets renewals pass. It waits for a transaction that stores the same name.
-- Index: live_pkey, wake_pkey; journal_step only for a last step, and for a step that was not stored.
SELECT * FROM {schema}.store_steps(
  $1::text, $2::bigint[], $3::int[], $4::text[], $5::json[], $6::text[], $7::timestamptz[],
  $8::text[], $9::bool[])

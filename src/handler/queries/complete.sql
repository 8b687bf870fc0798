-- complete: settle running jobs as completed, in the transaction of the application that holds their effects.
--   $1 worker text  $2 ids bigint[] ascending  $3 runs int[] (run_count as claimed)
--   $4 note text  $5 attachments json[]  $6 slot_wait float8 (seconds from the claim to the start)
--   $7 lease float8 (seconds for which the transaction may be silent from now on)
--   $8 next_jobs json[] (what each job enqueues; NULL: nothing)
-- Rows: one: answer, as settle has them. Unless it is 0, nothing is written.
--   0 accepted, once the transaction is committed
--   1 refused: a claim is not its run's any more, or a cancelled job has next jobs or a next round
--   4 completed: a run did it before, in this transaction or in one that was committed
-- Locks: the rows in the order of their ids, to the end of the transaction. It waits for another lock on a row,
--   which is a renewal of a few milliseconds. Renewals and recovery skip the rows meanwhile.
--   Then the keys of the next jobs, as any enqueue in a transaction does.
-- Index: live_pkey; finished_pkey and journal_run only when not accepted.
SELECT * FROM {schema}.complete_jobs(
  $1::text, $2::bigint[], $3::int[], $4::text, $5::json[], $6::float8, $7::float8, $8::json[])

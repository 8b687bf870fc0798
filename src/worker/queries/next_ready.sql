-- next_ready: the job that a claim of one would take.
--
-- If the server rejects each claim because of the row of job 7, the error does not say which job it
-- is, and the jobs behind it never start. This makes the claim's own choice, but reads nothing of
-- the job but its ID, so it works where the claim fails. The worker can then leave job 7 out.
--
--   $1 kinds text[]   those of that claim for which the worker has capacity
--   $2 priority_floor int  $3 skip bigint[]  $4 suspect bool  $5 worker text  $6 draw bigint
-- Rows: id, at most one.
-- Locks: as claim.
-- Index: as claim.
SELECT proposed.id
FROM
  {schema}.propose_job(
    kinds => $1::text[], priority_floor => $2::int, skip => $3::bigint[], takes_suspect => $4::bool,
    worker => $5::text, draw => $6::bigint) proposed (id)
WHERE proposed.id IS NOT NULL

-- next_ready_in_lanes: the job that a claim of one through lanes would take.
--
-- Like next_ready.sql, it finds the job that makes a claim fail, and reads nothing but its ID. With
-- lanes that need not be the oldest job: if the lane of job 7 is full, the claim fails on job 9 of
-- the next lane. So this asks the functions that make the claim's own choice.
--
--   $1 kinds text[]  $2 priority_floor int  $3 skip bigint[]  $4 suspect bool   as next_ready.sql
--   $5 worker text  $6 draw bigint   those of the claim
-- Rows: id, at most one.
-- Locks: as claim_in_lanes.
-- Index: as claim_in_lanes.
SELECT proposed.id
FROM
  {schema}.propose_job(
    kinds => $1::text[], priority_floor => $2::int, skip => $3::bigint[], takes_suspect => $4::bool,
    worker => $5::text, draw => $6::bigint) proposed (id)
WHERE proposed.id IS NOT NULL

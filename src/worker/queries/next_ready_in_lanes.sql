-- next_ready_in_lanes: the job that a claim of one through lanes would take.
--
-- Like next_ready.sql, it finds the job that makes a claim fail, and reads nothing but its ID. With
-- lanes that need not be the oldest job: if the lane of job 7 is full, the claim fails on job 9 of
-- the next lane. So this asks the functions that make the claim's own choice.
--
--   $1 kinds text[]  $2 priority_floor int  $3 skip bigint[]  $4 suspect bool   as next_ready.sql
-- Rows: id, at most one.
-- Locks: as claim_in_lanes.
-- Index: as claim_in_lanes.
SELECT proposed.id
FROM {schema}.propose_jobs(
  claim => (
    $1::text[],                                     -- kinds
    array_fill(1, ARRAY[cardinality($1::text[])]),  -- a capacity of 1 for each
    $2::int,                                        -- priority_floor
    1,                                              -- want
    0,                                              -- spare
    $3::bigint[],                                   -- skip
    $4::bool),                                      -- suspect
  start => NULL) proposed
WHERE proposed.id IS NOT NULL

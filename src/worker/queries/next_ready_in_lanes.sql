-- next_ready_in_lanes: the job that a claim of one through lanes would take. It reads nothing else of the job.
--   $1 kinds text[]  $2 floor int  $3 skip bigint[]  $4 suspect bool   as next_ready.sql
-- Rows: id, at most one.  Locks: as claim_in_lanes.  Index: as claim_in_lanes.
SELECT p.id
FROM {schema}.propose_jobs(($1::text[], array_fill(1, ARRAY[cardinality($1::text[])]), $2::int, 1, 0, $3::bigint[], $4::bool), NULL) p
WHERE p.id IS NOT NULL

-- next_ready_in_lanes: the job that a claim of one from lane to lane would take. It reads nothing else of the job.
--   $1 kinds text[]  $2 floor int  $3 skip bigint[]  $4 suspect bool   as next_ready.sql
-- Rows: id, at most one.  Locks: as choose_jobs.  Index: as choose_jobs.
SELECT j.id
FROM {schema}.choose_jobs($1::text[], array_fill(1, ARRAY[cardinality($1::text[])]), array_fill(NULL::text, ARRAY[cardinality($1::text[])]),
                          $2::int, 1, $3::bigint[], $4::bool, '{}') c
JOIN {schema}.live j ON j.ctid = c.tid

-- enqueue_one: insert one job.
--   $1 notification  $2 kind  $3 priority  $4 payload  $5 dedup_key  $6 delay  $7 due  $8 trace
--   $9 start_within  $10 lane   as insert_job
-- Rows: one: id, due_in.  Locks: as enqueue.  Index: as enqueue.
SELECT * FROM {schema}.insert_job(
  $1::text, $2::text, $3::smallint, $4::json, $5::text, $6::float8, $7::timestamptz, $8::text, $9::float8, $10::text)

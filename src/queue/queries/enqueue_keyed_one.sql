-- enqueue_keyed_one: as enqueue_keyed, for one job.
--   $1 decision  $2 expected  $3 carry  $4 skip  $5 wait  $6 notify  $7 once_key  $8 once_for  $9 debounce_at_most  $10 until_ended
--   $11 kind  $12 priority  $13 payload  $14 dedup_key  $15 delay  $16 due  $17 trace  $18 start_within  $19 lane  $20 formerly   as the function
-- Rows: one, the function's.  Locks: as the function.  Index: as the function.
SELECT * FROM {schema}.store_keyed(
  $11::text, $13::json, $12::smallint, $15::float8, $16::timestamptz, $14::text, $1::text, $2::text, $3::json, $4::bigint[],
  $5::bool, $6::bool, $17::text, $18::float8, $7::text, $8::float8,
  NULL, $19::text, $9::float8, $10::bool, $20::text[])

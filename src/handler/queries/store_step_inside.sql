-- store_step_inside: store the result of a step in a transaction of its handler.
--   $1 worker text  $2 id bigint  $3 run int  $4 name text  $5 result json  $6 began timestamptz   as store_steps
--   $7 lease float8 (as in complete)
-- Rows: one: answer (0 stored, 2 lost, 3 the name is taken), xid, row_xid.
-- Locks: as store_steps, to the end of the transaction.  Index: live_pkey.
SELECT * FROM {schema}.store_step_inside(
  $1::text, $2::bigint, $3::int, $4::text, $5::json, $6::timestamptz, $7::float8)

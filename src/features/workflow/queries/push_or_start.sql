-- push_or_start: push a signal to the job of a once key, and enqueue that job if none takes the signal.
--   $1 kinds text[] (the kind, and then its former names)  $2 once key text
--   $3 name text  $4 value json  $5 the sender's ID text, or NULL
--   $6 payload json  $7 priority smallint  $8 lane text  $9 trace text   of a new job
--   $10 notify bool   notify workers with the commit; else the caller does it
-- Rows: one: answer text, job bigint.  Locks, Index: as enqueue_keyed_one and signal.
SELECT * FROM {schema}.send_or_start(
  $1::text[], $2::text, $3::text, $4::json, $5::text, $6::json, $7::smallint, $8::text, $9::text, $10::bool)

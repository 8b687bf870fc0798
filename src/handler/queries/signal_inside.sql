-- signal_inside: store a signal in a transaction of the application's, as the SQL function `signal` does.
--   $1 id  $2 kinds  $3 once key  $4 name  $5 value  $6 is_pushed  $7 the sender's ID   as in signal.sql
--   $8 notify bool   ask workers to wake the job after the commit
-- Rows: one: send_signal text, the answer.  Locks, Index: as signal.sql.
SELECT * FROM {schema}.send_signal($1::bigint, $2::text[], $3::text, $4::text, $5::json, $6::bool, $7::text, $8::bool)

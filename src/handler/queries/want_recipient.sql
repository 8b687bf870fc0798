-- want_recipient: ask the transactions that hold a job or its key to let a signal through.
--   $1 id bigint, or NULL and: $2 kinds text[]  $3 once key text
-- Rows: one: job bigint.  Locks: none.  Index: once_pkey, live_pkey, wanted_lock_pkey.
SELECT {schema}.want_recipient($1::bigint, $2::text[], $3::text) AS job

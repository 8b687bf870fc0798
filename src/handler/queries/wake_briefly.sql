-- wake_briefly: as wake, but it skips a job whose row is locked.
--   $1 ids bigint[]  $2 after bigint
-- Rows, Locks, Index: as wake.
SELECT * FROM {schema}.wake_briefly($1::bigint[], $2::bigint)

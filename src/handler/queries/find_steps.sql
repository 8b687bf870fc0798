-- find_steps: are the steps there that a run has stored in transactions of its handler?
--   $1 id bigint  $2 names text[]  $3 xids bigint[]  $4 row_xids bigint[]  as store_step_inside has returned them
--   $5 reads_journal bool  look for the rows of other transactions, which a failover may have lost after their commit
-- Rows: name text, is_there bool, is_open bool (it is neither committed nor rolled back).  Locks: none.  Index: journal_step.
SELECT * FROM {schema}.find_steps($1::bigint, $2::text[], $3::bigint[], $4::bigint[], $5::bool)

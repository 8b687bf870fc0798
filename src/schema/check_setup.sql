-- check_setup: has a restore, a move or a setting left the database in a state in which jobs would come to harm?
--   $1 depth int   as the function setup_problems
-- Rows: one for each problem: code text, evidence text. One more has the version of the schema.
-- Locks: none.  Index: live_pkey, finished_pkey, journal_pkey, migration_pkey.
SELECT p.code, p.evidence FROM {schema}.setup_problems($1::int) p

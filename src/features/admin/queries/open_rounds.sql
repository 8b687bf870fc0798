-- open_rounds: which of these cancelled runs have stored a next round in an open transaction.
-- It follows the commit of their cancel. See migrations/functions/enqueue/next_rounds.sql.
--   $1 ids bigint[]
-- Rows: id bigint.  Locks: advisory for each id; never waits.  Index: none.
SELECT job.id FROM unnest($1::bigint[]) job (id) WHERE {schema}.has_open_round(job.id)

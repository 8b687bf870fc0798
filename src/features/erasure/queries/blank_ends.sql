-- blank_ends: empty what the journals of these parents have copied of these children.
--   $1 children bigint[]  $2 parents bigint[]
-- Rows: one, which is not read.  Locks: those entries, in their order; it waits for them.  Index: journal_pkey.
SELECT {schema}.blank_ends($1::bigint[], $2::bigint[]) AS entries

-- cancelled_alone: which of these children were cancelled without their parents.
--   $1 ids bigint[]
-- Rows: id bigint.  Locks: none.  Index: finished_pkey.
SELECT f.id FROM {schema}.finished f WHERE f.id = ANY ($1::bigint[]) AND f.is_cancelled_alone

-- dead_space: how far does the horizon lie back, and how large has `live` become?
-- Rows: one: transactions bigint, seconds float8 (as the function horizon_age), bytes bigint (with
--   its indexes).
-- Locks: none.  Index: none.
SELECT held.transactions, held.seconds,
  pg_catalog.pg_total_relation_size(E'{schema_in_text}.live'::pg_catalog.regclass) AS bytes
FROM {schema}.horizon_age() held

-- missing_key: which of these kinds takes no job without a dedup key?
--   $1 kinds text[]
-- Rows: none, or one: kind.  Locks: none.  Index: policy_pkey.
SELECT kind FROM unnest($1::text[]) kind WHERE {schema}.kind_needs_key(kind) LIMIT 1

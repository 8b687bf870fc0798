-- newest_links: the newest jobs of chains below an id.
--   $1 below bigint  $2 most int
-- Rows, highest id first: job_id bigint, first_id bigint, stored_at timestamptz.
-- Locks: none.  Index: chain_link_pkey.
SELECT chained.job_id, chained.first_id, chained.stored_at
FROM {schema}.chain_link chained, generate_series(1, (SELECT 1)) in_order
WHERE chained.job_id < $1::bigint
ORDER BY chained.job_id DESC
LIMIT $2::int

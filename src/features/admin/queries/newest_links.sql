-- newest_links: the newest jobs of chains below an id.
--   $1 below bigint  $2 most int
-- Rows, highest id first: job_id bigint, first_id bigint, stored_at timestamptz.
-- Locks: none.  Index: chain_link_pkey.
SELECT link.job_id, link.first_id, link.stored_at
FROM {schema}.chain_link link, generate_series(1, (SELECT 1)) in_order
WHERE link.job_id < $1::bigint
ORDER BY link.job_id DESC
LIMIT $2::int

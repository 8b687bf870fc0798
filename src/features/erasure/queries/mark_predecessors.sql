-- mark_predecessors: let the earlier jobs of chains belong to a lane that only their successors have.
--   $1 ids bigint[] (jobs of the lane)  $2 lane text  $3 most int (jobs, in each chain and in all)
-- Rows: one: marked bigint. Marked jobs are found by find_of_lane, and lead to still earlier ones.
-- Locks: the marked jobs; it waits for them.  Index: chain_link_pkey, chain_link_order, finished_pkey.
WITH chains AS MATERIALIZED (
  SELECT link.first_id, min(link.job_id) AS oldest
  FROM unnest($1::bigint[]) job (id)
  CROSS JOIN LATERAL (
    SELECT link.* FROM {schema}.chain_link link, {hint.in_index_order}
    WHERE link.job_id BETWEEN job.id AND job.id
    ORDER BY link.job_id LIMIT 1) link
  GROUP BY link.first_id),
marked AS (
  UPDATE {schema}.finished f SET origins = {schema}.with_origin(f.origins, f.kind, $2::text)
  WHERE f.id = ANY (ARRAY(
    SELECT earlier.job_id
    FROM chains
    CROSS JOIN LATERAL (
      SELECT link.job_id FROM {schema}.chain_link link, {hint.in_index_order}
      WHERE (link.first_id, link.job_id) < (chains.first_id, chains.oldest) AND link.first_id >= chains.first_id
      ORDER BY link.first_id DESC, link.job_id DESC LIMIT $3::int) earlier
    WHERE EXISTS (
      SELECT FROM {schema}.finished job
      WHERE job.id = earlier.job_id AND coalesce(job.lane, '') = '' AND ($2::text = ANY (job.origins)) IS NOT TRUE
      {hint.keep_subquery})
    ORDER BY earlier.job_id DESC LIMIT $3::int))
  RETURNING 1)
SELECT count(*) AS marked FROM marked

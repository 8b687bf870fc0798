-- mark_predecessors: let the earlier jobs of chains belong to a lane that only their successors
-- have. In the chain 5, 8, 9, only job 9 may have the lane. This adds it to the origins of 8 and 5.
--   $1 ids bigint[]   jobs of the lane
--   $2 lane text
--   $3 most int       how many jobs to mark, in each chain and in all
-- Rows: one: marked bigint. Marked jobs are found by find_of_lane, and lead to still earlier ones.
-- Locks: the marked jobs; it waits for them.
-- Index: chain_link_pkey, chain_link_order, finished_pkey.
WITH
-- The chains of these jobs, each with the oldest of them.
chains AS MATERIALIZED (
  SELECT member.first_id, min(member.job_id) AS oldest
  FROM unnest($1::bigint[]) job (id)
  CROSS JOIN LATERAL (
    SELECT member.*
    FROM {schema}.chain_link member, {hint.in_index_order}
    -- Unlike `=`, BETWEEN keeps `job_id` in the order, so only the primary key has that.
    WHERE member.job_id BETWEEN job.id AND job.id
    ORDER BY member.job_id
    LIMIT 1) member
  GROUP BY member.first_id),

marked AS (
  UPDATE {schema}.finished predecessor
  SET origins = {schema}.with_origin(predecessor.origins, predecessor.kind, $2::text)
  WHERE predecessor.id = ANY (ARRAY(
    SELECT earlier.job_id
    FROM chains
    CROSS JOIN LATERAL (
      SELECT member.job_id
      FROM {schema}.chain_link member, {hint.in_index_order}
      WHERE (member.first_id, member.job_id) < (chains.first_id, chains.oldest)
        AND member.first_id >= chains.first_id
      ORDER BY member.first_id DESC, member.job_id DESC
      LIMIT $3::int) earlier
    -- It has no lane of its own, and is not marked yet.
    WHERE EXISTS (
      SELECT
      FROM {schema}.finished job
      WHERE job.id = earlier.job_id
        AND coalesce(job.lane, '') = ''
        AND ($2::text = ANY (job.origins)) IS NOT TRUE
      {hint.keep_subquery})
    ORDER BY earlier.job_id DESC
    LIMIT $3::int))
  RETURNING 1)

SELECT count(*) AS marked FROM marked

-- The rows that worker $1 has claimed for these runs.
--   $2 ids bigint[] ascending   $3 runs int[] (run_count as claimed)
-- ARRAY(...) makes the server lock once. It then looks all rows up together, so it asks for the table's size once, not for each.
ARRAY(
  SELECT l.ctid
  FROM unnest($2::bigint[], $3::int[]) r (id, run_count)
  CROSS JOIN LATERAL (
    SELECT l.ctid FROM {schema}.live l
    WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text
      AND l.state {hint.no_index} = {state.claimed}
    FOR UPDATE SKIP LOCKED) l)

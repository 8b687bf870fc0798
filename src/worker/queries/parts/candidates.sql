-- Jobs in lanes or with limits may be more urgent. So a claim takes nothing when it finds the first ones.
--   $12 finds_lanes bool
lanes AS MATERIALIZED (
  SELECT clock_timestamp() AS began, ARRAY(
    (SELECT w.kind FROM {schema}.live w WHERE $12::bool AND w.state = {state.ready_in_lane} AND w.kind = ANY ($3::text[]) AND w.lane > '' LIMIT 1)
    UNION ALL
    SELECT p.kind FROM {schema}.kind_state p WHERE $12::bool AND p.kind = ANY ($3::text[]) AND p.needs = {needs.limits}) AS kinds),
-- The first ready rows of all kinds.
--   $3 kinds text[]         registered kinds below their cap
--   $4 room int[]           how many more of each kind the worker may take (no cap: any number >= want)
--   $5 floor int            0 any priority, 1 Normal or lower, 2 Low only
--   $6 want int             free slots
--   $7 spare int            how many more rows to read, because other workers may take some first
--   $9 skip bigint[]        jobs to leave alone, such as those whose earlier run still goes on in this worker
--   $10 suspect bool        whether to take a suspect
--   $11 past int            how many of the first rows to leave to another claim of this worker
candidates AS MATERIALIZED (
  SELECT c.*
  FROM (
    {kinds}) k
  CROSS JOIN LATERAL (
    {head}) c
  ORDER BY c.priority, c.created_at, c.id
  LIMIT CASE WHEN (SELECT l.kinds <> '{}' FROM lanes l) THEN 0 ELSE $6::int + $7::int END OFFSET $11::int)

-- Jobs in lanes or with limits may be more urgent. So a claim takes nothing when it finds the first ones.
--   $12 finds_lanes bool
lanes AS MATERIALIZED (
  SELECT $12::bool AND (EXISTS (SELECT FROM {schema}.live w WHERE w.state = {state.ready_in_lane} AND w.kind = ANY ($3::text[]))
                        OR EXISTS (SELECT FROM {schema}.kind_state p WHERE p.kind = ANY ($3::text[]) AND p.needs = 1)) AS found),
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
  SELECT c.*, k.began
  FROM (
    {kinds}) k
  CROSS JOIN LATERAL (
    {head}) c
  ORDER BY c.priority, c.created_at, c.id
  LIMIT CASE WHEN (TABLE lanes) THEN 0 ELSE $6::int + $7::int END OFFSET $11::int)

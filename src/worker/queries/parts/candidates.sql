-- The jobs that a plain search may take: the first ready rows of all its kinds together.
-- The index has the order only within a kind. So to find the first 6 jobs of 2 kinds, this reads 6
-- of each and sorts the 12, however long the backlog is.
--
-- claim.rs puts two parts into it, which use some of these parameters: parts/kinds.sql lists the
-- kinds that are not paused, and parts/head.sql reads the first rows of one of them.
--   $3 kinds text[]         registered kinds below their cap
--   $4 capacities int[]     how many more of each the worker may take (no cap: any number >= want)
--   $5 priority_floor int   0 any priority, 1 Normal or lower, 2 Low only
--   $6 want int             free slots
--   $7 spare int            how many more rows to read, because other workers may take some first
--   $8 skip bigint[]        jobs to leave alone, such as those whose earlier run still goes on here
--   $9 suspect bool         whether to take a job that may have crashed its last two workers
--   $10 past int            how many of the first rows to leave to another claim of this worker
--   $11 finds_lanes bool    first find out if the claim has to go through lanes. False on the
--                           second connection, which only claims once the first has done so
--   $14 declared text[]     the kinds whose rules have to be stored

known AS MATERIALIZED (
  SELECT {schema}.current_mark() AS mark
  WHERE
    {is_declared}),

-- A plain search knows neither lanes nor limits, and their jobs may be more urgent. So it takes
-- nothing if it finds a kind that has them, and the worker sends a claim through lanes instead.
lane_check AS MATERIALIZED (
  SELECT
    ARRAY(
      SELECT unnest({schema}.kinds_with_work_in_lanes(known.mark, $3::text[]))
      FROM known
      WHERE $11::bool  -- finds_lanes
      UNION ALL
      SELECT own.kind
      FROM {schema}.kind_state own
      WHERE $11::bool
        AND own.kind = ANY ($3::text[])
        -- A greater number is for a newer release, and parts/kinds.sql leaves such a kind out.
        AND own.needs = {needs.limits}) AS kinds),

candidates AS MATERIALIZED (
  SELECT candidate.*
  FROM (
    {kinds}) asked
  CROSS JOIN LATERAL (
    {head}) candidate
  ORDER BY candidate.priority, candidate.created_at, candidate.id
  LIMIT CASE
    WHEN (SELECT found.kinds <> '{}' FROM lane_check found) THEN 0
    ELSE $6::int + $7::int  -- want + spare
  END
  -- The first `past` rows are for another claim.
  OFFSET $10::int)

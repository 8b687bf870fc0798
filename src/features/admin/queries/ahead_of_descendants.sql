-- ahead_of_descendants: the dead jobs that the failed descendants of these parents would overtake
--   in an ordered lane, and those descendants. Without such a lane there is no row.
--   $1 parents bigint[]
--   $2 from bigint  $3 below bigint   only jobs with these ids count
--   $4 most int
-- Rows, oldest first: id bigint.
-- Locks: none.  Index: finished_children, finished_stops, limits_pkey.
-- UNION ends a circle of parents that was written by hand.
WITH RECURSIVE family (id, kind, lane) AS (
  SELECT parent.id, NULL::text COLLATE "C", NULL::text COLLATE "C"
  FROM unnest($1::bigint[]) parent (id)
  UNION
  SELECT child.id, child.kind, child.lane
  FROM family
  CROSS JOIN LATERAL (
    SELECT child.id, child.kind, child.lane
    FROM {schema}.finished child, generate_series(1, (SELECT 1)) in_order
    WHERE child.parent BETWEEN family.id AND family.id
      AND child.status + 0 > {status.completed}
    ORDER BY child.parent, child.id
    LIMIT (SELECT NULL::int)) child),
ordered AS MATERIALIZED (
  SELECT used.*
  FROM (
    SELECT family.kind, family.lane, max(family.id) AS last_id
    FROM family
    WHERE family.lane > '' AND family.id >= $2::bigint
    GROUP BY family.kind, family.lane
    OFFSET 0) used
  WHERE {schema}.is_ordered_lane(used.kind, used.lane))
SELECT found.id
FROM (
  SELECT family.id
  FROM family
  WHERE EXISTS (TABLE ordered)
  UNION
  SELECT dead.id
  FROM ordered
  CROSS JOIN LATERAL unnest({schema}.with_declared_names(ARRAY[ordered.kind])) known (name)
  CROSS JOIN LATERAL (
    SELECT dead.id
    FROM {schema}.finished dead, generate_series(1, (SELECT 1)) in_order
    WHERE dead.kind = known.name
      AND dead.lane BETWEEN ordered.lane AND ordered.lane
      AND dead.status = {status.dead}
      AND dead.lane > ''
      AND dead.id + 0 < ordered.last_id
    ORDER BY dead.lane, dead.finished_at
    LIMIT (SELECT NULL::int)) dead) found
WHERE found.id >= $2::bigint AND found.id < $3::bigint
ORDER BY found.id
LIMIT $4::int

-- find_of_lane: the newest jobs that belong to a lane, among the next rows of each table. migrations/functions/lanes/origins.sql has the rule.
--   $1 lane text  $2 kinds text[] (empty: all)  $3 from bigint  $4 below bigint   the ids that are left to read
--   $5 with_history bool   also finished jobs, and deleted ones that have left a once key or output. Without it, it leaves out the
--     children of the lane's unfinished jobs: a cancel reaches them, and a parent that saw them end first could die of that.
--   $6 look int   how many rows of each table to read   $7 most int   how many jobs to return
-- Rows: id bigint, highest first; kind text (NULL: the job is deleted), is_unfinished bool, once_keys bigint,
--   needed_by bigint        as the function family_in_lane has it
--   floor bigint            jobs below this id were not read (NULL: there are none). Without a job, one row has only this and the next three.
--   lowest, highest bigint  among the ids of all jobs
--   namesakes text[]        the shared lanes of other jobs that end in the lane's name
-- Locks: none.  Index: live_pkey, finished_pkey, once_job, output_pkey, payload_pkey, policy_pkey.
-- All tables are read over the same range of ids, so no job is missed that moves between them.
WITH asked AS MATERIALIZED (
  SELECT {erased_kinds} AS kinds, greatest(
    (SELECT l.id FROM {schema}.live l WHERE l.id < $4::bigint ORDER BY l.id DESC OFFSET $6::int LIMIT 1),
    (SELECT f.id FROM {schema}.finished f WHERE $5::bool AND f.id < $4::bigint ORDER BY f.id DESC OFFSET $6::int LIMIT 1),
    (SELECT o.job_id FROM {schema}.once o WHERE $5::bool AND o.job_id < $4::bigint AND o.job_id > 0 ORDER BY o.job_id DESC OFFSET $6::int LIMIT 1),
    (SELECT o.job_id FROM {schema}.output o WHERE $5::bool AND o.job_id < $4::bigint ORDER BY o.job_id DESC OFFSET $6::int LIMIT 1),
    $3::bigint, 1) AS floor),
look AS MATERIALIZED (
  SELECT l.id, l.kind, l.lane, l.origins, l.parent, l.follows, true AS is_unfinished
  FROM {schema}.live l WHERE l.id >= (SELECT a.floor FROM asked a) AND l.id < $4::bigint
  UNION ALL
  SELECT f.id, f.kind, f.lane, f.origins, f.parent, f.follows, false
  FROM {schema}.finished f WHERE $5::bool AND f.id >= (SELECT a.floor FROM asked a) AND f.id < $4::bigint),
-- The kinds that may have follow-ups without origins. Those of older releases have no `follows`.
follow_up_kinds AS MATERIALIZED (
  SELECT oldest.kind
  FROM (
    SELECT job.kind, min(job.id) AS id, bool_or(job.follows IS NOT NULL) AS has_follow_ups
    FROM look job
    WHERE job.parent IS NULL AND job.origins IS NULL AND coalesce(job.lane, '') = ''
    GROUP BY job.kind
    {hint.keep_subquery}) oldest
  WHERE oldest.has_follow_ups
    OR oldest.kind = ANY (ARRAY(SELECT rule.follow_up FROM {schema}.policy rule ORDER BY rule.kind))
    OR {schema}.followed_job(oldest.id) IS NOT NULL),
parents AS MATERIALIZED (
  SELECT p.id, EXISTS (SELECT FROM {schema}.live l WHERE l.id = p.id {hint.keep_subquery}) AS is_unfinished
  FROM asked a, (SELECT DISTINCT j.parent FROM look j WHERE j.parent IS NOT NULL {hint.keep_subquery}) p (id)
  WHERE ({schema}.family_in_lane(p.id, $1::text, a.kinds)).belongs),
traces AS (
  SELECT o.job_id FROM {schema}.once o, asked a
  WHERE $5::bool AND o.job_id >= (SELECT a.floor FROM asked a) AND o.job_id < $4::bigint
    AND o.lane = $1::text AND (a.kinds IS NULL OR o.kind = ANY (a.kinds))
  UNION ALL
  SELECT o.job_id FROM {schema}.output o, asked a
  WHERE $5::bool AND o.job_id >= (SELECT a.floor FROM asked a) AND o.job_id < $4::bigint
    AND CASE WHEN $1::text = ANY (o.origins) THEN {schema}.has_origin(o.origins, $1::text, a.kinds) END),
page AS MATERIALIZED (
  SELECT DISTINCT ON (m.id) m.* FROM (
    SELECT j.id, j.kind, j.parent, j.is_unfinished FROM look j, asked a
    WHERE CASE WHEN j.parent IN (SELECT p.id FROM parents p) THEN $5::bool OR j.parent NOT IN (SELECT p.id FROM parents p WHERE p.is_unfinished)
               WHEN j.lane = $1::text AND (a.kinds IS NULL OR j.kind = ANY (a.kinds)) THEN true
               WHEN $1::text = ANY (j.origins) THEN {schema}.has_origin(j.origins, $1::text, a.kinds)
               WHEN j.parent IS NULL AND j.origins IS NULL AND j.kind IN (SELECT k.kind FROM follow_up_kinds k)
                 THEN ({schema}.family_in_lane(j.id, $1::text, a.kinds)).belongs END
    UNION ALL
    SELECT t.job_id, NULL, NULL, false FROM traces t WHERE t.job_id NOT IN (SELECT j.id FROM look j)) m
  ORDER BY m.id DESC, m.is_unfinished DESC LIMIT $7::int),
namesakes AS (
  SELECT DISTINCT j.lane
  FROM look j, asked a
  WHERE $5::bool AND j.lane ^@ '/' AND right(j.lane, length($1::text) + 1) = '/' || $1::text
    AND (a.kinds IS NULL OR j.kind = ANY (a.kinds))
    AND j.id NOT IN (SELECT e.id FROM page e)
    -- Below a full page, a job may still turn out to belong to the lane.
    AND j.id > coalesce((SELECT min(e.id) FROM page e HAVING count(*) >= $7::int), 0))
SELECT p.id, p.kind, p.is_unfinished,
  CASE WHEN p.parent IS NOT NULL THEN ({schema}.family_in_lane(p.parent, $1::text, a.kinds)).needed_by END AS needed_by,
  (SELECT count(*) FROM {schema}.once o WHERE o.job_id = p.id AND {schema}.is_once_key(o.key)) AS once_keys,
  coalesce((SELECT min(e.id) FROM page e HAVING count(*) >= $7::int), nullif(a.floor, greatest($3::bigint, 1))) AS floor,
  least((SELECT l.id FROM {schema}.live l ORDER BY l.id LIMIT 1), (SELECT f.id FROM {schema}.finished f ORDER BY f.id LIMIT 1)) AS lowest,
  greatest((SELECT l.id FROM {schema}.live l ORDER BY l.id DESC LIMIT 1),
           (SELECT f.id FROM {schema}.finished f ORDER BY f.id DESC LIMIT 1)) AS highest,
  ARRAY(SELECT n.lane FROM namesakes n ORDER BY n.lane) AS namesakes
FROM asked a LEFT JOIN page p ON true
ORDER BY p.id DESC

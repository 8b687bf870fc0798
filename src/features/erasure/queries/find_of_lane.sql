-- find_of_lane: the newest jobs that belong to a lane, among the next rows of each table.
--
-- No index has the lanes of the history, so an erasure reads all jobs, newest first, in steps of a
-- bounded size. With `below` 9001 and `look` 1000, a step may read the IDs from 8000 to 9000, and
-- return the lane's jobs among them. The next step goes on below 8000. All tables are read over the
-- same range of IDs, so no job is missed that moves between them.
-- migrations/functions/lanes/origins.sql says which jobs belong to a lane.
--
--   $1 lane text
--   $2 kinds text[]        empty: all
--   $3 from bigint         the IDs that are left to read begin with this one,
--   $4 below bigint        and end before this one
--   $5 with_history bool   also finished jobs, and deleted ones that have left a once key or output
--   $6 look int            how many rows of each table to read
--   $7 most int            how many jobs to return
-- Rows: one for each job, the highest ID first:
--   id bigint, is_unfinished bool, once_keys bigint
--   kind text                NULL: the job is deleted
--   needed_by bigint         as the function family_in_lane has it
--   Each row also has these. Without a job, there is one row that has only these:
--   floor bigint             jobs below this ID were not read. NULL: there are none
--   lowest, highest bigint   bounds for the IDs of all jobs. Only a first step has them
--   namesakes text[]         the shared lanes of other jobs that end in the lane's name
-- Locks: none.
-- Index: live_pkey, finished_pkey, once_job, output_pkey, payload_pkey, policy_pkey.
WITH
-- The kinds, and the lowest ID of this step.
asked AS MATERIALIZED (
  SELECT
    {erased_kinds} AS kinds,
    {schema}.end_of_erasure_step($3::bigint, $4::bigint, $5::bool, $6::int) AS lower_bound),

-- All jobs of this step, whatever their lanes are.
jobs_in_range AS MATERIALIZED (
  SELECT job.id, job.kind, job.lane, job.origins, job.parent, job.follows, true AS is_unfinished
  FROM {schema}.live job
  WHERE job.id >= (SELECT asked.lower_bound FROM asked)
    AND job.id < $4::bigint
  UNION ALL
  SELECT job.id, job.kind, job.lane, job.origins, job.parent, job.follows, false
  FROM {schema}.finished job
  WHERE $5::bool  -- with_history
    AND job.id >= (SELECT asked.lower_bound FROM asked)
    AND job.id < $4::bigint),

-- For each kind, the oldest of the jobs that show no sign of any lane.
unmarked_kinds AS (
  SELECT job.kind, min(job.id) AS oldest, bool_or(job.follows IS NOT NULL) AS has_follow_ups
  FROM jobs_in_range job
  WHERE job.parent IS NULL AND job.origins IS NULL AND coalesce(job.lane, '') = ''
  GROUP BY job.kind
  {hint.keep_subquery}),

-- The kinds that may have follow-ups without origins. Those of older releases have no `follows`.
follow_up_kinds AS MATERIALIZED (
  SELECT unmarked.kind
  FROM unmarked_kinds unmarked
  WHERE unmarked.has_follow_ups
    OR unmarked.kind = ANY (ARRAY(
      SELECT rule.follow_up FROM {schema}.policy rule ORDER BY rule.kind))
    OR {schema}.followed_job(unmarked.oldest) IS NOT NULL),

-- Each parent once, so that 1,000 children of one job need one call of family_in_lane.
all_parents AS (
  SELECT DISTINCT job.parent AS id
  FROM jobs_in_range job
  WHERE job.parent IS NOT NULL
  {hint.keep_subquery}),

-- Those that belong to the lane.
parents_in_lane AS MATERIALIZED (
  SELECT parent.id,
    EXISTS (
      SELECT FROM {schema}.live job WHERE job.id = parent.id {hint.keep_subquery}) AS is_unfinished
  FROM asked, all_parents parent
  WHERE ({schema}.family_in_lane(parent.id, $1::text, asked.kinds)).belongs),

-- The stored jobs that belong to the lane.
jobs_in_lane AS (
  SELECT job.id, job.kind, job.parent, job.is_unfinished
  FROM jobs_in_range job, asked
  WHERE CASE
    -- Through its parent. Without the history, it leaves out the children of unfinished jobs: a
    -- cancel of the parent reaches them, and a parent that saw them end first could die of that.
    WHEN job.parent IN (SELECT parent.id FROM parents_in_lane parent)
      THEN $5::bool
        OR job.parent NOT IN (
          SELECT parent.id FROM parents_in_lane parent WHERE parent.is_unfinished)
    -- By its own lane.
    WHEN job.lane = $1::text AND (asked.kinds IS NULL OR job.kind = ANY (asked.kinds))
      THEN true
    -- By the lanes of the jobs that have caused it.
    WHEN $1::text = ANY (job.origins)
      THEN {schema}.has_origin(job.origins, $1::text, asked.kinds)
    -- Through the job that it follows.
    WHEN job.parent IS NULL
        AND job.origins IS NULL
        AND job.kind IN (SELECT follow_up.kind FROM follow_up_kinds follow_up)
      THEN ({schema}.family_in_lane(job.id, $1::text, asked.kinds)).belongs
  END),

-- The lane's once keys and output. They may outlast their jobs, so they name the lane themselves.
traces AS (
  SELECT call.job_id
  FROM {schema}.once call, asked
  WHERE $5::bool  -- with_history
    AND call.job_id >= (SELECT asked.lower_bound FROM asked)
    AND call.job_id < $4::bigint
    AND call.lane = $1::text
    AND (asked.kinds IS NULL OR call.kind = ANY (asked.kinds))
  UNION ALL
  SELECT written.job_id
  FROM {schema}.output written, asked
  WHERE $5::bool
    AND written.job_id >= (SELECT asked.lower_bound FROM asked)
    AND written.job_id < $4::bigint
    AND CASE
      WHEN $1::text = ANY (written.origins)
        THEN {schema}.has_origin(written.origins, $1::text, asked.kinds)
    END),

-- The jobs of which only such traces are left.
deleted_jobs AS (
  SELECT trace.job_id AS id
  FROM traces trace
  WHERE trace.job_id NOT IN (SELECT job.id FROM jobs_in_range job)),

-- The jobs to return: the newest `most` of both sorts, each once.
page AS MATERIALIZED (
  SELECT DISTINCT ON (found.id) found.*
  FROM (
    SELECT job.id, job.kind, job.parent, job.is_unfinished FROM jobs_in_lane job
    UNION ALL
    SELECT job.id, NULL, NULL, false FROM deleted_jobs job) found
  ORDER BY found.id DESC, found.is_unfinished DESC
  LIMIT $7::int),

-- The lowest ID of a full page, where the step then ends. No row if the page is not full.
end_of_full_page AS NOT MATERIALIZED (
  SELECT min(page.id) AS id
  FROM page
  HAVING count(*) >= $7::int),

-- Shared lanes such as `/customer/acme`, if the lane is `acme`.
namesakes AS (
  SELECT DISTINCT job.lane
  FROM jobs_in_range job, asked
  WHERE $5::bool  -- with_history
    AND job.lane ^@ '/'
    AND right(job.lane, length($1::text) + 1) = '/' || $1::text
    AND (asked.kinds IS NULL OR job.kind = ANY (asked.kinds))
    AND job.id NOT IN (SELECT page.id FROM page)
    -- Below a full page, a job may still turn out to belong to the lane.
    AND job.id > coalesce((TABLE end_of_full_page), 0))

SELECT page.id, page.kind, page.is_unfinished,
  CASE WHEN page.parent IS NOT NULL
    THEN ({schema}.family_in_lane(page.parent, $1::text, asked.kinds)).needed_by
  END AS needed_by,
  (SELECT count(*) FROM {schema}.once call WHERE call.job_id = page.id) AS once_keys,
  -- NULL if the step has reached `from`, and has returned all that it has found.
  coalesce((TABLE end_of_full_page), nullif(asked.lower_bound, greatest($3::bigint, 1))) AS floor,
  CASE
    WHEN $4::bigint < 9223372036854775807 THEN NULL
    -- It only serves to show the progress, which is not worth a scan of a night's deleted rows.
    WHEN {schema}.cleanup_start(ARRAY['notes']) > '-infinity' THEN 1
    ELSE least(
      (SELECT job.id FROM {schema}.live job ORDER BY job.id LIMIT 1),
      (SELECT job.id FROM {schema}.finished job ORDER BY job.id LIMIT 1))
  END AS lowest,
  coalesce((SELECT max(job.id) FROM jobs_in_range job), asked.lower_bound - 1) AS highest,
  ARRAY(SELECT namesake.lane FROM namesakes namesake ORDER BY namesake.lane) AS namesakes
FROM asked
LEFT JOIN page ON true
ORDER BY page.id DESC

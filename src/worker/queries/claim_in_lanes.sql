-- claim_in_lanes: take up to `want` ready jobs, where some kinds have lanes or limits. migrations/lane_functions.sql chooses them.
-- Rows: those of claim, or one without a job. Each has
--   free_in float8    seconds until a rate that is used up allows the next start (NULL: none is used up)
--   more bool         there may be more jobs to start at once
--   limited bool      some of the kinds have limits
--   served bool       some of the jobs are of kinds with lanes or limits
--   reached text[]    for each kind, the lane where this claim ended
--   slow text         new hints
-- The jobs start when their lanes were counted, because rates hold for these times.
-- Jobs without a lane get an empty one, which counts them while they run.
-- Locks: as choose_jobs. It waits for other claims of a kind that has a limit or a rate in all.  Index: as choose_jobs, then TIDs.
WITH
{chosen},
taken AS (
  {take})
SELECT f.free_in, f.more, f.limited, f.served, f.reached, f.slow::text AS slow, t.*
FROM chosen f
LEFT JOIN taken t ON true
WHERE f.tid IS NULL

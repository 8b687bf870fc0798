-- The latest start of a job that claim_jobs has returned. A job that is newer than this statement counts as urgent.
--   $13 reads_deadlines bool
CASE WHEN $13::bool AND c.id IS NOT NULL THEN coalesce(
  (SELECT coalesce(l.start_by, c.claimed_at + interval '1 year') FROM {schema}.live l WHERE l.id = c.id), c.claimed_at) END AS start_by

-- How many jobs of each kind are claimed, and how many of these are abandoned.
-- It needs parts/running.sql.  Index: worker_pkey.
claims AS MATERIALIZED (
  SELECT held.kind, sum(held.jobs) AS jobs,
    sum(held.jobs) FILTER (WHERE NOT {schema}.is_live_worker(held.claimed_by)) AS abandoned
  FROM (
    SELECT run.kind, run.claimed_by, count(*) AS jobs
    FROM running run
    GROUP BY run.kind, run.claimed_by) held
  GROUP BY held.kind)

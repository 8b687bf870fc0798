-- count_scheduled: why are the jobs of each kind due later?
--   $1 most int       how many jobs of each kind to read
--   $2 journals int   for how many jobs in all to read the last run. The kinds share them equally.
-- Rows: one per kind that may have such jobs:
--   kind text, delayed, retrying, sleeping, waiting bigint, is_exact bool.
-- Locks: none.  Index: live_scheduled, a part for each kind; journal_run.
WITH
{known},
{counted_kinds},
later AS MATERIALIZED (
  SELECT kinds.kind, job.id, job.run_count, job.failure_count, job.visible_at
  FROM known, kinds, {schema}.first_due_later(known.mark, kinds.kind, kinds.last_due, $1::int) job),
-- The kinds of which it has read only a part. They get a row even if that part is empty.
cut AS MATERIALIZED (
  SELECT kinds.kind
  FROM known, kinds
  WHERE kinds.last_due < 'infinity' OR (known.mark).pages_left IS NOT NULL),
examined AS MATERIALIZED (
  SELECT l.* FROM later l WHERE l.run_count > 0 ORDER BY row_number() OVER (PARTITION BY l.kind) LIMIT $2::int),
counted (kind, state, jobs, found) AS (
  SELECT l.kind, 'delayed', count(*) FILTER (WHERE l.run_count = 0), count(*) FROM later l GROUP BY l.kind
  UNION ALL
  SELECT cut.kind, 'delayed', 0, 0 FROM cut
  UNION ALL
  SELECT j.kind, r.pending_state, count(*), 0
  FROM examined j CROSS JOIN LATERAL (
    {last_run}
    OFFSET 0) r
  GROUP BY j.kind, r.pending_state)
SELECT c.kind,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'delayed'), 0)::bigint AS delayed,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'retrying'), 0)::bigint AS retrying,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'sleeping'), 0)::bigint AS sleeping,
  coalesce(sum(c.jobs) FILTER (WHERE c.state = 'waiting'), 0)::bigint AS waiting,
  sum(c.found) < $1::int AND sum(c.jobs) = sum(c.found)
    AND c.kind NOT IN (SELECT cut.kind FROM cut) AS is_exact
FROM counted c
GROUP BY c.kind

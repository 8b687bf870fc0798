-- erase_jobs: delete finished jobs with all that they have left, and what is left of jobs that were
-- deleted before.
--   $1 ids bigint[]
-- Rows: one per id: job, answer, kind (of a job that was deleted now), once_keys bigint,
--   parent bigint, has_expired bool (the lease of a running job). The answers are:
--   0 gone   1 running   2 locked, or pending again   3 its parent is unfinished
--   4 it has children
-- Locks: the jobs FOR UPDATE SKIP LOCKED, in the order of their ids. It waits only for their once
--   keys.
-- Index: finished_pkey, live_pkey, live_children, finished_children, payload_pkey, journal_pkey,
--   output_pkey, once_job, requeue_marker_job.
WITH
-- Each job with its answer. NULL means that it may be deleted.
asked AS MATERIALIZED (
  SELECT given.id, ended.kind, ended.parent,
    (unfinished.claim_expires_at < now()) IS TRUE AS has_expired,
    CASE
      WHEN unfinished.state = {state.claimed} THEN {erase.running}
      WHEN unfinished.state IS NOT NULL THEN {erase.locked}
      WHEN ended.kind IS NULL THEN {erase.gone}
      WHEN EXISTS (
          SELECT FROM {schema}.live parent WHERE parent.id = ended.parent {hint.keep_subquery})
        THEN {erase.needed_by_parent}
      -- Unlike `=`, BETWEEN keeps `parent` in the order, so only the index of children has that.
      WHEN coalesce(
          (SELECT child.id
           FROM {schema}.live child, {hint.in_index_order}
           WHERE child.parent BETWEEN given.id AND given.id
           ORDER BY child.parent, child.id
           LIMIT 1),
          (SELECT child.id
           FROM {schema}.finished child, {hint.in_index_order}
           WHERE child.parent BETWEEN given.id AND given.id
           ORDER BY child.parent, child.id
           LIMIT 1)) IS NOT NULL
        THEN {erase.has_children}
    END AS answer
  FROM (SELECT DISTINCT unnest($1::bigint[])) given (id)
  LEFT JOIN LATERAL (
    SELECT job.state, job.claim_expires_at
    FROM {schema}.live job
    WHERE job.id = given.id
    {hint.keep_subquery}) unfinished ON true
  LEFT JOIN LATERAL (
    SELECT job.kind, job.parent
    FROM {schema}.finished job
    WHERE job.id = given.id
    {hint.keep_subquery}) ended ON true
  ORDER BY given.id),

-- Those of them that it can lock. The part below deletes them, and returns them as `gone`.
old AS MATERIALIZED (
  SELECT held.id
  FROM asked
  CROSS JOIN LATERAL (
    SELECT job.id
    FROM {schema}.finished job
    WHERE job.id = asked.id AND asked.answer IS NULL
    FOR UPDATE SKIP LOCKED) held),

{deleted},

-- A parent's journal has a copy of how its children have ended. Once the parent has completed, no
-- run reads that again.
copies AS (
  DELETE FROM {schema}.journal entry
  WHERE entry.job_id = ANY (ARRAY(
      SELECT DISTINCT asked.parent
      FROM asked
      WHERE asked.id IN (SELECT gone.id FROM gone)
        AND (SELECT parent.status FROM {schema}.finished parent WHERE parent.id = asked.parent)
          = {status.completed}))
    AND coalesce(
      entry.copies_children,
      {schema}.reads_as_ends(entry.event, entry.part_of, entry.attachment))),

-- Output may outlast its job.
earlier_outputs AS (
  DELETE FROM {schema}.output leftover
  WHERE leftover.job_id = ANY (ARRAY(
    SELECT asked.id FROM asked WHERE asked.answer = {erase.gone}))),

-- The jobs that are deleted now, or were before.
erased AS (
  SELECT gone.id FROM gone
  UNION ALL
  SELECT asked.id FROM asked WHERE asked.answer = {erase.gone}),

markers AS (
  DELETE FROM {schema}.requeue_marker marker
  WHERE marker.job_id = ANY (ARRAY(TABLE erased))),

keys AS (
  DELETE FROM {schema}.once own
  WHERE own.job_id = ANY (ARRAY(TABLE erased))
  RETURNING own.job_id)

SELECT asked.id AS job,
  coalesce(asked.answer, CASE
    WHEN asked.id IN (SELECT gone.id FROM gone) THEN {erase.gone}
    ELSE {erase.locked}
  END)::smallint AS answer,
  asked.kind,
  asked.parent,
  asked.has_expired,
  (SELECT count(*) FROM keys WHERE keys.job_id = asked.id) AS once_keys
FROM asked
ORDER BY asked.id DESC

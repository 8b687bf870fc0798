-- erase_jobs: delete finished jobs with all that they have left, and what is left of jobs that were deleted before.
--   $1 ids bigint[]
-- Rows: one per id: job, answer, kind (of a job that was deleted now), once_keys bigint, parent bigint. The answers are:
--   0 gone   1 running   2 locked, or pending again   3 its parent is unfinished   4 it has children
-- Locks: the jobs FOR UPDATE SKIP LOCKED, in the order of their ids. It waits only for their once keys.
-- Index: finished_pkey, live_pkey, live_children, finished_children, payload_pkey, journal_pkey, output_pkey, once_job, requeue_marker_job.
WITH asked AS MATERIALIZED (
  SELECT i.id, f.kind, f.parent,
    CASE WHEN l.state = {state.claimed} THEN {erase.running}
         WHEN l.state IS NOT NULL THEN {erase.locked}
         WHEN f.kind IS NULL THEN {erase.gone}
         WHEN EXISTS (SELECT FROM {schema}.live p WHERE p.id = f.parent {hint.keep_subquery}) THEN {erase.needed_by_parent}
         WHEN coalesce(
           (SELECT c.id FROM {schema}.live c, {hint.in_index_order}
            WHERE c.parent BETWEEN i.id AND i.id ORDER BY c.parent, c.id LIMIT 1),
           (SELECT c.id FROM {schema}.finished c, {hint.in_index_order}
            WHERE c.parent BETWEEN i.id AND i.id ORDER BY c.parent, c.id LIMIT 1)) IS NOT NULL THEN {erase.has_children} END AS answer
  FROM (SELECT DISTINCT unnest($1::bigint[])) i (id)
  LEFT JOIN LATERAL (SELECT l.state FROM {schema}.live l WHERE l.id = i.id {hint.keep_subquery}) l ON true
  LEFT JOIN LATERAL (SELECT f.kind, f.parent FROM {schema}.finished f WHERE f.id = i.id {hint.keep_subquery}) f ON true
  ORDER BY i.id),
old AS MATERIALIZED (
  SELECT f.id FROM asked a
  CROSS JOIN LATERAL (SELECT f.id FROM {schema}.finished f WHERE f.id = a.id AND a.answer IS NULL FOR UPDATE SKIP LOCKED) f),
{deleted},
-- A parent's journal has a copy of how its children have ended. Once it has completed, no run reads that again.
copies AS (
  DELETE FROM {schema}.journal e
  WHERE e.job_id = ANY (ARRAY(
      SELECT DISTINCT a.parent FROM asked a
      WHERE a.id IN (SELECT g.id FROM gone g) AND (SELECT p.status FROM {schema}.finished p WHERE p.id = a.parent) = {status.completed}))
    AND coalesce(e.copies_children, {schema}.reads_as_ends(e.event, e.part_of, e.attachment))),
earlier_outputs AS (
  DELETE FROM {schema}.output o WHERE o.job_id = ANY (ARRAY(SELECT a.id FROM asked a WHERE a.answer = {erase.gone}))),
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
  RETURNING own.job_id, {schema}.is_once_key(own.key))
SELECT a.id AS job, coalesce(a.answer, CASE WHEN a.id IN (SELECT g.id FROM gone g) THEN {erase.gone} ELSE {erase.locked} END)::smallint AS answer,
  a.kind, a.parent, (SELECT count(*) FROM keys k WHERE k.job_id = a.id AND k.is_once_key) AS once_keys
FROM asked a
ORDER BY a.id DESC

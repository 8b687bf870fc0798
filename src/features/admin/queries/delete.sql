-- delete: delete finished jobs, with their payloads and journals.
--   $1 ids bigint[]  $2 statuses smallint[] (which this call may touch: 3 completed, 4 dead, 5 cancelled)
-- Once keys stay, so a repeated call still stores no second job.
-- Rows: one per id: job, answer, held_up. The last one is the kind of a dead job that may have stopped its lane.
--   0 deleted   1 not finished   2 not there   3 busy: another transaction holds the row, or has just changed it; try again later
--   4 not touched, because of its status
-- Locks: FOR UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: finished_pkey, live_pkey, payload_pkey, journal_pkey.
-- A person may have written an id into both tables. Such a job may still run, so it counts as not finished.
WITH asked AS MATERIALIZED (SELECT DISTINCT i.id FROM unnest($1::bigint[]) i (id) ORDER BY i.id),
chosen AS MATERIALIZED (
  SELECT f.id, f.status
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT f.* FROM {schema}.finished f
    WHERE f.id = a.id AND f.status + 0 = ANY ($2::smallint[])
      AND NOT EXISTS (SELECT 1 FROM {schema}.live l WHERE l.id = f.id OFFSET 0)
    FOR UPDATE SKIP LOCKED) f),
{concluded},
{deleted}
SELECT a.id AS job,
  CASE WHEN g.id IS NOT NULL THEN {delete.deleted}
       WHEN EXISTS (SELECT 1 FROM {schema}.live l WHERE l.id = a.id OFFSET 0) THEN {delete.not_finished}
       WHEN f.id IS NULL THEN {delete.not_found}
       WHEN f.status = ANY ($2::smallint[]) THEN {schema}.want_job(a.id, {delete.busy})
       ELSE {delete.other_status} END::smallint AS answer,
  CASE WHEN g.status = {status.dead} AND f.lane > '' THEN f.kind END AS held_up
FROM asked a
LEFT JOIN gone g ON g.id = a.id
LEFT JOIN LATERAL (SELECT f.* FROM {schema}.finished f WHERE f.id = a.id OFFSET 0) f ON true

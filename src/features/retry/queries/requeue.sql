-- requeue: make finished jobs pending again. In one transaction with lock_keys, which comes first.
--   $1 ids bigint[]  $2 statuses smallint[] (which this call may touch: 3 completed, 4 dead, 5 cancelled)
--   $3 by text (the user who does it, for the journal; or NULL).
--   $4 runs int[] (for each id: the job stays unless it has had so many; NULL or none: any)
--   For one job that is requeued from a step:
--   $5 entries bigint[] (of its journal, to forget)  $6 marks json[] (for each, the object {"forgotten": …} that a replay reads)
--   $7 is_bulk bool (the statement is a part of a call for all jobs that match)
--   $8 is_dry_run bool (only answer, and change no job; in a bulk call it still remembers the dedup keys)
--   $9 keeps_delays bool (a job that was cancelled during its delay, or during a pause that its handler had returned, keeps its due time)
--   $10 uncancelled bigint[] (a dead job that was cancelled comes back only if it is among these. In a retry, which keeps delays,
--     that goes for any cancelled job: a colleague may have retried it meanwhile, and its customer cancelled it)
-- A bulk call passes over a failed unique job that has lost its key, and over its descendants, because another job has taken over its work.
-- In a kind that replaces, and among equal jobs, only the newest task of a dedup key comes back.
-- `requeue_marker` knows of newer ones that this statement does not meet. A retry by ID asks it
-- only for a job that a later one replaces (enqueue/replacing.sql).
-- It knows nothing of the tasks after a completed job, so no such job comes back in these kinds.
-- No job that waits in the lane of a dead one keeps that from coming back. enqueue/key_rules.sql
-- has these rules.
-- A job keeps its id, age, runs, priority and deadline. Its failures are forgiven. It keeps its
-- carry only if it did not complete.
-- Rows: one per id: job, kind, due_in float8 (NULL: no delay is kept), answer
--   0 requeued   1 not finished   2 not there
--   3 conflict: the job `other` is pending with the same kind and dedup key, holds its unique key, is its successor, or is newer and
--     comes back with this call. It is 0 if the job that took the key is forgotten
--   4 busy: another transaction holds the row or its key, or has just changed it; try again later
--   5 not touched, because of its status, its runs or its cancel
--   6 expired: it would be due after its deadline
-- Locks: FOR UPDATE SKIP LOCKED in the order of the ids; never waits.  Index: finished_pkey, live_pkey, live_dedup, once_pkey, requeue_marker_pkey,
--   journal_pkey, journal_run.
-- Writes live, once, requeue_marker, and journal: the entry of the last run, and event 11.
WITH asked AS MATERIALIZED (SELECT DISTINCT i.id, i.runs FROM unnest($1::bigint[], $4::int[]) i (id, runs) ORDER BY i.id),
held AS MATERIALIZED (
  SELECT f.id, f.kind, f.lane, f.unique_key, f.parent, f.status, f.run_count, f.visible_at,
    {schema}.deadline_of_ended(
      f.kind, f.start_by, f.created_at, f.visible_at, f.run_count, f.claimed_at) AS deadline,
    -- In a kind that combines, each job has work of its own, so its key keeps none from a retry.
    CASE
      WHEN f.dedup_key IS NULL THEN NULL
      WHEN starts_with(f.dedup_key, 'equal:') OR {schema}.kind_replaces(f.kind) THEN f.dedup_key
    END AS dedup_key,
    -- After a clock was ahead, only `finished_at` is corrected.
    least(f.finished_at, CASE WHEN f.dedup_key IS NULL THEN f.created_at
      ELSE {schema}.task_time(f.id, f.created_at) END) AS task_at,
    CASE WHEN f.status = {status.dead} AND f.cancel_requested_at IS NULL THEN f.finished_at
         ELSE '-infinity' END AS died_at
  FROM asked a
  CROSS JOIN LATERAL (
    SELECT f.* FROM {schema}.finished f
    WHERE f.id = a.id AND f.status + 0 = ANY ($2::smallint[]) AND f.run_count = coalesce(a.runs, f.run_count)
      AND (f.cancel_requested_at IS NULL AND NOT ($9::bool AND f.status = {status.cancelled})
           OR a.id = ANY ($10::bigint[]))
      AND a.id = ANY (nullif(current_setting('venturi.locked', true), '')::bigint[])
      AND NOT EXISTS (SELECT 1 FROM {schema}.live l WHERE l.id = f.id OFFSET 0)
    FOR UPDATE SKIP LOCKED) f),
delayed AS MATERIALIZED (
  SELECT g.id, g.visible_at AS due_at FROM held g
  WHERE $9::bool AND g.status = {status.cancelled} AND g.visible_at > clock_timestamp() AND isfinite(g.visible_at) AND coalesce((
    SELECT e.event = {event.paused} AND coalesce(e.waits, '[]') = '[]' FROM {schema}.journal e, generate_series(1, (SELECT 1)) in_order
    WHERE e.job_id = g.id AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT 1), true)),
-- The other jobs that have its keys.
keys AS MATERIALIZED (
  SELECT h.*, d.due_at,
    (h.deadline < coalesce(d.due_at, clock_timestamp())) IS TRUE AS has_expired,
    {schema}.other_holder(h.id, h.kind, h.unique_key) AS holder,
    CASE WHEN $7::bool AND num_nonnulls(h.unique_key, h.parent) > 0
         THEN {schema}.superseded_by(h.id) END AS superseded_by,
    {schema}.pending_rival(h.kind, h.dedup_key) AS pending,
    CASE WHEN h.dedup_key IS NOT NULL
      AND ($7::bool OR {schema}.is_replaceable(
        h.id, h.kind, h.dedup_key,
        -- Its lane has kept the order only if it has stopped for this job.
        lane => CASE WHEN {schema}.stops_lane(h.kind, h.lane, h.died_at) THEN h.lane END,
        run_count => h.run_count))
    THEN (
      SELECT newer.job_id
      FROM (
        SELECT marker.job_id, marker.task_at
        FROM {schema}.requeue_marker marker
        WHERE marker.kind = ANY ({schema}.with_declared_names(ARRAY[h.kind]))
          AND marker.dedup_key = h.dedup_key
        OFFSET 0) newer
      WHERE newer.job_id <> h.id AND (newer.task_at, newer.job_id) > (h.task_at, h.id)
      ORDER BY newer.task_at DESC
      LIMIT 1) END AS newer
  FROM held h
  LEFT JOIN delayed d ON d.id = h.id),
rivals AS MATERIALIZED (
  SELECT k.*, coalesce(
    -- It would hand over again, and two chains would run.
    CASE k.status WHEN {status.completed} THEN {schema}.successor_of(k.id) END,
    {schema}.unless_held_up(k.holder, k.kind, coalesce(k.lane, ''), k.died_at),
    {schema}.unless_held_up(k.superseded_by, k.kind, coalesce(k.lane, ''), k.died_at),
    {schema}.unless_held_up(k.pending, k.kind, coalesce(k.lane, ''), k.died_at),
    {schema}.unless_held_up(k.newer, k.kind, coalesce(k.lane, ''), k.died_at),
    CASE WHEN k.status = {status.completed} AND NOT starts_with(k.dedup_key, 'equal:') THEN 0 END)
    AS rival
  FROM keys k),
fit AS MATERIALIZED (
  SELECT r.*, coalesce(
    r.rival,
    CASE WHEN r.dedup_key IS NOT NULL THEN nullif(first_value(r.id) OVER same_dedup_key, r.id) END,
    CASE WHEN r.unique_key IS NOT NULL THEN first_value(r.id) OVER same_unique_key END,
    r.id) AS heir
  FROM rivals r
  WINDOW same_dedup_key AS (PARTITION BY r.kind, r.dedup_key, r.rival ORDER BY r.task_at DESC, r.id DESC),
    same_unique_key AS (PARTITION BY r.kind, r.unique_key, r.rival ORDER BY r.task_at DESC, r.id DESC)),
gone AS (
  DELETE FROM {schema}.finished f
  WHERE f.id = ANY (ARRAY(
    SELECT h.id FROM fit h WHERE h.heir = h.id AND NOT h.has_expired AND NOT $8::bool))
  RETURNING f.*),
back AS (
  INSERT INTO {schema}.live (
    id, created_at, visible_at, state, run_count, priority, carry, {kept_columns}, start_by)
  SELECT id, created_at, coalesce(due_at, clock_timestamp()), CASE WHEN due_at IS NULL THEN {ready} ELSE {state.scheduled} END,
    run_count, priority, CASE WHEN status > {status.completed} THEN carry END, {kept_columns},
    CASE WHEN due_at IS NULL THEN {schema}.deadline_from_now(kind, deadline, visible_at, run_count)
         ELSE deadline END
  FROM gone JOIN (SELECT h.id, h.due_at, h.deadline FROM fit h) timed USING (id)),
keyed AS (
  INSERT INTO {schema}.once (kind, key, job_id, lane, expires_at)
  SELECT DISTINCT ON (kind.name, g.unique_key) kind.name, g.unique_key, g.id, g.lane, clock_timestamp()
  FROM gone g, unnest({schema}.with_declared_names(ARRAY[g.kind])) kind (name)
  WHERE g.unique_key IS NOT NULL AND (kind.name = g.kind OR NOT $7::bool)
    -- It has only come back to restart its lane, so the later job keeps the key.
    AND g.id NOT IN (SELECT k.id FROM keys k WHERE k.holder IS NOT NULL)
  ON CONFLICT (kind, key) DO UPDATE SET job_id = excluded.job_id, lane = excluded.lane),
remembered AS (
  INSERT INTO {schema}.requeue_marker AS marker (kind, dedup_key, job_id, lane, task_at)
  SELECT job.kind, job.dedup_key, job.id, job.lane, job.task_at
  FROM fit job
  WHERE $7::bool AND job.heir = job.id AND job.dedup_key IS NOT NULL
  -- As mark_newest_tasks does, which could not see the rows that this statement moves.
  ORDER BY job.kind, job.dedup_key
  ON CONFLICT (kind, dedup_key) DO UPDATE
  SET job_id = excluded.job_id, lane = excluded.lane, task_at = excluded.task_at
  WHERE (excluded.task_at, excluded.job_id) > (marker.task_at, marker.job_id)),
-- A completed job begins again, and any other one goes on at the step that failed.
forgotten AS (
  DELETE FROM {schema}.journal e WHERE e.job_id = ANY (ARRAY(SELECT g.id FROM gone g WHERE g.status = {status.completed})) AND e.event > {event.before_steps}),
-- Producers may not update the journal. So an entry is deleted, and stored again in its place.
cut AS (
  DELETE FROM {schema}.journal e
  WHERE e.job_id = ANY (ARRAY(SELECT g.id FROM gone g WHERE cardinality($5::bigint[]) > 0)) AND e.id = ANY ($5::bigint[])
  RETURNING e.*),
-- A pause only loses its waits. Any other entry becomes a part that no handler asks for, with its value under the key "was".
set_aside AS (
  INSERT INTO {schema}.journal (id, job_id, run_no, event, at, claimed_by, claimed_at, note, attachment, waits, part_of, copies_children)
  OVERRIDING SYSTEM VALUE
  SELECT c.id, c.job_id, c.run_no, c.event, c.at, c.claimed_by, c.claimed_at, c.note, c.attachment, '[]'::jsonb, NULL, NULL
  FROM cut c WHERE c.event = {event.paused}
  UNION ALL
  SELECT c.id, c.job_id, c.run_no, {event.step}, c.at, NULL, c.claimed_at, format('%s (forgotten, entry %s)', c.note, c.id),
    -- `timeline.sql` unwraps it.
    json_build_object(
      'forgotten', ($6::json[])[array_position($5::bigint[], c.id)] -> 'forgotten',
      'was_event', c.event, 'was', c.attachment),
    NULL, c.note, c.copies_children
  FROM cut c WHERE c.event <> {event.paused}),
noted AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, at, claimed_by, claimed_at, note, attachment,
    failed_step)
  SELECT g.id, g.run_count, e.event, e.at, e.claimed_by, e.claimed_at, e.note, e.attachment,
    e.failed_step
  FROM gone g
  CROSS JOIN LATERAL (VALUES
    (1, g.outcome, g.finished_at, g.claimed_by, g.claimed_at, g.note, g.attachment, g.failed_step),
    (2, {event.requeued}, clock_timestamp(), NULL, NULL, 'by ' || $3::text, NULL, NULL))
    e (nth, event, at, claimed_by, claimed_at, note, attachment, failed_step)
  ORDER BY g.id, e.nth
  -- Rows that were written by hand may have an entry for the run already. It stays.
  ON CONFLICT DO NOTHING)
SELECT a.id AS job, f.kind, extract(epoch FROM h.due_at - clock_timestamp())::float8 AS due_in,
  CASE WHEN h.has_expired THEN {requeue.expired}
       WHEN h.heir = h.id THEN {requeue.requeued}
       WHEN h.heir IS NOT NULL THEN {requeue.conflict}
       WHEN (f.cancel_requested_at IS NOT NULL OR $9::bool AND f.status = {status.cancelled})
         AND a.id <> ALL ($10::bigint[]) THEN {requeue.other_status}
       WHEN f.id IS NOT NULL AND f.status = ANY ($2::smallint[]) AND f.run_count = coalesce(a.runs, f.run_count) THEN
         {schema}.want_job(a.id, {requeue.busy})
       WHEN f.id IS NOT NULL THEN {requeue.other_status}
       WHEN EXISTS (SELECT 1 FROM {schema}.live l WHERE l.id = a.id OFFSET 0) THEN {requeue.not_finished}
       ELSE {requeue.not_found} END::smallint AS answer,
  h.heir AS other
FROM asked a
LEFT JOIN fit h ON h.id = a.id
LEFT JOIN LATERAL (SELECT f.* FROM {schema}.finished f WHERE f.id = a.id OFFSET 0) f ON true

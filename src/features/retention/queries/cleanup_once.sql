-- cleanup_once: delete the rows that no job needs any more, the oldest first. Those are expired
--   once keys, IDs of signals, markers of requeues and tokens of forms; what no lane or key needs;
--   links and output whose jobs are gone; and the throughput of more than a day ago.
--   It also forgets the cooldowns of kinds that are over, so that their claims are cheap again, and
--   checks the lanes of kinds without workers.
--
--   $1 from float8   as cleanup, for the once keys
--   $2 most int      rows of each table
-- Rows: one: deleted bigint (the most in any table), reached float8, as cleanup;
--   has_reports bool (take_unread_reports may find some); position timestamptz, which is not read.
-- Locks: FOR UPDATE SKIP LOCKED, and those of check_unserved_lanes; never waits.
-- Index: kept_signal_id_age, requeue_marker_age, form_token_age, once_age, chain_link_check,
--   lane_age, rate_state_age, output_check, turn_idle and throughput_pkey, then TIDs; live_pkey,
--   finished_pkey; kind_state_pkey and wanted_job_pkey, all of them.
WITH
-- Beside an old snapshot, it reads only the rows that have become due since the last round.
start AS MATERIALIZED (
  SELECT {schema}.cleanup_start(ARRAY['notes']) AS at),

-- Signals find a job by its key. So the key stays while its job has not ended, or may be retried.
-- It is checked again after a day, or less often for a job that has failed long ago, because those
-- may be kept forever.
expired AS MATERIALIZED (
  SELECT e.ctid AS tid, e.expires_at, coalesce(
    (SELECT interval '1 day' FROM {schema}.live l WHERE l.id = e.job_id),
    (SELECT greatest(interval '1 day', (now() - least(greatest(f.finished_at, now() - interval '1 year'), now())) / 10)
     FROM {schema}.finished f WHERE f.id = e.job_id AND f.status + 0 > {status.completed}),
    -- A cancel by key has to find the jobs that had it before.
    (SELECT interval '1 day' FROM unnest(e.former_jobs) former (id) WHERE {schema}.chain_goes_on(former.id) LIMIT 1)) AS stays_for
  FROM {schema}.once e
  WHERE e.expires_at >= greatest(to_timestamp($1::float8), (TABLE start)) AND e.expires_at < now()
  ORDER BY e.expires_at
  LIMIT $2::int
  FOR UPDATE OF e SKIP LOCKED),
kept AS (
  UPDATE {schema}.once o SET is_over = true, expires_at = now() + (SELECT e.stays_for FROM expired e WHERE e.tid = o.ctid)
  WHERE o.ctid = ANY (ARRAY(SELECT e.tid FROM expired e WHERE e.stays_for IS NOT NULL))),
gone AS (
  DELETE FROM {schema}.once o WHERE o.ctid = ANY (ARRAY(SELECT e.tid FROM expired e WHERE e.stays_for IS NULL))),
idle AS (
  DELETE FROM {schema}.lane l
  WHERE l.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.lane e
    WHERE coalesce(e.next_start, e.released_at, '-infinity') < now() - interval '1 minute'
      AND coalesce(e.next_start, e.released_at, '-infinity') >= (TABLE start) - interval '1 minute'
      AND (e.released_at IS NULL OR ({schema}.deaths_in_lane(e.kind, e.lane)).last IS NULL)
    ORDER BY coalesce(e.next_start, e.released_at, '-infinity')
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
rested AS (
  DELETE FROM {schema}.rate_state s
  WHERE s.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.rate_state e
    WHERE e.expires_at < now() - interval '1 minute'
      AND e.expires_at >= (TABLE start) - interval '1 minute'
    ORDER BY e.expires_at
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
empty AS (
  DELETE FROM {schema}.turn t
  WHERE t.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.turn e, {hint.in_index_order}
    WHERE e.since IS NULL AND e.checked_at < now() - interval '1 minute'
      -- Beside an old snapshot, a lane without its turn would step over all its earlier ones.
      AND (TABLE start) = '-infinity'
    ORDER BY e.checked_at LIMIT $2::int FOR UPDATE OF e SKIP LOCKED))
  RETURNING 1),
cooled AS (
  UPDATE {schema}.kind_state s SET cools_until = NULL
  WHERE s.kind = ANY (ARRAY(SELECT e.kind FROM {schema}.kind_state e WHERE e.cools_until < now() ORDER BY e.kind FOR UPDATE SKIP LOCKED))),
served AS (
  DELETE FROM {schema}.wanted_job note
  WHERE note.ctid = ANY (ARRAY(
    SELECT wanted.ctid FROM {schema}.wanted_job wanted
    -- No time leads past the deleted notes, and those of started jobs count for nothing.
    WHERE (TABLE start) = '-infinity'
      AND wanted.run_no IS DISTINCT FROM (
        SELECT job.run_count FROM {schema}.live job WHERE job.id = wanted.job_id)
    ORDER BY wanted.job_id
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
signal_ids AS (
  DELETE FROM {schema}.kept_signal_id kept
  WHERE kept.ctid = ANY (ARRAY(
    SELECT due.ctid FROM {schema}.kept_signal_id due
    WHERE due.expires_at >= (TABLE start) AND due.expires_at < now()
    ORDER BY due.expires_at
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
markers AS (
  DELETE FROM {schema}.requeue_marker marker
  WHERE marker.ctid = ANY (ARRAY(
    SELECT due.ctid FROM {schema}.requeue_marker due
    WHERE due.task_at < now() - interval '2 years'
      AND due.task_at >= (TABLE start) - interval '2 years'
    ORDER BY due.task_at
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
tokens AS (
  DELETE FROM {schema}.form_token used
  WHERE used.ctid = ANY (ARRAY(
    SELECT due.ctid FROM {schema}.form_token due
    WHERE due.expires_at >= (TABLE start) AND due.expires_at < now()
    ORDER BY due.expires_at
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
{orphaned_output},
old AS (
  DELETE FROM {schema}.throughput t
  WHERE t.ctid = ANY (ARRAY(
    SELECT e.ctid FROM {schema}.throughput e
    WHERE e.minute < now() - interval '24 hours'
      AND e.minute >= (TABLE start) - interval '24 hours'
    ORDER BY e.minute, e.kind
    LIMIT $2::int
    FOR UPDATE SKIP LOCKED))
  RETURNING 1),
counted AS MATERIALIZED (
  SELECT greatest(
    (SELECT count(*) FROM expired), (SELECT count(*) FROM idle), (SELECT count(*) FROM rested),
    (SELECT count(*) FROM empty), (SELECT count(*) FROM old), (SELECT count(*) FROM checked),
    (SELECT count(*) FROM served), (SELECT count(*) FROM signal_ids),
    (SELECT count(*) FROM markers), (SELECT count(*) FROM tokens),
    {schema}.forget_links($2::int, (TABLE start)),
    {schema}.forget_key_notes($2::int, (TABLE start))) AS most)
SELECT greatest((SELECT $2::int WHERE {schema}.check_unserved_lanes()), counted.most) AS deleted,
  (SELECT extract(epoch FROM max(expired.expires_at))::float8 FROM expired) AS reached,
  (SELECT r.kind FROM {schema}.unread_report r ORDER BY r.kind LIMIT 1) IS NOT NULL AS has_reports,
  -- One position stands for all tables, so it moves when none has more to delete.
  {schema}.store_cleanup_position(
    ARRAY['notes'], CASE WHEN counted.most < $2::int THEN now() END) AS position
FROM counted

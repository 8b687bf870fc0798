-- Jobs that were stored without the lane of their task.
--
-- Only a worker can compute a lane from a payload. So if SQL enqueues a payment without `lane`, a
-- worker claims it as a job without a lane, and reads its task. Instead of calling the handler, it
-- then gives the job back with its lane. The job keeps its age, and so its position in that lane.
--
-- Until then, nobody knows the lane of such a job. Say the payments 1 and 2 of one account lack
-- their lane, and two workers have claimed one each. If payment 2 comes back first, it must not
-- start. So all ordered lanes of a kind wait for its older jobs whose tasks no worker has read.
--
-- If a worker can't decode the task, the lanes wait for a minute, in which the other workers try
-- it. Then they go on, because one broken payload must not stop all lanes of its kind for days.
--
-- A task may have no lane, and its job may run for an hour. Its worker then sets `has_no_lane`, so
-- that the lanes go on (src/features/lanes/duty/no_lanes.rs).
--
-- README.md explains the terms and the names that all files of this folder use.

-- Gives the once keys of a job the lane that the job gets, so that an erasure finds those that
-- outlast it. Returns that lane. It never waits, because the statement that stores results calls
-- it. A key that it has to skip is still erased together with its job.
CREATE OR REPLACE FUNCTION {schema}.give_keys_lane(job bigint, new_lane text) RETURNS text
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_give_keys_lane$
BEGIN
  UPDATE once own
  SET lane = new_lane
  WHERE own.ctid = ANY (ARRAY(
    SELECT unlocked.ctid FROM once unlocked
    WHERE unlocked.job_id = job
    FOR NO KEY UPDATE SKIP LOCKED));
  RETURN new_lane;
END
$venturi_give_keys_lane$;

-- The first jobs of a kind that may turn out to belong to an ordered lane. A job in such a lane has
-- to wait unless it was created before `created_at`, and became due before `due_at`.
--   known       from complete_mark
--   created_at  of the oldest job that is ready or has been claimed. 'infinity': there is none
--   due_at      of the first delayed job that is due, although no worker has made it ready yet
-- The result is the same for all lanes. So a claim calls it once for each kind.
CREATE OR REPLACE FUNCTION {schema}.first_missing_lanes(
  known {schema}.mark, names text[], OUT created_at timestamptz, OUT due_at timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_first_missing_lanes$
DECLARE
  -- The index has the delayed jobs in lanes, too, and very many may be due at once.
  most_due    CONSTANT int := 100;
  reader_wait CONSTANT interval := '1 min';
BEGIN
  SELECT coalesce(min(unread.created_at), 'infinity'), coalesce(min(unread.due_at), 'infinity')
  INTO created_at, due_at
  FROM unnest(names) name (kind)
  CROSS JOIN LATERAL (
    -- The ready jobs,
    SELECT ready.created_at, NULL::timestamptz AS due_at
    FROM (VALUES (0::smallint), (1::smallint), (2::smallint)) level (priority)
    CROSS JOIN LATERAL (
      SELECT other.created_at
      FROM time_ranges(known, 'ready', name.kind, level.priority) span
      CROSS JOIN LATERAL (
        {scan_span other}
        SELECT other.created_at
        FROM live other
        WHERE other.state = {state.ready}
          AND other.kind = name.kind AND other.priority = level.priority
          AND {in_span}
          AND other.has_no_lane IS NULL
        ORDER BY other.created_at, other.id
        LIMIT 1
        {end_scan}) other
      LIMIT 1) ready
    UNION ALL
    -- the claimed ones, those whose worker was lost meanwhile, and those that wait for a reader.
    -- Any other failed job was read. A suspect may end its worker before it is marked.
    SELECT other.created_at, NULL
    FROM (
      SELECT {state.claimed}::smallint, unnest(possible_times(known, 'running', '', 0))
      UNION ALL
      SELECT {state.scheduled}::smallint, unnest(possible_times(known, 'scheduled', name.kind, 0))
      {hint.keep_subquery}) span (state, times)
    CROSS JOIN LATERAL (
      SELECT other.created_at
      FROM live other
      WHERE other.kind = name.kind
        AND other.state > {state.ready} AND other.run_count > 0  -- the condition of `live_begun`
        AND other.state = span.state
        AND other.lane = ''
        AND begun_key(other.state, other.visible_at, other.claimed_at)
          BETWEEN lower(span.times) AND upper(span.times)
        AND other.has_no_lane IS NULL
        AND (other.state {hint.no_index} = {state.claimed}
          OR other.losses BETWEEN 1 AND {losses.of_suspect} - 1
          OR other.unreadable_since > now() - reader_wait)
      {hint.keep_subquery}) other
    UNION ALL
    -- and the delayed ones that are due.
    SELECT NULL, due.visible_at
    FROM (SELECT * FROM overdue_jobs(known, name.kind) LIMIT most_due) due
    WHERE due.lane IS NULL AND due.run_count = 0
    {hint.keep_subquery}) unread
  -- Only a worker whose code has the order sets `has_no_lane`.
  WHERE EXISTS (
    SELECT
    FROM unnest(names) own (kind)
    CROSS JOIN LATERAL (
      SELECT FROM limits rule
      WHERE rule.kind = own.kind AND rule.lane = '' AND rule.declared AND rule.ordered
      {hint.keep_subquery}) rule);
END
$venturi_first_missing_lanes$;

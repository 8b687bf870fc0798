-- How counts, lists and `demand` find the unfinished jobs, without reading the dead rows that an
-- old snapshot keeps. These functions only read, so they also work on a standby.
--
-- They are inlined into their callers, whose LIMIT then ends the scan. So they set no search_path,
-- and statements call those in results.sql instead.
--
-- `live_lanes` has no ranges, so the dead entries behind the oldest job of a lane are still read.

-- The mark to read with. While few rows are dead, it has no kinds and all keys. So the numbers then
-- rely on nothing that workers or triggers maintain, and show rows that were loaded without those.
CREATE OR REPLACE FUNCTION {schema}.mark_for_counts(OUT known {schema}.mark)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_mark_for_counts$
BEGIN
  IF has_few_dead_rows() THEN
    known.kinds := '{}';
    known.times := '{(,)}';
    known.xids  := '{(,)}';
    known.older := '{}';
  ELSE
    known := current_mark();
  END IF;
END
$venturi_mark_for_counts$;

-- The jobs that run.
CREATE OR REPLACE FUNCTION {schema}.scan_running(known {schema}.mark)
RETURNS TABLE (id bigint, kind text, lane text)
LANGUAGE sql STABLE
AS $venturi_scan_running$
  SELECT run.*
  FROM time_ranges(known, 'running') span
  CROSS JOIN LATERAL (
    SELECT run.id, run.kind, run.lane
    FROM live run
    WHERE run.state = {state.claimed}
      AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
      AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
    ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
    {hint.keep_subquery}) run
$venturi_scan_running$;

-- The first `most` ready jobs of a kind that have no lane. With ranges, so many of each priority,
-- because no scan of the primary key finds the oldest one then.
CREATE OR REPLACE FUNCTION {schema}.scan_ready(known {schema}.mark, of_kind text, most int)
RETURNS TABLE (id bigint, visible_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_scan_ready$
  (SELECT job.id, job.visible_at
   FROM live job
   WHERE of_kind <> ALL (known.kinds) AND job.state = {state.ready} AND job.kind = of_kind
   ORDER BY job.priority, job.created_at
   LIMIT most)
  UNION ALL
  SELECT job.*
  FROM unnest('{0,1,2}'::smallint[]) level (priority)
  CROSS JOIN LATERAL (
    SELECT job.*
    FROM time_ranges(known, 'ready', of_kind, level.priority) span
    CROSS JOIN LATERAL (
      {scan_span job}
      SELECT job.id, job.visible_at
      FROM live job
      WHERE job.state = {state.ready} AND job.kind = of_kind AND job.priority = level.priority
        AND {in_span}
      ORDER BY job.created_at, job.id
      {hint.keep_subquery}
      {end_scan}) job
    LIMIT most) job
  WHERE of_kind = ANY (known.kinds)
$venturi_scan_ready$;

-- The scheduled jobs of a kind that are due from `first_due` to `last_due`, the earliest first.
CREATE OR REPLACE FUNCTION {schema}.scan_scheduled(
  known {schema}.mark, of_kind text, first_due timestamptz, last_due timestamptz)
RETURNS TABLE (
  id bigint, lane text, visible_at timestamptz, claimed_at timestamptz,
  run_count int, failure_count int)
LANGUAGE sql STABLE
AS $venturi_scan_scheduled$
  SELECT job.*
  FROM time_ranges(known, 'scheduled', of_kind) span
  CROSS JOIN LATERAL (
    SELECT job.id, job.lane, job.visible_at, job.claimed_at, job.run_count, job.failure_count
    FROM live job
    -- One condition for each end, because the index may begin at the weaker one of two.
    WHERE job.state = {state.scheduled} AND job.kind = of_kind
      AND (job.visible_at, job.id) >= (
        greatest(span.first_at, first_due),
        CASE WHEN span.first_at >= first_due THEN span.first_id ELSE -9223372036854775808 END)
      AND (job.visible_at, job.id) <= (
        least(span.last_at, last_due),
        CASE WHEN span.last_at <= last_due THEN span.last_id ELSE 9223372036854775807 END)
    ORDER BY job.visible_at, job.id
    {hint.keep_subquery}) job
  WHERE span.first_at <= last_due AND span.last_at >= first_due
$venturi_scan_scheduled$;

-- The ready jobs of one lane and priority, the oldest first.
--   since  none of them is older
CREATE OR REPLACE FUNCTION {schema}.scan_lane(
  of_kind text, of_priority smallint, of_lane text, since timestamptz)
RETURNS TABLE (id bigint, created_at timestamptz, visible_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_scan_lane$
  SELECT job.id, job.created_at, job.visible_at
  FROM live job
  WHERE job.state = {state.ready_in_lane}
    AND job.kind = of_kind AND job.priority = of_priority AND job.lane = of_lane
    AND job.created_at >= since
  ORDER BY job.created_at, job.id
  {hint.keep_subquery}
$venturi_scan_lane$;

-- The lanes in which a kind of the mark has ready jobs, with the age of the oldest one for each
-- priority. If there are more than `most`, it returns at least so many.
--
-- `live_lanes` has no ranges, because it is ordered by lane. But each ready job is covered by a
-- turn or a change, and these have ranges. A sweep adds no lane, unless triggers were switched off.
-- It has the privileges of its owner, because readers have none on these two tables.
CREATE OR REPLACE FUNCTION {schema}.noted_lanes(known {schema}.mark, of_kind text, most int)
RETURNS TABLE (priority smallint, lane text, since timestamptz)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_noted_lanes$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH changed AS (
    SELECT level.priority, change.lane, min(change.since) AS since
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN xid_ranges(known, 'change', of_kind, level.priority) span
    CROSS JOIN LATERAL (
      SELECT change.lane, change.since
      FROM lane_change change
      WHERE change.kind = of_kind AND change.priority = level.priority
        AND change.xid BETWEEN span.first_xid AND span.last_xid
        AND change.since IS NOT NULL
      ORDER BY change.xid
      {hint.keep_subquery}) change
    GROUP BY level.priority, change.lane),
  waiting AS (
    SELECT level.priority, own.lane, own.since
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN time_ranges(known, 'turn', of_kind, level.priority) span
    CROSS JOIN LATERAL (
      SELECT own.lane, own.since
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = of_kind AND own.priority = level.priority
        AND own.due BETWEEN span.first_at AND span.last_at
      ORDER BY own.due
      {hint.keep_subquery}) own
    UNION ALL
    SELECT own.*
    FROM time_ranges(known, 'blocked', of_kind) span
    CROSS JOIN LATERAL (
      SELECT own.priority, own.lane, own.since
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = of_kind AND own.due IS NULL AND own.since IS NOT NULL
        AND own.checked_at BETWEEN span.first_at AND span.last_at
      ORDER BY own.checked_at
      {hint.keep_subquery}) own)
  SELECT found.priority, found.lane COLLATE "default", min(found.created_at)
  FROM (
    -- The jobs of a turn or a change may have gone since.
    (SELECT noted.priority, noted.lane, oldest.created_at
     FROM changed noted
     CROSS JOIN LATERAL (
       SELECT job.created_at
       FROM scan_lane(of_kind, noted.priority, noted.lane, noted.since) job
       LIMIT 1) oldest
     LIMIT most)
    UNION ALL
    (SELECT noted.priority, noted.lane, oldest.created_at
     FROM waiting noted
     CROSS JOIN LATERAL (
       SELECT job.created_at
       FROM scan_lane(of_kind, noted.priority, noted.lane, noted.since) job
       LIMIT 1) oldest
     LIMIT most)) found
  GROUP BY found.priority, found.lane;
END
$venturi_noted_lanes$;

-- The same for any kind. Without ranges, each row finds the next lane. So it reads one index entry
-- for each row, however long the lanes are.
CREATE OR REPLACE FUNCTION {schema}.scan_ready_lanes(known {schema}.mark, of_kind text, most int)
RETURNS TABLE (priority smallint, lane text, since timestamptz)
LANGUAGE sql STABLE
AS $venturi_scan_ready_lanes$
  WITH RECURSIVE walk (priority, lane, since) AS (
    SELECT level.priority, '' COLLATE "C", NULL::timestamptz
    FROM unnest('{0,1,2}'::smallint[]) level (priority)
    WHERE of_kind <> ALL (known.kinds)
    UNION ALL
    SELECT previous.priority, next.lane, next.created_at
    FROM walk previous
    CROSS JOIN LATERAL (
      SELECT job.lane, job.created_at
      FROM live job
      WHERE job.state = {state.ready_in_lane} AND job.kind = of_kind
        AND job.priority = previous.priority AND job.lane > previous.lane
      ORDER BY job.lane, job.created_at
      LIMIT 1) next)
  SELECT found.priority, found.lane, found.since FROM walk found WHERE found.lane > ''
  UNION ALL
  SELECT noted.* FROM noted_lanes(known, of_kind, most) noted WHERE of_kind = ANY (known.kinds)
  LIMIT most
$venturi_scan_ready_lanes$;

-- The first `most` ready jobs of a kind that are in lanes.
CREATE OR REPLACE FUNCTION {schema}.scan_ready_in_lanes(known {schema}.mark, of_kind text, most int)
RETURNS TABLE (id bigint, visible_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_scan_ready_in_lanes$
  (SELECT job.id, job.visible_at
   FROM live job
   WHERE of_kind <> ALL (known.kinds) AND job.state = {state.ready_in_lane} AND job.kind = of_kind
   ORDER BY job.priority, job.lane
   {hint.keep_subquery})
  UNION ALL
  SELECT job.id, job.visible_at
  FROM noted_lanes(known, of_kind, most) noted
  CROSS JOIN scan_lane(of_kind, noted.priority, noted.lane, noted.since) job
  WHERE of_kind = ANY (known.kinds)
  LIMIT most
$venturi_scan_ready_in_lanes$;

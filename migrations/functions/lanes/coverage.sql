-- Where the ready jobs in lanes are, as the changes and the turns tell it.
--
-- The index `live_lanes` is ordered by lane, so no mark can say where its living entries are. Late
-- in a long transaction, a lane with one ready job may begin with a million dead entries. But each
-- ready job is covered by a change or a turn whose `since` is not later than its age, and the mark
-- says where those are. So they name the lanes that have jobs, and the age from which to read each.
--
-- Only jobs that were written without triggers are not covered. A *walk* finds them: a sweep that
-- goes through `live_lanes` (changes.sql). While there is one, any lane may have jobs of any age.
--
-- README.md explains the terms and the names that all files of this folder use.

-- True if this change is a walk. Other sweeps have 'infinity' as their `since`.
CREATE OR REPLACE FUNCTION {schema}.is_walk(sweeps boolean, since timestamptz) RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $venturi_is_walk$
  SELECT sweeps AND since IS DISTINCT FROM 'infinity'
$venturi_is_walk$;

-- True if the mark keeps a scan of the changes of these kinds short.
CREATE OR REPLACE FUNCTION {schema}.bounds_changes(known {schema}.mark, kinds text[])
RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $venturi_bounds_changes$
  SELECT (kinds <@ known.kinds AND NOT lower_inf(known.xids)) IS TRUE
$venturi_bounds_changes$;

-- The changes of a queue, the oldest first.
CREATE OR REPLACE FUNCTION {schema}.changes_of_queue(
  known {schema}.mark, of_kind text, of_priority smallint)
RETURNS TABLE (tid tid, xid bigint, lane text, sweeps boolean, since timestamptz, at timestamptz)
LANGUAGE sql STABLE
AS $venturi_changes_of_queue$
  SELECT change.*
  FROM xid_ranges(known, 'change', of_kind, of_priority) span
  CROSS JOIN LATERAL (
    SELECT change.ctid, change.xid, change.lane, change.sweeps, change.since, change.at
    FROM lane_change change
    WHERE change.kind = of_kind
      AND change.priority = of_priority
      AND change.xid BETWEEN span.first_xid AND span.last_xid
    ORDER BY change.xid
    {hint.keep_subquery}) change
$venturi_changes_of_queue$;

-- No ready job of a lane is older than this, unless a turn covers it. 'infinity': there is none.
CREATE OR REPLACE FUNCTION {schema}.changed_since(known {schema}.mark, names text[], of_lane text)
RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_changed_since$
BEGIN
  IF NOT bounds_changes(known, names) THEN
    RETURN '-infinity';
  END IF;
  RETURN (
    SELECT coalesce(min(found.since), 'infinity')
    FROM (SELECT unnest(names)) own (kind),
      (SELECT unnest('{0,1,2}'::smallint[])) level (priority),
      xid_ranges(known, 'change', own.kind, level.priority) span,
      -- Two scans, so that the index decides both conditions, and no other row is fetched.
      LATERAL (
        SELECT change.since
        FROM lane_change change
        WHERE change.kind = own.kind AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
          AND change.lane = of_lane
        UNION ALL
        SELECT '-infinity'
        FROM lane_change change
        WHERE change.kind = own.kind AND change.priority = level.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
          AND change.sweeps AND is_walk(change.sweeps, change.since)
        {hint.keep_subquery}) found);
END
$venturi_changed_since$;

-- No ready job of a lane is older than this. If few rows are dead, it does not look, because a scan
-- of the whole lane is cheaper. It has the privileges of its owner, because readers call it, too.
CREATE OR REPLACE FUNCTION {schema}.ready_since(names text[], of_lane text) RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_ready_since$
BEGIN
  IF has_few_dead_rows() THEN
    RETURN '-infinity';
  END IF;
  RETURN least(
    changed_since(complete_mark(), names, of_lane),
    (SELECT min(latest.since)
     FROM unnest(names) own (kind),
       unnest('{0,1,2}'::smallint[]) level (priority),
       latest_turn(own.kind, of_lane, level.priority) latest));
END
$venturi_ready_since$;

-- The lanes of a queue that may have ready jobs, each with an age that none of those exceeds.
--   most      it reads so many changes and turns
--   is_whole  no lane is missing
CREATE OR REPLACE FUNCTION {schema}.waiting_lanes(
  known {schema}.mark, of_kind text, of_priority smallint, most int,
  OUT lanes {schema}.held_lane[], OUT is_whole boolean)
LANGUAGE plpgsql STABLE
AS $venturi_waiting_lanes$
BEGIN
  WITH covers AS MATERIALIZED (
    SELECT change.lane, change.since, change.sweeps
    FROM changes_of_queue(known, of_kind, of_priority) change
    WHERE change.since < 'infinity' OR is_walk(change.sweeps, change.since)
    UNION ALL
    -- The lanes in the round,
    SELECT own.*, false
    FROM time_ranges(known, 'turn', of_kind, of_priority) span
    CROSS JOIN LATERAL (
      SELECT own.lane, own.since
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = of_kind AND own.priority = of_priority
        AND own.due BETWEEN span.first_at AND span.last_at
      ORDER BY own.due
      {hint.keep_subquery}) own
    UNION ALL
    -- and those that wait for capacity.
    SELECT own.*, false
    FROM time_ranges(known, 'blocked', of_kind) span
    CROSS JOIN LATERAL (
      SELECT own.lane, own.since
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = of_kind AND own.priority {hint.no_index} = of_priority
        AND own.due IS NULL AND own.since IS NOT NULL
        AND own.checked_at BETWEEN span.first_at AND span.last_at
      ORDER BY own.checked_at
      LIMIT most) own
    LIMIT most)
  SELECT
    ARRAY(
      SELECT (of_kind, NULL, cover.lane, of_priority, min(cover.since), NULL)::held_lane
      FROM covers cover
      WHERE NOT cover.sweeps
      GROUP BY cover.lane
      ORDER BY cover.lane),
    (SELECT count(*) < most AND bool_or(cover.sweeps) IS NOT TRUE FROM covers cover)
  INTO lanes, is_whole;
END
$venturi_waiting_lanes$;

-- Ready jobs in the lanes of these kinds, for estimates. It has the privileges of its owner,
-- because readers call it, too.
--   most       so many jobs of each queue,
--   each_most  and of those so many of each lane, the oldest first
--   prefix     it leaves out the lanes whose names don't begin with this
-- NULL means that the caller should scan `live_lanes`: few rows are dead, or the lanes that this
-- has found are not all, and have too few jobs.
CREATE OR REPLACE FUNCTION {schema}.jobs_in_waiting_lanes(
  kinds text[], most int, each_most int, prefix text DEFAULT '', OUT ids bigint[])
LANGUAGE plpgsql STABLE STRICT SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_jobs_in_waiting_lanes$
DECLARE
  -- A lane may have many changes, and the job of a change may be gone.
  spare   CONSTANT bigint := 500;
  known   mark;
  waiting record;
  oldest  bigint[];
BEGIN
  IF has_few_dead_rows() THEN
    RETURN;
  END IF;

  known := current_mark();
  ids   := '{}';
  FOR waiting IN
    SELECT listed.*
    FROM unnest(kinds) own (kind),
      unnest('{0,1,2}'::smallint[]) level (priority),
      waiting_lanes(known, own.kind, level.priority, least(most + spare, 1000000)::int) listed
  LOOP
    oldest := ARRAY(
      SELECT job.id
      FROM unnest(waiting.lanes) own
      CROSS JOIN LATERAL (
        SELECT job.id
        FROM live job
        WHERE job.state = {state.ready_in_lane}
          AND job.kind = own.kind AND job.priority = own.priority AND job.lane = own.lane
          AND job.created_at >= own.since
        ORDER BY job.created_at, job.id
        LIMIT each_most) job
      WHERE own.lane ^@ prefix
      LIMIT most);
    IF NOT waiting.is_whole AND cardinality(oldest) < most THEN
      ids := NULL;
      RETURN;
    END IF;
    ids := ids || oldest;
  END LOOP;
END
$venturi_jobs_in_waiting_lanes$;

-- Step 2 of a claim: it takes the changes that writers have stored (../lanes/changes.sql).
--
-- To take a change, a claim locks the lane, deletes the change, and later visits the lane.
--
-- An import into 50,000 lanes stores 50,000 changes. A claim that took them all would overflow the
-- server's lock table, and start no job for a long time. So it takes those of 200 lanes, the oldest
-- of each queue first. It then also takes the newest 50, so that a job which comes after the import
-- need not wait for 250 claims.

-- Takes changes in these queues.
--   lanes      the lanes that it has locked, each with the oldest `since` and `at` of its changes
--   has_taken  it has deleted a change
--   has_left   it may have left some
CREATE OR REPLACE FUNCTION {schema}.collect_changes(
  queues {schema}.queue_head[], known {schema}.mark,
  OUT lanes {schema}.held_lane[], OUT has_taken boolean, OUT has_left boolean)
LANGUAGE plpgsql VOLATILE
AS $venturi_collect_changes$
DECLARE
  oldest record;
  newest record;
  sweeps held_lane[];
BEGIN
  has_taken := false;
  -- A sweep is one change for many lanes. The second pass takes what it has been expanded into.
  FOR pass IN 1 .. 2 LOOP
    oldest    := delete_changes(queues, known, most_lanes => 200, flooded_since => NULL);
    lanes     := lanes || oldest.lanes;
    sweeps    := oldest.sweeps;
    has_left  := oldest.is_flood OR oldest.has_missed;
    has_taken := has_taken OR coalesce(oldest.lanes, sweeps) IS NOT NULL;

    IF oldest.is_flood AND pass = 1 THEN
      -- A job is as old as its transaction, which begins before it stores its change.
      newest := delete_changes(
        queues, known, most_lanes => 50, flooded_since => oldest.first_at - interval '1 s');
      lanes     := lanes || newest.lanes;
      sweeps    := sweeps || newest.sweeps;
      has_taken := has_taken OR coalesce(newest.lanes, sweeps) IS NOT NULL;
    END IF;

    EXIT WHEN sweeps IS NULL;
    PERFORM sweep_lanes(unnest(sweeps), most => greatest(100 / cardinality(sweeps), 1));
    has_left := true;
  END LOOP;
END
$venturi_collect_changes$;

-- Locks up to `most_lanes` lanes that have changes, and deletes what it has read for them. The
-- queues take turns. It reads many more changes than lanes, because each transaction has its own.
--   flooded_since  NULL: read the oldest changes. Otherwise the newest. Their lanes may have jobs
--                  from this time on whose changes it does not read, and those have to start first
-- Returns
--   sweeps         the deleted sweeps, which the caller has to pass to sweep_lanes
--   first_at       the time of the first change that it has read
--   is_flood       there are more lanes or changes than it takes
--   has_missed     it has not got all the lanes that it has read
CREATE OR REPLACE FUNCTION {schema}.delete_changes(
  queues {schema}.queue_head[], known {schema}.mark, most_lanes int, flooded_since timestamptz,
  OUT lanes {schema}.held_lane[], OUT sweeps {schema}.held_lane[], OUT first_at timestamptz,
  OUT is_flood boolean, OUT has_missed boolean)
LANGUAGE plpgsql VOLATILE
AS $venturi_delete_changes$
DECLARE
  most_read CONSTANT int := most_lanes * CASE WHEN flooded_since IS NULL THEN 25 ELSE 1 END;
BEGIN
  WITH changed AS MATERIALIZED (
    SELECT head.kind, head.names, head.priority, own.*
    FROM unnest(queues) head
    CROSS JOIN LATERAL (
      SELECT change.lane, change.sweeps, min(change.since) AS since, min(change.at) AS at,
        array_agg(change.tid) AS tids, min(change.nth) AS nth
      FROM (
        SELECT change.*, row_number() OVER () AS nth
        FROM (
          SELECT *
          FROM xid_ranges(known, 'change', head.kind, head.priority) span
          ORDER BY CASE WHEN flooded_since IS NULL THEN span.first_xid ELSE -span.first_xid END
          {hint.keep_subquery}) span
        CROSS JOIN LATERAL (
          (SELECT change.ctid AS tid, change.lane, change.sweeps, change.since, change.at
           FROM lane_change change
           WHERE flooded_since IS NULL
             AND change.kind = head.kind AND change.priority = head.priority
             AND change.xid BETWEEN greatest(span.first_xid, head.first_change) AND span.last_xid
           ORDER BY change.xid
           LIMIT most_read)
          UNION ALL
          (SELECT change.ctid, change.lane, change.sweeps, change.since, change.at
           FROM lane_change change
           WHERE flooded_since IS NOT NULL
             AND change.kind = head.kind AND change.priority = head.priority
             AND change.xid BETWEEN greatest(span.first_xid, head.first_change) AND span.last_xid
           ORDER BY change.xid DESC
           LIMIT most_read)) change
        LIMIT most_read) change
      GROUP BY change.lane, change.sweeps, is_walk(change.sweeps, change.since)) own
    WHERE head.first_change IS NOT NULL),
  -- The lock is tried outside the subquery, so only in this order, and only up to the limit.
  locked AS MATERIALIZED (
    SELECT own.*
    FROM (
      SELECT *
      FROM changed
      ORDER BY changed.nth, CASE WHEN flooded_since IS NULL THEN changed.at END, changed.at DESC
      {hint.keep_subquery}) own
    WHERE lock_lane(own.kind, own.names, own.lane)
    LIMIT most_lanes),
  deleted AS (
    DELETE FROM lane_change change
    WHERE change.ctid = ANY (ARRAY(SELECT unnest(own.tids) FROM locked own)))
  SELECT got.lanes, got.sweeps, seen.first_at,
    seen.lanes > most_lanes OR seen.changes >= most_read, seen.lanes > got.total
  INTO lanes, sweeps, first_at, is_flood, has_missed
  FROM (
    SELECT count(*) AS total,
      array_agg((
        own.kind, own.names, own.lane, own.priority,
        -- It stays NULL if the changes only say that the lane may have more capacity.
        CASE WHEN own.since IS NOT NULL THEN least(own.since, flooded_since) END,
        own.at)::held_lane) FILTER (WHERE NOT own.sweeps) AS lanes,
      array_agg((own.kind, own.names, own.lane, own.priority, own.since, own.at)::held_lane)
        FILTER (WHERE own.sweeps) AS sweeps
    FROM locked own) got,
    (SELECT count(*) AS lanes, coalesce(sum(cardinality(own.tids)), 0) AS changes,
       min(own.at) AS first_at
     FROM changed own) seen;
END
$venturi_delete_changes$;

-- Replaces a sweep with a change for each of its lanes that has ready jobs.
--
-- After new rules, the changes and the turns name those lanes, unless they are many. Otherwise it
-- walks: it goes through the next `most` lanes whose names sort after `sweep.lane`, and stores a
-- new sweep for the rest. That is keyset pagination, with one index lookup for each lane.
CREATE OR REPLACE FUNCTION {schema}.sweep_lanes(sweep {schema}.held_lane, most int) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_sweep_lanes$
DECLARE
  waiting record;
BEGIN
  IF sweep.since = 'infinity' AND sweep.lane > '' THEN
    -- The lane is locked, so whoever takes its other changes will see the new rules.
    PERFORM note_change(sweep.kind, sweep.priority, sweep.lane, own.since, sweep.at)
    FROM latest_turn(sweep.kind, sweep.lane, sweep.priority) own
    WHERE own.since IS NOT NULL;
    RETURN;
  ELSIF sweep.since = 'infinity' AND NOT has_few_dead_rows() THEN
    -- The lanes with changes count, too. Another claim may be checking them under the old rules.
    SELECT * INTO waiting
    FROM waiting_lanes(complete_mark(), sweep.kind, sweep.priority, most => 2000);
    IF waiting.is_whole THEN
      PERFORM note_change(own.kind, own.priority, own.lane, own.since, sweep.at)
      FROM unnest(waiting.lanes) own;
      RETURN;
    END IF;
  END IF;

  FOR nth IN 1 .. most LOOP
    SELECT job.lane INTO sweep.lane
    FROM live job
    WHERE job.state = {state.ready_in_lane}
      AND job.kind = sweep.kind
      AND job.priority = sweep.priority
      AND job.lane > sweep.lane
    ORDER BY job.lane, job.created_at, job.id
    LIMIT 1;
    IF NOT FOUND THEN
      RETURN;
    END IF;
    PERFORM note_change(
      sweep.kind, sweep.priority, sweep.lane, since => '-infinity', at => sweep.at);
  END LOOP;

  PERFORM note_change(
    sweep.kind, sweep.priority, sweep.lane, since => NULL, at => sweep.at, sweeps => true);
END
$venturi_sweep_lanes$;

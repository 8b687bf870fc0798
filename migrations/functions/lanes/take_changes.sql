-- How a claim takes the changes that writers have stored (changes.sql).
--
-- A change is a note that a lane may have a new job or more capacity. To take it, a claim locks the
-- lane, deletes the change, and later checks the lane. Changes belong to a queue, the jobs of one
-- kind and priority, and are read in the order of their transaction IDs.
--
-- An import into 50,000 lanes stores 50,000 changes. A claim that took them all would overflow the
-- server's lock table, and start no job for a long time. So it reads the oldest 5,000 changes of a
-- queue, and takes those of up to 200 lanes. It also reads the newest 50, so that a job which comes
-- after the import need not wait for 250 claims. No lane starves, because the oldest changes are
-- always read.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Takes changes in all queues. Each queue gets a share, so the locks and the time stay limited.
--   known      the mark with which the queues were read
--   lanes      given: the lanes that the claim has locked. Returned: those of them, and of the
--              newly locked ones, that need a check
--   has_taken  it has deleted a change
--   wakes      '{*}' if the workers of all kinds should search
CREATE OR REPLACE FUNCTION {schema}.take_all_changes(
  known {schema}.mark, queues {schema}.claim_queue[], INOUT lanes {schema}.held_lane[],
  OUT has_taken boolean, OUT wakes text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_take_all_changes$
DECLARE
  queue   claim_queue;
  changes record;
  most    int;
BEGIN
  has_taken := false;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN queue.first_change IS NULL;

    -- A sweep is one change for many lanes. The second pass takes what it has been expanded into.
    FOR pass IN 1 .. 2 LOOP
      -- take_changes locks up to `2 * most` lanes. That is two thirds of what is left of 300 locks:
      -- 200, then 68, then 22. But each queue gets at least 4, so that none starves.
      most      := greatest(100 - cardinality(lanes) / 3, 2);
      changes   := take_changes(known, queue, most);
      lanes     := lanes || changes.lanes;
      has_taken := has_taken OR coalesce(changes.lanes, changes.sweeps) IS NOT NULL;
      EXIT WHEN changes.sweeps IS NULL;
      PERFORM sweep_lanes(
        unnest(changes.sweeps), most => greatest(most / cardinality(changes.sweeps), 1));
    END LOOP;

    -- The empty kind has the changes of shared lanes. Any kind may wait in one that is left.
    IF queue.kind = '' THEN
      wakes := ARRAY(SELECT '*' FROM changes_of_queue(known, '', queue.priority) LIMIT 1);
    END IF;
  END LOOP;

  IF lanes <> '{}' THEN
    lanes := changes_that_matter(lanes);
  END IF;
END
$venturi_take_all_changes$;

-- Reads the oldest `50 * most` changes of a queue, and after a burst of enqueues also the newest
-- `most / 2`. It locks up to `2 * most` of their lanes, and deletes what it has read for those.
-- It reads many more changes than lanes, because each transaction stores its own for a lane.
--   lanes   the locked lanes, each with the oldest `since` and `at` of its changes
--   sweeps  the deleted sweeps, which the caller has to pass to sweep_lanes
CREATE OR REPLACE FUNCTION {schema}.take_changes(
  known {schema}.mark, queue {schema}.claim_queue, most int,
  OUT lanes {schema}.held_lane[], OUT sweeps {schema}.held_lane[])
LANGUAGE plpgsql VOLATILE
AS $venturi_take_changes$
BEGIN
  WITH oldest AS MATERIALIZED (
    SELECT change.*
    FROM xid_ranges(known, 'change', queue.kind, queue.priority) span
    CROSS JOIN LATERAL (
      SELECT change.ctid AS tid, change.lane, change.xid AS sort_key, change.since, change.at
      FROM lane_change change
      WHERE change.kind = queue.kind
        AND change.priority = queue.priority
        AND change.xid BETWEEN greatest(span.first_xid, queue.first_change) AND span.last_xid
      ORDER BY change.xid
      LIMIT 50 * most) change
    LIMIT 50 * most),
  -- Their lanes are locked first. They are too few to use up the locks.
  newest AS (
    SELECT change.*
    FROM (
      SELECT *
      FROM xid_ranges(known, 'change', queue.kind, queue.priority) span
      ORDER BY span.first_xid DESC
      {hint.keep_subquery}) span
    CROSS JOIN LATERAL (
      SELECT change.ctid AS tid, change.lane, -1 AS sort_key, change.since, change.at
      FROM lane_change change
      WHERE change.kind = queue.kind
        AND change.priority = queue.priority
        AND change.xid BETWEEN greatest(span.first_xid, queue.first_change) AND span.last_xid
      ORDER BY change.xid DESC
      LIMIT most / 2) change
    -- Only if there are more changes than lanes that may be locked.
    WHERE EXISTS (TABLE oldest OFFSET 2 * most)
    LIMIT most / 2),
  -- The lock is tried outside the subquery, so only in this order, and only up to the limit.
  locked AS (
    SELECT candidate.tids
    FROM (
      SELECT change.lane, array_agg(change.tid) AS tids
      FROM (TABLE oldest UNION ALL TABLE newest) change
      GROUP BY change.lane
      ORDER BY min(change.sort_key), change.lane
      {hint.keep_subquery}) candidate
    WHERE lock_lane(queue.kind, queue.names, candidate.lane)
    LIMIT 2 * most),
  taken AS (
    DELETE FROM lane_change change
    WHERE change.ctid = ANY (ARRAY(SELECT unnest(own.tids) FROM locked own))
    RETURNING change.*),
  -- This has a row only if `oldest` has reached its limit. A lane may then have older jobs whose
  -- changes were not read, so its search begins where the reading has stopped. A job is as old as
  -- its transaction, which begins before it stores its change. Hence the margin of a second.
  unread AS (
    SELECT least(change.since, change.at - interval '1 s')
    FROM oldest change
    OFFSET 50 * most - 1)
  SELECT array_agg(merged.held) FILTER (WHERE NOT merged.sweeps),
    array_agg(merged.held) FILTER (WHERE merged.sweeps)
  INTO lanes, sweeps
  FROM (
    SELECT change.sweeps,
      (
        queue.kind, queue.names, change.lane, queue.priority,
        -- since: it stays NULL if the changes only say that the lane may have more capacity
        min(CASE WHEN change.sweeps THEN change.since ELSE least(change.since, (TABLE unread)) END)
          FILTER (WHERE change.since IS NOT NULL),
        min(change.at)
      )::held_lane AS held
    FROM taken change
    GROUP BY change.lane, change.sweeps, is_walk(change.sweeps, change.since)) merged;
END
$venturi_take_changes$;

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
    FROM turn_of(sweep.kind, sweep.lane, sweep.priority) own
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

-- Returns the locked lanes that need a check for their changes. A lane that is in the round-robin
-- will be checked when its turn comes. Neither more capacity nor a job behind those that its turn
-- lists can move it. So a stream of enqueues into a backlog costs no checks.
CREATE OR REPLACE FUNCTION {schema}.changes_that_matter(
  held {schema}.held_lane[]) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_changes_that_matter$
BEGIN
  RETURN ARRAY(
    SELECT change
    FROM unnest(held) change
    -- Under several names or in a shared lane, the turns of one kind don't tell.
    WHERE change.names IS NOT NULL
      OR change.lane ^@ '/'
      -- A job has come or gone. That matters, unless the lane is in the round, the job is younger
      -- than all that the turn lists, and the lane is not backing off.
      OR change.since IS NOT NULL AND (
        SELECT own.due IS NOT NULL
          AND greatest(own.since, own.next_by) < change.since
          AND own.misses = 0
        FROM turn_of(change.kind, change.lane, change.priority) own) IS NOT TRUE
      -- A change of priority 0 may also stand for more capacity. That matters if the lane has jobs
      -- and is out of the round. If any priority is in the round, the others don't wait for
      -- capacity. So the first turn with jobs decides, and the default priority is tried first.
      OR change.priority = 0 AND (
        SELECT own.due IS NULL
        FROM unnest('{1,0,2}'::smallint[]) level (priority),
          turn_of(change.kind, change.lane, level.priority) own
        WHERE own.since IS NOT NULL
        LIMIT 1));
END
$venturi_changes_that_matter$;

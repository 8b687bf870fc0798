-- The round-robin of lanes, which keeps a lane with many jobs from holding up the others.
--
-- Each queue (the jobs of one kind and priority) has its own round. A turn, a row of the table
-- `turn`, is the entry of a lane in that round. Claims take the turns in the order of `due`:
--
--   in the past    the lane may start a job. The earliest turn goes first
--   in the future  the lane waits for its rate, cools down, or backs off (misses.sql)
--   NULL           the lane is full or empty. No claim reads it until a change comes (changes.sql)
--
-- Lanes A, B and C are due at 10:00:01, 10:00:02 and 10:00:03. A claim for two jobs at 10:00:05
-- takes one of A and one of B, and makes both due at 10:00:05. So C is next, however many old jobs
-- A has. If that job has filled A, its turn gets NULL instead. So 10,000 full lanes cost a claim
-- nothing, where a walk from lane to lane would have to count each of them.
--
-- Only the holder of a lane's lock writes its turns (lane_locks.sql). A lane has one turn for each
-- kind and priority. Lookups still say `ORDER BY checked_at DESC LIMIT 1`, so that they find the
-- current row before the deleted versions that an old snapshot keeps.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The turn of a lane for one priority, if it has one.
CREATE OR REPLACE FUNCTION {schema}.turn_of(of_kind text, of_lane text, of_priority smallint)
RETURNS TABLE (tid tid, due timestamptz, since timestamptz, next_by timestamptz, misses smallint)
LANGUAGE sql STABLE
AS $venturi_turn_of$
  SELECT own.ctid, own.due, own.since, own.next_by, own.misses
  FROM turn own
  WHERE own.lane = of_lane AND own.kind = of_kind AND own.priority = of_priority
  ORDER BY own.checked_at DESC
  LIMIT 1
$venturi_turn_of$;

-- The kinds that have turns in a shared lane. It is a loose index scan, with one lookup for each
-- kind, where DISTINCT would read all entries of the lane.
CREATE OR REPLACE FUNCTION {schema}.kinds_in_lane(lane text) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_kinds_in_lane$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    WITH RECURSIVE sharers (kind) AS (
      (SELECT own.kind FROM turn own WHERE own.lane = lane ORDER BY own.kind DESC LIMIT 1)
      UNION ALL
      SELECT next.kind
      FROM sharers previous,
        LATERAL (
          SELECT own.kind
          FROM turn own
          WHERE own.lane = lane AND own.kind < previous.kind
          ORDER BY own.kind DESC
          LIMIT 1) next)
    SELECT sharer.kind FROM sharers sharer);
END
$venturi_kinds_in_lane$;

-- The turns of a lane for all priorities. If its name begins with a slash, all kinds share the
-- lane, and it returns the turns of all of them.
CREATE OR REPLACE FUNCTION {schema}.turns_in_lane(of_kind text, of_lane text)
RETURNS TABLE (
  tid tid, kind text, priority smallint, due timestamptz, since timestamptz,
  running_since timestamptz, rules_hash bigint)
LANGUAGE sql STABLE
AS $venturi_turns_in_lane$
  SELECT latest.*
  FROM (
    SELECT sharer.kind, unnest('{0,1,2}'::smallint[]) AS priority
    FROM (
      SELECT unnest(CASE WHEN of_lane ^@ '/' THEN kinds_in_lane(of_lane) ELSE ARRAY[of_kind] END)
    ) sharer (kind)) queue
  CROSS JOIN LATERAL (
    SELECT own.ctid, own.kind, own.priority, own.due, own.since, own.running_since, own.rules_hash
    FROM turn own
    WHERE own.lane = of_lane AND own.kind = queue.kind AND own.priority = queue.priority
    ORDER BY own.checked_at DESC
    LIMIT 1) latest
$venturi_turns_in_lane$;

-- The `rules_hash` of a turn: a hash of the names of its kind, and of whether its lanes are
-- ordered. NULL: one name, and no order. A turn's `running_since`, the lower bound for counts, is
-- only valid while this hash is the same, because under other rules it did not cover the same jobs.
CREATE OR REPLACE FUNCTION {schema}.hash_of_rules(names text[], ordered boolean) RETURNS bigint
LANGUAGE sql IMMUTABLE
AS $venturi_hash_of_rules$
  SELECT CASE
    WHEN ordered OR names[2] IS NOT NULL THEN hash_array_extended(names, (ordered IS TRUE)::int)
  END
$venturi_hash_of_rules$;

-- The turns of a queue that are due between two times, in the order of the round.
CREATE OR REPLACE FUNCTION {schema}.due_turns(
  of_kind text, of_priority smallint, first timestamptz, last timestamptz)
RETURNS TABLE (
  tid tid, mover xid, lane text, due timestamptz, since timestamptz, checked_at timestamptz,
  running_since timestamptz, misses smallint, first_id bigint)
LANGUAGE sql STABLE
AS $venturi_due_turns$
  SELECT own.*
  FROM (SELECT unnest(times_to_read('turn', first, of_kind, of_priority))) span (times)
  CROSS JOIN LATERAL (
    SELECT own.ctid, own.xmax, own.lane, own.due, own.since, own.checked_at, own.running_since,
      own.misses, own.job_ids[1]
    FROM turn own, {hint.in_index_order}
    WHERE own.kind = of_kind
      AND own.priority = of_priority
      AND own.due BETWEEN lower(span.times) AND least(upper(span.times), last)
    ORDER BY own.due
    LIMIT {hint.all_rows}) own
$venturi_due_turns$;

-- Locks the first `most` due lanes of a queue. It passes over those that other claims hold.
CREATE OR REPLACE FUNCTION {schema}.take_turns(
  queue {schema}.claim_queue, most int, at timestamptz) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_turns$
BEGIN
  RETURN ARRAY(
    SELECT (
      queue.kind, queue.names, front.lane, queue.priority,
      NULL, NULL  -- since, at: the lane is held for its turn, and not for a change
    )::held_lane
    -- The lock is tried outside the subquery, so only in this order, and only up to the limit.
    FROM (
      SELECT own.lane
      FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
      {hint.keep_subquery}) front
    WHERE lock_lane(queue.kind, queue.names, front.lane)
    LIMIT most);
END
$venturi_take_turns$;

-- A turn that was checked more than 5 s in the future was stored while the server's clock was
-- ahead, so its lane might wait for hours. If a queue begins with such a turn, this makes up to 100
-- of them due. Their visits then find out whether they still have to wait.
CREATE OR REPLACE FUNCTION {schema}.recall_future_turns(
  queues {schema}.claim_queue[], at timestamptz, OUT has_moved boolean)
LANGUAGE plpgsql VOLATILE
AS $venturi_recall_future_turns$
DECLARE
  future CONSTANT timestamptz := clock_timestamp() + interval '5 s';
  queue  claim_queue;
BEGIN
  has_moved := false;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN (queue.first_turn > future) IS NOT TRUE;
    -- Usually the first turn just waits for a slow rate, or for the end of a cooldown.
    CONTINUE WHEN future >= (
      SELECT own.checked_at
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = queue.kind AND own.priority = queue.priority AND own.due >= queue.first_turn
      ORDER BY own.due
      LIMIT 1);

    UPDATE turn stale
    SET due = at, checked_at = at
    WHERE stale.ctid = ANY (ARRAY(
      SELECT front.tid
      FROM (
        SELECT own.ctid AS tid, own.lane, own.checked_at
        FROM turn own, {hint.in_index_order}
        WHERE own.kind = queue.kind
          AND own.priority = queue.priority
          AND own.due >= queue.first_turn
        ORDER BY own.due
        LIMIT 100) front
      -- CASE fixes the order of evaluation, so a lane is only locked if it passes the test.
      WHERE CASE
        WHEN front.checked_at > future THEN lock_lane(queue.kind, queue.names, front.lane)
      END));
    has_moved := has_moved OR FOUND;
  END LOOP;
END
$venturi_recall_future_turns$;

-- For a claim with a priority floor, which is meant for less urgent jobs. Locks the lanes in which
-- a more urgent job is about to take the capacity, although a priority that this claim may take has
-- kept its position in the round (`kept_at`, see store_turns).
--
-- Say that a lane may start one job a second, and has jobs of high and of low priority. After each
-- wait for the rate, its low turn is at the end of the low round. If that round is long, a high job
-- would use the start each time before a claim gets there. So the lane is found by its high turn.
CREATE OR REPLACE FUNCTION {schema}.take_lanes_with_kept_places(
  claim {schema}.claim_request, queues {schema}.claim_queue[], at timestamptz)
RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_lanes_with_kept_places$
BEGIN
  RETURN ARRAY(
    SELECT (
      urgent.kind, urgent.names, urgent.lane, urgent.priority,
      NULL, NULL  -- since, at: the lane is held for its turn, and not for a change
    )::held_lane
    FROM (
      -- The lanes that a claim without the priority floor would serve next.
      SELECT queue.kind, queue.names, front.lane, queue.priority
      FROM unnest(queues) queue,
        LATERAL (
          SELECT own.lane
          FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
          LIMIT claim.want) front
      WHERE queue.priority < claim.floor AND queue.limited
      -- This bounds the lookups and the locks.
      LIMIT 50) urgent
    -- CASE fixes the order of evaluation, so a lane is only locked if it passes the test.
    WHERE CASE
      WHEN EXISTS (
        SELECT
        FROM unnest('{1,2}'::smallint[]) less_urgent (priority),
          LATERAL (
            SELECT own.kept_at
            FROM turn own
            WHERE own.lane = urgent.lane
              AND own.kind = urgent.kind
              AND own.priority = less_urgent.priority
            ORDER BY own.checked_at DESC
            LIMIT 1) latest
        WHERE less_urgent.priority >= claim.floor AND latest.kept_at IS NOT NULL)
      THEN lock_lane(urgent.kind, urgent.names, urgent.lane)
    END);
END
$venturi_take_lanes_with_kept_places$;

-- Replaces the turns of the locked lanes that a claim has checked. Those that were served go to the
-- end of the round.
--   visits               these turns, with the capacity that their lanes had (visits.sql)
--   ids, scopes, served  for each job that starts: its ID, the lock key of its lane, and the index
--                        of its visit. The last job comes first
--   missed               the indexes of the visits that had capacity, and offered no job
--   passed               the same if the claim could take no suspected poison job. These lanes keep
--                        their positions in `passed_at`, for a claim that can
-- Returns
--   moved                some turn has another due time now
--   wakes                the kinds of the turns that have joined the round or moved ahead
CREATE OR REPLACE FUNCTION {schema}.store_turns(
  visits {schema}.lane_visit[], ids bigint[], scopes bigint[], served int[], missed int[],
  passed int[], at timestamptz,
  OUT moved boolean, OUT wakes text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_store_turns$
BEGIN
  WITH next_turns AS MATERIALIZED (
    SELECT visit.tid, visit.was_due, visit.kind, visit.lane, visit.priority,
      oldest.id, oldest.created_at AS since,
      least(visit.running_since, at) AS running_since,
      visit.rules_hash,
      -- With the maximum of 9, the search size that visit_lanes derives from it fits an integer.
      CASE
        WHEN visit.ordinality = ANY (missed) THEN least(visit.misses + 1, 9)
        ELSE 0
      END AS misses,
      CASE WHEN visit.ordinality = ANY (passed) THEN visit.due END AS passed_at,
      -- A turn keeps its position if it could have started a job, but another turn of its lane has
      -- used the capacity. Otherwise a less urgent priority would leave the round each time its
      -- lane is full, and never reach the front. It keeps the position until it is served or empty.
      CASE
        WHEN visit.ordinality = ANY (served) OR oldest.id IS NULL THEN NULL
        WHEN visit.scope = ANY (scopes) AND least(visit.permits, visit.starts) > 0 THEN visit.due
        ELSE (SELECT own.kept_at FROM turn own WHERE own.ctid = visit.tid)
      END AS kept_at,
      -- Only a lane that still has a job and a permit is in the round. Its due time comes from
      -- the first of the three cases that applies.
      CASE
        WHEN oldest.created_at IS NOT NULL
          AND visit.permits > cardinality(array_positions(scopes, visit.scope))
        THEN coalesce(
          -- It waits for its rate, or for the end of its cooldown.
          CASE
            WHEN visit.starts IS NOT NULL
            THEN (room_in_rate(visit.names, visit.lane, visit.rate, since => at, at => at)).free_at
          END,
          -- It was served, and goes to the end. The microseconds keep the order of the last jobs.
          at - interval '1 us' * array_position(served, visit.ordinality::int),
          -- It backs off after a miss, or else it stays where it is.
          CASE
            WHEN visit.ordinality = ANY (missed) THEN retry_at(visit.misses, at)
            ELSE visit.due
          END)
      END AS due
    FROM unnest(visits) WITH ORDINALITY visit
    LEFT JOIN LATERAL (
      -- The oldest job that is left. Those of this claim are not marked as claimed yet.
      SELECT job.id, job.created_at
      FROM live job
      WHERE job.state = {state.ready_in_lane}
        AND job.kind = visit.kind
        AND job.priority = visit.priority
        AND job.lane = visit.lane
        AND (job.created_at, job.id) >= (visit.since, lowest_id(visit.first_at, visit.first_id))
        AND job.id <> ALL (ids)
      ORDER BY job.created_at, job.id
      LIMIT 1) oldest ON true
    -- A visit without a scope has no lock.
    WHERE visit.scope IS NOT NULL),
  removed AS (
    DELETE FROM turn own
    WHERE own.ctid = ANY (ARRAY(SELECT next.tid FROM next_turns next))),
  added AS (
    INSERT INTO turn (
      due, since, job_ids, running_since, rules_hash, checked_at, priority, misses, kind, lane,
      passed_at, kept_at)
    SELECT next.due, next.since, ARRAY[next.id], next.running_since, next.rules_hash, at,
      next.priority, next.misses, next.kind, next.lane,
      -- recall_passed_lanes must not bring back a lane that is full or empty.
      CASE WHEN next.due IS NOT NULL THEN next.passed_at END,
      -- A turn that is still at its position has nothing to remember.
      nullif(next.kept_at, next.due)
    FROM next_turns next)
  SELECT bool_or(next.due IS DISTINCT FROM next.was_due),
    array_agg(next.kind) FILTER (WHERE next.due < coalesce(next.was_due, 'infinity'))
  INTO moved, wakes
  FROM next_turns next;
END
$venturi_store_turns$;

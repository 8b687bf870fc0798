-- Step 3 of a claim: it locks the lanes at the front of the rounds.
--
-- A worker with 20 kinds has 16 free slots. If each queue locked 16 lanes, the claim would keep
-- other workers from 320 lanes in order to serve 16. So the queues of one priority divide the slots
-- by their lots, as their jobs will, and each locks one lane for each of its slots.

-- Locks due lanes, and passes over those that other claims hold.
-- Returns
--   unlocked  the keys of those of the lanes that other claims hold. A kind without limits has
--             nothing to count, so any number of workers may serve its one large lane at once
--   crowded   the priorities in which due lanes may be left
CREATE OR REPLACE FUNCTION {schema}.lock_due_lanes(
  claim {schema}.claim_terms, queues {schema}.queue_head[], rooms {schema}.kind_room[],
  known {schema}.mark, at timestamptz,
  OUT lanes {schema}.held_lane[], OUT unlocked bigint[], OUT crowded smallint[])
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_due_lanes$
DECLARE
  -- The server's lock table holds only some thousand locks, for all sessions together.
  slots CONSTANT int := least(claim.want + claim.spare, 100);
BEGIN
  SELECT
    array_agg((queue.kind, queue.names, front.lane, queue.priority, NULL, NULL)::held_lane),
    coalesce(array_agg(lane_key(queue.kind, front.lane)) FILTER (WHERE NOT front.is_locked), '{}'),
    coalesce(array_agg(queue.priority) FILTER (WHERE front.nth = queue.share), '{}')
  INTO lanes, unlocked, crowded
  FROM (
    SELECT head.*, least(room.capacity, room.permits, room.starts) AS room,
      -- 16 slots give 5 queues 4, 3, 3, 3 and 3 lanes.
      (slots - row_number() OVER rivals + count(*) OVER rivals) / count(*) OVER rivals AS share
    FROM unnest(queues) head
    LEFT JOIN unnest(rooms) room ON room.kind = head.kind
    WHERE head.due_until IS NOT NULL
      AND CASE
        WHEN head.is_open THEN least(room.capacity, room.permits, room.starts) > 0
        -- Under a priority floor, the claim also needs the lanes that a more urgent job is about to
        -- fill. Their less urgent turns are rarely at the front at the moment when they are due.
        ELSE head.is_limited AND head.priority < claim.priority_floor
      END
    WINDOW rivals AS (
      PARTITION BY urgency_in(claim, head.priority, head.turn_age)
      ORDER BY lot_of(claim, coalesce(head.names[1], head.kind)), head.first_turn
      ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)) queue
  CROSS JOIN LATERAL (
    SELECT own.lane, pass.is_locked, row_number() OVER () AS nth
    FROM (
      SELECT true UNION ALL SELECT false WHERE NOT queue.is_limited AND queue.names IS NULL
    ) pass (is_locked)
    CROSS JOIN LATERAL (
      SELECT own.lane
      FROM (
        SELECT own.lane
        FROM time_ranges(known, 'turn', queue.kind, queue.priority) span
        CROSS JOIN LATERAL (
          SELECT own.lane
          FROM turn own, {hint.in_index_order}
          WHERE own.kind = queue.kind AND own.priority = queue.priority
            AND own.due BETWEEN greatest(span.first_at, queue.first_turn)
              AND least(span.last_at, queue.due_until)
          ORDER BY own.due
          LIMIT {hint.all_rows}) own
        {hint.keep_subquery}) own
      -- The lock is tried outside the subquery, so only in this order, and only up to the limit.
      -- Other kinds may count the jobs of a shared lane, so that always needs its lock.
      WHERE (pass.is_locked OR NOT own.lane ^@ '/')
        AND lock_lane(queue.kind, queue.names, own.lane) = pass.is_locked
      {hint.keep_subquery}) own
    LIMIT least(queue.share, queue.room::bigint + claim.spare)) front;
END
$venturi_lock_due_lanes$;

-- Locks some of the lanes that back off because an earlier claim could take no suspect. Otherwise
-- the suspects of a crash would start one in each backoff, and less urgent ones first.
CREATE OR REPLACE FUNCTION {schema}.lock_passed_lanes(
  claim {schema}.claim_terms, queues {schema}.queue_head[], at timestamptz)
RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_passed_lanes$
BEGIN
  RETURN ARRAY(
    SELECT (head.kind, head.names, passed.lane, head.priority, NULL, NULL)::held_lane
    FROM unnest(queues) head
    CROSS JOIN LATERAL (
      SELECT own.lane
      FROM (
        SELECT own.lane, own.passed_at
        FROM turn own, {hint.in_index_order}
        WHERE own.kind = head.kind AND own.passed_at IS NOT NULL
          -- A lane that was passed before this has long been due again.
          AND own.checked_at > at - interval '1 min'
          AND own.priority {hint.no_index} = head.priority
        ORDER BY own.checked_at DESC
        LIMIT 500) own
      ORDER BY own.passed_at
      -- The claim takes only one suspect, but some of these lanes or jobs may be locked.
      LIMIT 4) passed
    WHERE head.is_open AND head.first_turn IS NOT NULL
      AND lock_lane(head.kind, head.names, passed.lane));
END
$venturi_lock_passed_lanes$;

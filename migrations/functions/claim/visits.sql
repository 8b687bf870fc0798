-- Step 4 of a claim: how many jobs each of its lanes may start.
--
-- A lane with `per_lane(3)` has one running job, and ready jobs of high and of low priority. The
-- claim gets two visits, each with 2 permits. Both have the same `scope`, so it starts 2 jobs in
-- all, and not 4. It visits all turns of a lane, because its jobs may fill the lane for all.

-- The turns of these lanes, merged with the changes that the claim has taken for them. There is a
-- row for each priority that has jobs in its turn or in a change, under each name of the kind, and
-- for each kind that shares the lane.
--   tid        the row of the turn. NULL: it has none
--   place      its position in the round
--   since      no ready job is older,
--   since_id   and none of that age has a lower ID
--   came_at    the oldest job of the changes, in any turn of the lane
CREATE OR REPLACE FUNCTION {schema}.turns_to_visit(lanes {schema}.held_lane[])
RETURNS TABLE (
  kind text, names text[], lane text, priority smallint, tid tid, place timestamptz,
  since timestamptz, since_id bigint, came_at timestamptz, misses smallint)
LANGUAGE sql STABLE
AS $venturi_turns_to_visit$
  SELECT own.kind,
    CASE WHEN own.lane ^@ '/' OR own.is_renamed THEN names_of(own.kind) ELSE ARRAY[own.kind] END,
    own.lane, change.priority, latest.tid,
    -- A flood or a long transaction delivers old changes. They must not put the lane at the front,
    -- because it has not waited since before its last check.
    coalesce(latest.passed_at, latest.kept_at, latest.due, greatest(own.at, latest.checked_at)),
    -- Any older job has a change of its own, which a later claim takes.
    least(latest.since, change.since),
    -- The jobs of an import all have one age. Only their IDs tell the ended ones from the rest.
    coalesce(
      CASE
        WHEN latest.misses = 0 AND latest.since < coalesce(change.since, 'infinity')
        THEN latest.job_ids[1]
      END,
      -9223372036854775808),
    least(own.came_at, latest.since),
    -- A job that has come or gone ends the backoff.
    CASE WHEN change.since IS NULL THEN latest.misses ELSE 0::smallint END
  FROM (
    -- One row for each lane and name, with the oldest changed job of each priority.
    SELECT held.name AS kind, held.lane, min(held.at) AS at, min(held.since) AS came_at,
      bool_or(held.names IS NOT NULL) AS is_renamed,
      min(held.since) FILTER (WHERE held.priority = 0 AND held.kind = held.name) AS high,
      min(held.since) FILTER (WHERE held.priority = 1 AND held.kind = held.name) AS normal,
      min(held.since) FILTER (WHERE held.priority = 2 AND held.kind = held.name) AS low
    FROM (
      SELECT given.*,
        unnest(CASE
          WHEN given.lane ^@ '/' THEN kinds_in_lane(given.lane) || given.kind
          ELSE coalesce(given.names, ARRAY[given.kind])
        END) AS name
      FROM unnest(lanes) given) held
    GROUP BY held.lane, held.name) own
  CROSS JOIN LATERAL (
    SELECT unnest('{0,1,2}'::smallint[]), unnest(ARRAY[own.high, own.normal, own.low])
  ) change (priority, since)
  LEFT JOIN LATERAL (
    SELECT stored.ctid AS tid, stored.*
    FROM turn stored
    WHERE stored.lane = own.lane AND stored.kind = own.kind AND stored.priority = change.priority
    ORDER BY stored.checked_at DESC
    LIMIT 1) latest ON true
  WHERE coalesce(latest.since, change.since) IS NOT NULL
  {hint.keep_subquery}
$venturi_turns_to_visit$;

-- Returns a visit for each turn of these lanes. It is STABLE, so it reads the mark in the snapshot
-- of its counts, and they miss no job that the last holder of a lock has started.
--   unlocked   the keys of the lanes that other claims hold
--   counted    the kinds whose room the claim knows
-- Returns
--   has_room   some turn has room
--   open_kinds, open_ages  the kinds of such turns that are not counted, and the ages of their jobs
CREATE OR REPLACE FUNCTION {schema}.visit_turns(
  claim {schema}.claim_terms, lanes {schema}.held_lane[], unlocked bigint[], counted text[],
  at timestamptz,
  OUT visits {schema}.visit[], OUT has_room boolean, OUT open_kinds text[],
  OUT open_ages timestamptz[])
LANGUAGE plpgsql STABLE
AS $venturi_visit_turns$
DECLARE
  known     CONSTANT mark := complete_mark();
  run_times CONSTANT tstzmultirange := possible_times(known, 'running', '', 0);
BEGIN
  WITH turns AS MATERIALIZED (SELECT * FROM turns_to_visit(lanes)),
  -- It is only read if an ordered lane has a job that may start.
  missing AS MATERIALIZED (
    SELECT name.kind, first.*
    FROM (SELECT DISTINCT turns.kind, turns.names FROM turns) name
    CROSS JOIN LATERAL first_missing_lanes(known, name.names) first),
  visited AS MATERIALIZED (
    SELECT own.*, lane_key(own.names[1], own.lane) AS scope,
      room.starts, room.opens_at, room.rate,
      CASE
        -- The next job of an ordered lane is in another of its turns.
        WHEN (room.next_kind, room.next_priority) <> (own.kind, own.priority) THEN 0
        -- The kind has just got limits, and a count needs the lock.
        WHEN lane_key(own.kind, own.lane) = ANY (unlocked)
          AND num_nonnulls(room.permits, room.starts) > 0
        THEN 0
        ELSE room.permits
      END AS permits,
      room.next_id,
      -- No change says when a job that lacks its lane is out of the way. So an ordered lane behind
      -- it gets a time that no job has, and is tried again after that miss.
      CASE
        WHEN room.next_id IS NOT NULL AND (
          SELECT missing.created_at <= room.next_at
            OR missing.due_at <= (SELECT job.visible_at FROM live job WHERE job.id = room.next_id)
          FROM missing
          WHERE missing.kind = own.kind)
        THEN NULL
        ELSE room.next_at
      END AS next_at
    FROM turns own
    CROSS JOIN LATERAL room_of(
      known, run_times, own.kind, own.names, own.lane, claim.lingers -> own.kind,
      since => own.came_at, at => at,
      -- Four times as many after each miss, because all that were read may be locked.
      most_overdue => 1000 << 2 * least(coalesce(own.misses, 0), 9)) room)
  SELECT
    array_agg((
      own.kind, own.names, own.lane, own.priority, own.scope, own.scope <> ALL (unlocked), own.tid,
      least(own.place, at), own.since, own.since_id, coalesce(own.misses, 0), own.permits,
      own.starts, own.opens_at, own.rate, own.next_at, own.next_id)::visit),
    bool_or(state.is_open),
    array_agg(own.kind) FILTER (WHERE state.is_open AND state.is_uncounted),
    array_agg(own.since) FILTER (WHERE state.is_open AND state.is_uncounted)
  INTO visits, has_room, open_kinds, open_ages
  FROM visited own,
    LATERAL (
      SELECT coalesce(least(own.permits, own.starts) > 0, true)
          AND own.priority >= claim.priority_floor,
        (own.kind = ANY (counted)) IS NOT TRUE) state (is_open, is_uncounted);
END
$venturi_visit_turns$;

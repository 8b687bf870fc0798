-- How many jobs each lane of a claim may start.
--
-- A turn is the entry of a lane in the round-robin of one kind and priority (turns.sql). A visit is
-- a turn that a claim checks, together with the capacity of its lane: the free permits under its
-- concurrency limit, and the starts that its rate allows.
--
-- A lane with `per_lane(3)` has one running job, and ready jobs of high and of low priority. The
-- claim gets two visits, each with 2 permits. Both have the same `scope`, the key of the lane's
-- lock, so the claim starts 2 jobs in all, and not 4. It visits all turns of a locked lane, because
-- a start or an end at one priority changes the capacity of the others, too.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The turns of locked lanes, merged with the changes that the claim has taken for them. There is a
-- row for each priority that has a turn or a changed job, under each name of the kind, and for each
-- kind that shares the lane.
--   tid, was_due  the row of the turn and its due time. NULL: it has none
--   changed_at    the position in the round for a turn that is not in the round yet
--   since         no ready job is older. NULL: there is none
--   since_id      no ready job of that age has a lower ID. NULL: unknown
--   passed_at     a position in the round that the turn has kept
CREATE OR REPLACE FUNCTION {schema}.turns_of_lanes(held {schema}.held_lane[])
RETURNS TABLE (
  kind text, names text[], lane text, priority smallint, tid tid, was_due timestamptz,
  changed_at timestamptz, since timestamptz, running_since timestamptz, misses smallint,
  rules_hash bigint, passed_at timestamptz, since_id bigint)
LANGUAGE sql STABLE
AS $venturi_turns_of_lanes$
  SELECT locked.kind,
    CASE
      WHEN locked.lane ^@ '/' OR locked.is_renamed THEN names_of(locked.kind)
      ELSE ARRAY[locked.kind]
    END,
    locked.lane, change.priority, latest.tid, latest.due,
    -- changed_at: a burst of enqueues or a long transaction delivers old changes. They must not put
    -- the lane at the front, because it has not waited since before its last check.
    CASE WHEN locked.at < latest.checked_at THEN latest.checked_at ELSE locked.at END,
    -- since: any older job has a change of its own, which a later claim takes.
    least(latest.since, change.since),
    coalesce(latest.running_since, '-infinity'),
    -- misses: a job that has come or gone resets the backoff.
    CASE WHEN change.since IS NULL THEN latest.misses ELSE 0::smallint END,
    latest.rules_hash,
    coalesce(latest.passed_at, latest.kept_at),
    -- since_id: in a lane that was full, serve_round has counted a miss, and dropped the first ID.
    CASE
      WHEN latest.misses = 0 AND latest.since < coalesce(change.since, 'infinity')
      THEN latest.job_ids[1]
    END
  FROM (
    -- One row for each lane and name, with the oldest changed job of each priority.
    SELECT hold.name AS kind, hold.lane, min(hold.at) AS at,
      bool_or(hold.names IS NOT NULL) AS is_renamed,
      min(hold.since) FILTER (WHERE hold.priority = 0 AND hold.kind = hold.name) AS high,
      min(hold.since) FILTER (WHERE hold.priority = 1 AND hold.kind = hold.name) AS normal,
      min(hold.since) FILTER (WHERE hold.priority = 2 AND hold.kind = hold.name) AS low
    FROM (
      -- Each held lane, once for each name that shares its capacity.
      SELECT given.*,
        unnest(CASE
          WHEN given.lane ^@ '/' THEN kinds_in_lane(given.lane) || given.kind
          ELSE coalesce(given.names, ARRAY[given.kind])
        END) AS name
      FROM unnest(held) given) hold
    GROUP BY hold.lane, hold.name) locked
  CROSS JOIN LATERAL (
    SELECT unnest('{0,1,2}'::smallint[]), unnest(ARRAY[locked.high, locked.normal, locked.low])
  ) change (priority, since)
  LEFT JOIN LATERAL (
    SELECT own.ctid AS tid, own.*
    FROM turn own
    WHERE own.lane = locked.lane AND own.kind = locked.kind AND own.priority = change.priority
    ORDER BY own.checked_at DESC
    LIMIT 1) latest ON true
  WHERE latest.tid IS NOT NULL OR change.since IS NOT NULL
$venturi_turns_of_lanes$;

-- Counts the capacity of the locked lanes, and returns a visit for each of their turns. In an
-- ordered lane, it also finds the one job that may start.
--   kinds  the names that the worker claims
--
-- An overdue job is a delayed one that is due, but that no worker has made ready yet. An ordered
-- lane has to wait for it, because promotion keeps no order.
CREATE OR REPLACE FUNCTION {schema}.visit_lanes(
  held {schema}.held_lane[], kinds text[], at timestamptz)
RETURNS {schema}.lane_visit[]
LANGUAGE plpgsql VOLATILE
AS $venturi_visit_lanes$
BEGIN
  RETURN ARRAY(
    WITH own AS MATERIALIZED (
      SELECT merged.*, min(merged.since) OVER (PARTITION BY merged.lane) AS oldest
      FROM turns_of_lanes(held) merged
    ),
    -- Each of these three is only read if a lane needs it.
    marked AS MATERIALIZED (SELECT complete_mark() AS known),
    begun AS MATERIALIZED (SELECT times_to_read('running', since => '-infinity') AS times),
    missing AS MATERIALIZED (
      SELECT name.kind, first.*
      FROM (SELECT DISTINCT own.kind, own.names FROM own) name
      CROSS JOIN LATERAL first_missing_lanes((TABLE marked), name.names) first
    )
    SELECT (
      -- scope
      lane_key(own.names[1], own.lane),
      own.was_due,
      -- due: the position that the turn has kept, or the one that it has, or the time of its change
      least(coalesce(own.passed_at, own.was_due, own.changed_at), at),
      own.since,
      -- running_since: a count moves the bound up to the oldest run. It does not pass an overdue
      -- job, because the search for those begins at the same bound.
      CASE
        WHEN running.claims IS NULL THEN bound.running_since
        ELSE least(running.claims[1], overdue.first_due, at)
      END,
      -- first_at: if an overdue job is or may be ahead, no job matches '-infinity'. So the lane has
      -- a miss and is tried again, as if that job were locked. It can't wait for a change, because
      -- the removal of a delayed job stores none. Jobs that became due after the next ready one
      -- don't count, because a stream of them would hold up the lane for ever.
      CASE
        WHEN (overdue.is_cut OR (overdue.created_at, overdue.id) < (next.created_at, next.id))
          AND overdue.first_due <= (SELECT job.visible_at FROM live job WHERE job.id = next.id)
        THEN '-infinity'
        -- The same for a job whose lane is not known yet.
        WHEN next.id IS NOT NULL AND (
          SELECT missing.created_at <= next.created_at
            OR missing.due_at <= (SELECT job.visible_at FROM live job WHERE job.id = next.id)
          FROM missing
          WHERE missing.kind = own.kind)
        THEN '-infinity'
        ELSE next.created_at
      END,
      -- first_id
      coalesce(next.id, own.since_id),
      -- queue_index: the queues of the nth kind have the indexes 3n - 2 to 3n, by priority
      3 * array_position(kinds, own.kind) - 2 + own.priority,
      -- permits: in an ordered lane, only the turn with the next job has a permit. The largest
      -- integer stands for no limit.
      CASE
        WHEN rule.ordered AND (next.kind = own.kind AND next.priority = own.priority) IS NOT TRUE
        THEN 0
        ELSE coalesce(rule.most - cardinality(running.claims), 2147483647)
      END,
      -- starts: room_in_rate also applies cooldowns. So it is asked without a rate, too, if one may
      -- be stored under another name, or if any lane of the worker's kinds cools down. The appended
      -- empty kind is that of the shared lanes.
      CASE
        WHEN rule.rate IS NOT NULL
          OR own.names[2] IS NOT NULL
          OR EXISTS (SELECT FROM cooling_lanes(kinds || ''::text, at))
        THEN (room_in_rate(own.names, own.lane, rule.rate, own.since, at)).room
      END,
      own.tid, own.priority, own.misses, own.kind, own.lane, own.names, rule.rate, hashed.rules_hash
    )::lane_visit
    FROM own
    CROSS JOIN LATERAL rules_of_lane(own.names, own.lane) rule
    CROSS JOIN LATERAL (SELECT hash_of_rules(own.names, rule.ordered)) hashed (rules_hash)
    -- The stored bound is void if the names or the order of the kind have changed.
    CROSS JOIN LATERAL (
      SELECT CASE
        WHEN own.rules_hash IS DISTINCT FROM hashed.rules_hash THEN '-infinity'
        ELSE own.running_since
      END) bound (running_since)
    -- When the running jobs were claimed. Without a concurrency limit, they are not read.
    CROSS JOIN LATERAL (
      SELECT CASE WHEN rule.most IS NOT NULL THEN runs.claims END AS claims
      FROM (
        SELECT CASE WHEN rule.most IS NOT NULL THEN (TABLE begun) END
        {hint.keep_subquery}) counted (times)
      CROSS JOIN LATERAL runs_in_lane(own.names, own.lane, bound.running_since, counted.times) runs
      {hint.keep_subquery}) running
    -- The next job of an ordered lane in which none runs. This function and the next are STRICT,
    -- so a NULL skips the call.
    CROSS JOIN LATERAL next_in_order(
      CASE WHEN rule.ordered THEN (TABLE marked) END, own.names, own.lane, rule.stops,
      since => CASE
        WHEN rule.ordered AND running.claims = '{}' AND own.since IS NOT NULL THEN
          -- A change that no claim has taken may stand for an older job.
          CASE
            WHEN own.names <@ kinds
              AND own.lane <> ALL ((SELECT changed_lanes((TABLE marked), kinds))::text[])
            THEN own.oldest
            ELSE least(own.oldest, ready_since(own.names, own.lane))
          END
      END) next
    CROSS JOIN LATERAL overdue_in_lane(
      CASE WHEN rule.ordered THEN (TABLE marked) END, own.names, own.lane,
      -- A job may be due before its transaction commits, so the search begins 10 s earlier.
      since => bound.running_since - interval '10 s',
      at => at,
      -- 1,000 jobs, and four times as many after each miss, as the backoff grows. All the jobs that
      -- were read may be locked, so that no promotion shortens the list.
      most => 1000 << 2 * coalesce(own.misses, 0)) overdue);
END
$venturi_visit_lanes$;

-- No ready job of a visit that has the age `since` has a lower ID than this. The jobs of an import
-- all have one age, so without it each claim would step over those that have ended.
CREATE OR REPLACE FUNCTION {schema}.lowest_id(first_at timestamptz, first_id bigint) RETURNS bigint
LANGUAGE sql IMMUTABLE
AS $venturi_lowest_id$
  SELECT coalesce(CASE WHEN first_at IS NULL THEN first_id END, -9223372036854775808)
$venturi_lowest_id$;

-- A visit without the lock of its lane. It counts nothing, and the claim stores no turn for it.
--   lane             empty: the jobs of the queue that have no lane
--   due              its position in the round
--   since, first_id  the age of its oldest job, and its ID if that is known
CREATE OR REPLACE FUNCTION {schema}.unlocked_visit(
  queue {schema}.claim_queue, lane text, due timestamptz, since timestamptz, first_id bigint)
RETURNS {schema}.lane_visit
LANGUAGE sql IMMUTABLE
AS $venturi_unlocked_visit$
  SELECT (
    NULL,              -- scope: not locked
    NULL,              -- was_due
    due,
    since,
    NULL, NULL,        -- running_since, first_at
    first_id,
    queue.queue_index,
    2147483647,        -- permits: no limit
    NULL,              -- starts: no rate
    NULL,              -- tid
    queue.priority,
    0,                 -- misses
    queue.kind,
    lane,
    CASE WHEN lane > '' THEN queue.names END,
    NULL, NULL         -- rate, rules_hash
  )::lane_visit
$venturi_unlocked_visit$;

-- Visits up to `most` due lanes that other claims hold. It is for kinds without limits, which have
-- nothing to count. So any number of workers can serve one large lane at the same time. It leaves
-- out shared lanes, and those that cool down.
--   held  the lanes of this queue that this claim has locked
CREATE OR REPLACE FUNCTION {schema}.join_turns(
  queue {schema}.claim_queue, held {schema}.held_lane[], most int, at timestamptz)
RETURNS {schema}.lane_visit[]
LANGUAGE plpgsql STABLE
AS $venturi_join_turns$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    -- With `due => at`, these lanes come after those that this claim has locked.
    SELECT unlocked_visit(
      queue, other.lane, due => at, since => other.since, first_id => other.first_id)
    FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) other
    WHERE NOT other.lane ^@ '/'
      AND other.lane <> ALL (ARRAY(SELECT own.lane FROM unnest(held) own))
      AND cooldown_of(coalesce(queue.names, ARRAY[queue.kind]), other.lane, at) IS NULL
    LIMIT most);
END
$venturi_join_turns$;

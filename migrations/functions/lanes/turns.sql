-- The turns of lanes. A lane that may start a job has a place in the round. One that waits for its rate or cools down has it in the future. A blocked
-- lane has none, so no claim reads it until it changes.
--
-- Two claims that count at the same time would both find the last free place. So a claim locks a lane, takes its changes, and then
-- counts in a later statement. That sees what the last holder of the lock has committed, and each write whose change is taken.
-- A claim never waits for a lane, but takes another one.

-- The advisory lock of a lane. A shared lane has the same key for all kinds.
CREATE OR REPLACE FUNCTION {schema}.lane_key(kind text, lane text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_lane_key$
  SELECT hashtextextended(lane, hashtextextended(
    CASE WHEN lane >= '/' COLLATE "C" AND lane < '0' COLLATE "C" THEN '' ELSE kind END, 'turn'::regclass::oid::bigint))
$venturi_lane_key$;

-- Tries to lock a lane under each name of its kind. Inside lock_lane, the subquery would keep the server from inlining that function.
CREATE OR REPLACE FUNCTION {schema}.lock_under_names(names text[], lane text) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_under_names$
BEGIN
  RETURN NOT EXISTS (SELECT FROM unnest(names) n (kind) WHERE NOT pg_try_advisory_xact_lock(lane_key(n.kind, lane)));
END
$venturi_lock_under_names$;

-- Tries to lock a lane, and never waits. `names` is NULL for a kind that has only one.
CREATE OR REPLACE FUNCTION {schema}.lock_lane(kind text, names text[], lane text) RETURNS boolean
LANGUAGE sql VOLATILE
AS $venturi_lock_lane$
  SELECT CASE WHEN names IS NULL THEN pg_try_advisory_xact_lock(lane_key(kind, lane)) ELSE lock_under_names(names, lane) END
$venturi_lock_lane$;

-- The turn of a lane for one priority, if it has one.
CREATE OR REPLACE FUNCTION {schema}.turn_of(of_kind text, of_lane text, of_priority smallint)
RETURNS TABLE (tid tid, due timestamptz, since timestamptz, next_by timestamptz, misses smallint)
LANGUAGE sql STABLE
AS $venturi_turn_of$
  SELECT t.ctid, t.due, t.since, t.next_by, t.misses FROM turn t
  WHERE t.lane = of_lane AND t.kind = of_kind AND t.priority = of_priority ORDER BY t.checked_at DESC LIMIT 1
$venturi_turn_of$;

-- The kinds that have turns in a shared lane.
CREATE OR REPLACE FUNCTION {schema}.kinds_in_lane(lane text) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_kinds_in_lane$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    WITH RECURSIVE found (kind) AS (
      (SELECT t.kind FROM turn t WHERE t.lane = lane ORDER BY t.kind DESC LIMIT 1)
      UNION ALL
      SELECT t.kind FROM found f, LATERAL (SELECT t.kind FROM turn t WHERE t.lane = lane AND t.kind < f.kind ORDER BY t.kind DESC LIMIT 1) t)
    SELECT f.kind FROM found f);
END
$venturi_kinds_in_lane$;

-- The turns of a lane, for all priorities and for all kinds that share it.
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

-- Under other rules, the bound `running_since` of a turn did not cover the same jobs.
CREATE OR REPLACE FUNCTION {schema}.hash_of_rules(names text[], ordered boolean) RETURNS bigint
LANGUAGE sql IMMUTABLE
AS $venturi_hash_of_rules$
  SELECT CASE
    WHEN ordered OR names[2] IS NOT NULL THEN hash_array_extended(names, (ordered IS TRUE)::int)
  END
$venturi_hash_of_rules$;

-- Locks the lanes of a queue whose turn it is.
CREATE OR REPLACE FUNCTION {schema}.take_turns(queue {schema}.claim_queue, most int, at timestamptz) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_turns$
BEGIN
  RETURN ARRAY(
    SELECT (queue.kind, queue.names, t.lane, queue.priority, NULL, NULL)::held_lane
    FROM (SELECT t.lane FROM turn t WHERE t.kind = queue.kind AND t.priority = queue.priority AND t.due BETWEEN queue.first_turn AND at
          ORDER BY t.due {hint.keep_subquery}) t
    WHERE lock_lane(queue.kind, queue.names, t.lane) LIMIT most);
END
$venturi_take_turns$;

-- Locks the lanes in which a more urgent job is about to take the room, although a priority of this claim has kept its place.
-- After a wait for their rate, these lanes are at the end of that priority's round.
CREATE OR REPLACE FUNCTION {schema}.take_lanes_with_kept_places(claim {schema}.claim_request, queues {schema}.claim_queue[], at timestamptz)
RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_lanes_with_kept_places$
BEGIN
  RETURN ARRAY(
    SELECT (t.kind, t.names, t.lane, t.priority, NULL, NULL)::held_lane FROM (
      SELECT q.kind, q.names, t.lane, q.priority FROM unnest(queues) q, LATERAL (
        SELECT t.lane FROM turn t WHERE t.kind = q.kind AND t.priority = q.priority AND t.due BETWEEN q.first_turn AND at
        ORDER BY t.due LIMIT claim.want) t
      WHERE q.priority < claim.floor AND q.limited LIMIT 50) t
    WHERE CASE WHEN EXISTS (
      SELECT FROM unnest('{1,2}'::smallint[]) p (priority), LATERAL (
        SELECT k.kept_at FROM turn k WHERE k.lane = t.lane AND k.kind = t.kind AND k.priority = p.priority ORDER BY k.checked_at DESC LIMIT 1) k
      WHERE p.priority >= claim.floor AND k.kept_at IS NOT NULL) THEN lock_lane(t.kind, t.names, t.lane) END);
END
$venturi_take_lanes_with_kept_places$;

-- A visit that counts nothing, and stores no turn.
CREATE OR REPLACE FUNCTION {schema}.unlocked_visit(queue {schema}.claim_queue, lane text, due timestamptz, since timestamptz)
RETURNS {schema}.lane_visit
LANGUAGE sql IMMUTABLE
AS $venturi_unlocked_visit$
  SELECT (NULL, NULL, due, since, NULL, NULL, NULL, queue.place, 2147483647, NULL, NULL, queue.priority, 0, queue.kind, lane,
          CASE WHEN lane > '' THEN queue.names END, NULL, NULL)::lane_visit
$venturi_unlocked_visit$;

-- The turns that other claims hold. Without limits there is nothing to count, so any number of workers can serve one large lane.
CREATE OR REPLACE FUNCTION {schema}.join_turns(queue {schema}.claim_queue, held {schema}.held_lane[], most int, at timestamptz)
RETURNS {schema}.lane_visit[]
LANGUAGE plpgsql STABLE
AS $venturi_join_turns$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    SELECT unlocked_visit(queue, t.lane, at, t.since) FROM turn t
    WHERE t.kind = queue.kind AND t.priority = queue.priority AND t.due BETWEEN queue.first_turn AND at
      AND NOT t.lane ^@ '/' AND t.lane <> ALL (ARRAY(SELECT h.lane FROM unnest(held) h))
      AND cooldown_of(coalesce(queue.names, ARRAY[queue.kind]), t.lane, at) IS NULL
    ORDER BY t.due LIMIT most);
END
$venturi_join_turns$;

-- Locks the lanes of jobs that this transaction has ended without a change. It stores one for the lanes that it does not get, and
-- if there are former names.
CREATE OR REPLACE FUNCTION {schema}.take_vacated(kinds text[], lanes text[], most int, at timestamptz) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_vacated$
BEGIN
  RETURN ARRAY(
    SELECT (v.kind, NULL, v.lane, 0, NULL, at)::held_lane
    FROM (SELECT unnest(kinds), unnest(lanes), generate_series(1, cardinality(lanes))) v (kind, lane, nth)
    WHERE CASE WHEN v.nth <= most AND NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (kinds) AND s.names IS NOT NULL)
                 AND lock_lane(v.kind, NULL, v.lane) THEN true
               ELSE note_room(v.kind, v.lane) IS NULL END);
END
$venturi_take_vacated$;

-- Leaves out the changes that can't move a lane which is in the round: jobs behind those that its turn lists, and more room.
-- A change of priority 0 may stand for both.
CREATE OR REPLACE FUNCTION {schema}.changes_that_matter(held {schema}.held_lane[]) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_changes_that_matter$
BEGIN
  RETURN ARRAY(
    SELECT h FROM unnest(held) h
    WHERE h.names IS NOT NULL OR h.lane ^@ '/'
      OR h.since IS NOT NULL AND (
        SELECT t.due IS NOT NULL AND greatest(t.since, t.next_by) < h.since AND t.misses = 0
        FROM turn_of(h.kind, h.lane, h.priority) t) IS NOT TRUE
      -- If any priority of a lane is in the round, the others don't wait for room.
      OR h.priority = 0 AND (
        SELECT t.due IS NULL FROM unnest('{1,0,2}'::smallint[]) p (priority), turn_of(h.kind, h.lane, p.priority) t
        WHERE t.since IS NOT NULL LIMIT 1));
END
$venturi_changes_that_matter$;

-- The turns of locked lanes, for all priorities and for all kinds that share them, with their changes.
CREATE OR REPLACE FUNCTION {schema}.turns_of_lanes(held {schema}.held_lane[])
RETURNS TABLE (kind text, names text[], lane text, priority smallint, tid tid, was_due timestamptz, changed_at timestamptz,
               since timestamptz, running_since timestamptz, misses smallint, rules_hash bigint, passed_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_turns_of_lanes$
  SELECT l.kind, CASE WHEN l.lane ^@ '/' OR l.is_renamed THEN names_of(l.kind) ELSE ARRAY[l.kind] END, l.lane, p.priority, t.tid, t.due,
    -- A burst of enqueues or a long transaction delivers old changes. But the lane has not waited since before its last check.
    CASE WHEN l.at < t.checked_at THEN t.checked_at ELSE l.at END,
    CASE WHEN t.tid IS NULL THEN '-infinity' ELSE least(t.since, p.since) END, coalesce(t.running_since, '-infinity'),
    CASE WHEN p.since IS NULL THEN t.misses ELSE 0::smallint END, t.rules_hash, coalesce(t.passed_at, t.kept_at)
  FROM (
    SELECT h.name AS kind, h.lane, min(h.at) AS at, bool_or(h.names IS NOT NULL) AS is_renamed,
      min(h.since) FILTER (WHERE h.priority = 0 AND h.kind = h.name) AS high,
      min(h.since) FILTER (WHERE h.priority = 1 AND h.kind = h.name) AS normal,
      min(h.since) FILTER (WHERE h.priority = 2 AND h.kind = h.name) AS low
    FROM (
      SELECT h.*, unnest(CASE WHEN h.lane ^@ '/' THEN kinds_in_lane(h.lane) || h.kind ELSE coalesce(h.names, ARRAY[h.kind]) END) AS name
      FROM unnest(held) h) h
    GROUP BY h.lane, h.name) l
  CROSS JOIN LATERAL (SELECT unnest('{0,1,2}'::smallint[]), unnest(ARRAY[l.high, l.normal, l.low])) p (priority, since)
  LEFT JOIN LATERAL (
    SELECT t.ctid AS tid, t.* FROM turn t WHERE t.lane = l.lane AND t.kind = l.kind AND t.priority = p.priority
    ORDER BY t.checked_at DESC LIMIT 1) t ON true
  WHERE t.tid IS NOT NULL OR p.since IS NOT NULL
$venturi_turns_of_lanes$;

-- Finds out how much room the locked lanes have.
CREATE OR REPLACE FUNCTION {schema}.visit_lanes(held {schema}.held_lane[], kinds text[], reached {schema}.claim_cursor, at timestamptz)
RETURNS {schema}.lane_visit[]
LANGUAGE plpgsql VOLATILE
AS $venturi_visit_lanes$
BEGIN
  RETURN ARRAY(
    SELECT (lane_key(t.names[1], t.lane), t.was_due, least(coalesce(t.passed_at, t.was_due, t.changed_at), at), t.since,
      CASE WHEN c.claims IS NULL THEN b.running_since ELSE least(c.claims[1], d.first_due, at) END,
      -- Behind an overdue job, the lane offers none. So it is tried again, as if that job were locked. Its removal stores no change.
      -- Those that became due later don't count, because a stream of them would never end.
      CASE WHEN (d.is_cut OR (d.created_at, d.id) < (o.created_at, o.id))
             AND d.first_due <= (SELECT j.visible_at FROM live j WHERE j.id = o.id) THEN '-infinity' ELSE o.created_at END, o.id,
      3 * array_position(kinds, t.kind) - 2 + t.priority,
      CASE WHEN r.ordered AND (o.kind = t.kind AND o.priority = t.priority) IS NOT TRUE THEN 0
           ELSE coalesce(r.most - cardinality(c.claims), 2147483647) END,
      CASE WHEN r.rate IS NOT NULL OR t.names[2] IS NOT NULL OR EXISTS (SELECT FROM cooling_lanes(kinds || ''::text, at))
           THEN (room_in_rate(t.names, t.lane, r.rate, t.since, at)).room END,
      t.tid, t.priority, t.misses, t.kind, t.lane, t.names, r.rate, h.rules_hash)::lane_visit
    FROM (SELECT t.*, min(t.since) OVER (PARTITION BY t.lane) AS oldest FROM turns_of_lanes(held) t) t
    CROSS JOIN LATERAL rules_of_lane(t.names, t.lane) r
    CROSS JOIN LATERAL (SELECT hash_of_rules(t.names, r.ordered)) h (rules_hash)
    CROSS JOIN LATERAL (SELECT CASE WHEN t.rules_hash IS DISTINCT FROM h.rules_hash THEN '-infinity' ELSE t.running_since END) b (running_since)
    CROSS JOIN LATERAL (
      SELECT CASE WHEN r.most IS NOT NULL THEN c.claims END AS claims FROM runs_in_lane(t.names, t.lane, b.running_since) c {hint.keep_subquery}) c
    -- A change that is not taken yet may stand for an older job.
    CROSS JOIN LATERAL next_in_order(t.names, t.lane, r.stops, CASE WHEN r.ordered AND c.claims = '{}' AND t.since IS NOT NULL THEN
      CASE WHEN reached.changes IS NOT NULL AND t.names <@ kinds AND t.lane <> ALL ((SELECT changed_lanes(kinds, reached))::text[])
           THEN t.oldest ELSE '-infinity' END END) o
    -- A job may be due before its transaction commits. The search grows with the wait for a retry, because all these jobs may be locked.
    CROSS JOIN LATERAL overdue_in_lane(
      t.names, t.lane, CASE WHEN r.ordered THEN b.running_since - interval '10 s' END, at, 1000 << 2 * coalesce(t.misses, 0)) d);
END
$venturi_visit_lanes$;

-- Stores the next turns of the visited lanes. Those that were served go to the end of the round.
-- A priority keeps its place if another one uses up the room of its lane. Otherwise it would never reach the front.
--   ids, scopes, served   for each job that starts: its id, the scope of its lane and its visit. The last job comes first
--   missed                the visits that had room, and offered no job
--   passes                the claim could take no suspect, so these lanes keep their places for one that can
-- Returns
--   moved     some turn has another place now
--   earliest  the first turn of the lanes that have joined the round
--   wakes     their kinds
CREATE OR REPLACE FUNCTION {schema}.store_turns(
  visits {schema}.lane_visit[], ids bigint[], scopes bigint[], served int[], missed int[], passes boolean, at timestamptz,
  OUT moved boolean, OUT earliest timestamptz, OUT wakes text[])
LANGUAGE plpgsql VOLATILE
AS $venturi_store_turns$
BEGIN
  WITH next AS MATERIALIZED (
    SELECT v.tid, v.was_due, v.kind, v.lane, v.priority, j.id, j.created_at AS since, least(v.running_since, at) AS running_since, v.rules_hash,
      CASE WHEN v.ordinality = ANY (missed) THEN least(v.misses + 1, 9) ELSE 0 END AS misses,
      CASE WHEN passes AND v.ordinality = ANY (missed) THEN v.due END AS passed_at,
      CASE WHEN v.ordinality = ANY (served) OR j.id IS NULL THEN NULL
           WHEN v.scope = ANY (scopes) AND least(v.places, v.starts) > 0 THEN v.due
           ELSE (SELECT t.kept_at FROM turn t WHERE t.ctid = v.tid) END AS kept_at,
      CASE WHEN j.created_at IS NOT NULL AND v.places > cardinality(array_positions(scopes, v.scope)) THEN coalesce(
        CASE WHEN v.starts IS NOT NULL THEN (room_in_rate(v.names, v.lane, v.rate, at, at)).free_at END,
        at - interval '1 us' * array_position(served, v.ordinality::int),
        CASE WHEN v.ordinality = ANY (missed) THEN retry_at(v.misses, at) ELSE v.due END) END AS due
    FROM unnest(visits) WITH ORDINALITY v
    LEFT JOIN LATERAL (
      SELECT j.id, j.created_at FROM live j
      WHERE j.state = {state.ready_in_lane} AND j.kind = v.kind AND j.priority = v.priority AND j.lane = v.lane
        AND j.created_at >= v.since AND j.id <> ALL (ids)
      ORDER BY j.created_at, j.id LIMIT 1) j ON true
    WHERE v.scope IS NOT NULL),
  removed AS (DELETE FROM turn t WHERE t.ctid = ANY (ARRAY(SELECT n.tid FROM next n))),
  added AS (
    INSERT INTO turn (due, since, job_ids, running_since, rules_hash, checked_at, priority, misses, kind, lane, passed_at, kept_at)
    SELECT n.due, n.since, ARRAY[n.id], n.running_since, n.rules_hash, at, n.priority, n.misses, n.kind, n.lane,
      CASE WHEN n.due IS NOT NULL THEN n.passed_at END, nullif(n.kept_at, n.due)
    FROM next n)
  SELECT bool_or(n.due IS DISTINCT FROM n.was_due), min(n.due) FILTER (WHERE n.due < coalesce(n.was_due, 'infinity')),
    array_agg(n.kind) FILTER (WHERE n.due < coalesce(n.was_due, 'infinity'))
  INTO moved, earliest, wakes FROM next n;
END
$venturi_store_turns$;

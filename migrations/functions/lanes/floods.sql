-- A flood is more changes than one claim takes. They may hide a lane whose turn it is, so other lanes wait before they get another one.

-- Bulk enqueues often write to the same lanes again. This deletes what the next transactions add to the changes that a claim has taken.
--   held   changes of the transaction `last`. Their lanes are neighbours in the index
CREATE OR REPLACE FUNCTION {schema}.drop_repeated_changes(queue {schema}.claim_queue, held {schema}.held_lane[], last bigint) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_drop_repeated_changes$
DECLARE
  taken   record;
  dropped int;
BEGIN
  SELECT array_agg(h.lane) AS lanes, min(h.lane) AS low, max(h.lane) AS high, max(coalesce(h.since, 'infinity')) AS since
  INTO taken FROM unnest(held) h;
  FOR nth IN 1 .. 25 LOOP
    SELECT c.xid INTO last FROM lane_change c WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid > last ORDER BY c.xid LIMIT 1;
    DELETE FROM lane_change c WHERE c.ctid = ANY (ARRAY(
      SELECT c.ctid FROM (
        SELECT c.ctid, c.lane, c.since, c.sweeps FROM lane_change c
        WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid = last AND c.lane BETWEEN taken.low AND taken.high
        ORDER BY c.lane LIMIT 2 * cardinality(held)) c
      WHERE (c.lane IN (SELECT unnest(taken.lanes))) IS TRUE AND c.since >= taken.since AND NOT c.sweeps));
    GET DIAGNOSTICS dropped = ROW_COUNT;
    EXIT WHEN dropped < cardinality(held) / 10 + 1;
  END LOOP;
END
$venturi_drop_repeated_changes$;

-- Single enqueues often write to the same lanes again, too. This takes all changes of some lanes from the oldest ones of a queue.
--   held   lanes that the claim has locked. It returns them, and locks others until there are `2 * most`
CREATE OR REPLACE FUNCTION {schema}.take_repeated_changes(queue {schema}.claim_queue, held {schema}.held_lane[], most int)
RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_repeated_changes$
DECLARE
  lanes held_lane[];
BEGIN
  -- A sample first, because each change may have a lane of its own.
  IF cardinality(held) >= 2 * most AND NOT EXISTS (
    SELECT FROM (
      SELECT c.lane FROM lane_change c WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change
      ORDER BY c.xid LIMIT 20 * most) c
    WHERE (c.lane IN (SELECT h.lane FROM unnest(held) h)) IS TRUE) THEN
    RETURN held;
  END IF;
  WITH oldest AS MATERIALIZED (
    SELECT c.ctid AS tid, c.xid, c.lane, c.sweeps FROM lane_change c
    WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change ORDER BY c.xid LIMIT 100 * most),
  taken AS (
    DELETE FROM lane_change c WHERE c.ctid = ANY (ARRAY(
      SELECT o.tid FROM oldest o WHERE NOT o.sweeps AND (o.lane IN (
        SELECT h.lane FROM unnest(held) h
        UNION ALL
        (SELECT l.lane FROM (SELECT o.lane FROM oldest o WHERE NOT o.sweeps GROUP BY o.lane ORDER BY min(o.xid) OFFSET 0) l
         WHERE lock_lane(queue.kind, queue.names, l.lane) LIMIT greatest(2 * most - cardinality(held), 0)))) IS TRUE))
    RETURNING c.lane, c.since, c.at)
  SELECT array_agg((queue.kind, queue.names, l.lane, queue.priority, l.since, l.at)::held_lane) INTO lanes FROM (
    SELECT l.lane, min(l.since) AS since, min(l.at) AS at
    FROM (TABLE taken UNION ALL SELECT h.lane, h.since, h.at FROM unnest(held) h) l GROUP BY l.lane) l;
  RETURN lanes;
END
$venturi_take_repeated_changes$;

-- A claim that takes a flood shares this advisory lock. The key changes each second, so one that hangs soon stops only its own lanes.
CREATE OR REPLACE FUNCTION {schema}.flood_key(queue {schema}.claim_queue, at timestamptz) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_flood_key$
  SELECT hashtextextended(queue.kind, hashint8extended(
    3 * floor(date_part('epoch', at))::bigint + queue.priority, 'lane_change'::regclass::oid::bigint))
$venturi_flood_key$;

-- True if another claim takes the flood that this one has passed over. Until it commits, its lanes are locked or have no turn.
-- It is also true if that claim has just committed.
CREATE OR REPLACE FUNCTION {schema}.meets_flood(queue {schema}.claim_queue, at timestamptz) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_meets_flood$
DECLARE
  passed CONSTANT text := (
    SELECT c.lane FROM lane_change c WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change
    ORDER BY c.xid OFFSET 50 LIMIT 1);
BEGIN
  RETURN passed IS NULL OR lock_lane(queue.kind, queue.names, passed)
    OR NOT (pg_try_advisory_xact_lock(flood_key(queue, at - interval '1 s')) AND pg_try_advisory_xact_lock(flood_key(queue, at)));
END
$venturi_meets_flood$;

-- True if most of these changes are in lanes of the round. They add nothing to it, and it soon ends.
CREATE OR REPLACE FUNCTION {schema}.may_hide_turn(queue {schema}.claim_queue, held {schema}.held_lane[]) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_may_hide_turn$
DECLARE
  latest CONSTANT timestamptz := clock_timestamp();
BEGIN
  RETURN cardinality(held) < 2 * (SELECT count(*) FROM unnest(held) h, turn_of(h.kind, h.lane, h.priority) t WHERE t.due <= latest);
END
$venturi_may_hide_turn$;

-- True if a queue should start nothing, because a lane in the rest of its flood may have waited longer than its next turns.
-- It judges by the next `most` changes. Many new lanes make the round longer by themselves. Blocked and empty ones must not hold it up,
-- because there may be millions.
--   repeats   as in take_changes
CREATE OR REPLACE FUNCTION {schema}.waits_for_flood(queue {schema}.claim_queue, repeats boolean, turns int, most int) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_waits_for_flood$
DECLARE
  next   held_lane[];
  oldest timestamptz;
BEGIN
  SELECT array_agg((c.kind, NULL, c.lane, c.priority, NULL, NULL)::held_lane), min(c.at) INTO next, oldest FROM (
    SELECT * FROM lane_change c WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change
    ORDER BY c.xid LIMIT most) c;
  IF repeats THEN
    next := ARRAY(SELECT h FROM unnest(next) h, turn_of(h.kind, h.lane, h.priority));
  END IF;
  RETURN (next = '{}' OR may_hide_turn(queue, next)) IS TRUE AND cardinality(take_turns(queue, turns, oldest)) < turns;
END
$venturi_waits_for_flood$;

-- True if a claim has left changes in these queues. Those that came after its snapshot don't count, because a busy queue always has some.
CREATE OR REPLACE FUNCTION {schema}.has_changes(queues {schema}.claim_queue[], before txid_snapshot) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_has_changes$
BEGIN
  RETURN EXISTS (
    SELECT FROM unnest(queues) q, LATERAL (
      SELECT c.xid FROM lane_change c WHERE c.kind = q.kind AND c.priority = q.priority AND c.xid >= q.first_change
      ORDER BY c.xid LIMIT 1) c
    -- The rest of a sweep is a change of this transaction.
    WHERE txid_visible_in_snapshot(c.xid, before) OR c.xid = txid_current_if_assigned());
END
$venturi_has_changes$;

-- A lane may have older jobs whose changes are still in a flood. So its search begins where the flood does.
CREATE OR REPLACE FUNCTION {schema}.reach_into_floods(held {schema}.held_lane[], flooded {schema}.claim_queue[]) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_reach_into_floods$
DECLARE
  -- A job is as old as its transaction, and that begins before its change.
  began CONSTANT timestamptz := (
    SELECT min(c.at) - interval '1 s' FROM unnest(flooded) q, LATERAL (
      SELECT c.at FROM lane_change c WHERE c.kind = q.kind AND c.priority = q.priority AND c.xid >= q.first_change ORDER BY c.xid LIMIT 1) c);
BEGIN
  RETURN ARRAY(
    SELECT (h.kind, h.names, h.lane, h.priority, CASE WHEN h.since > began THEN began ELSE h.since END, h.at)::held_lane FROM unnest(held) h);
END
$venturi_reach_into_floods$;

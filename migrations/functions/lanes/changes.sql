-- Each write that may unblock a lane stores a change in its own transaction. Triggers do it, so that it also holds for older code and
-- for rows that are written by hand. They run with the rights of their owner, so writers need none on `lane_change`.

-- Stores a change. One transaction has one change for each lane and priority, however many jobs it writes.
CREATE OR REPLACE FUNCTION {schema}.note_change(
  kind text, priority int, lane text, since timestamptz, at timestamptz DEFAULT clock_timestamp(), sweeps boolean DEFAULT false)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_change$
#variable_conflict use_variable
BEGIN
  INSERT INTO lane_change AS c (xid, at, since, priority, sweeps, kind, lane) VALUES (txid_current(), at, since, priority, sweeps, kind, lane)
    ON CONFLICT ON CONSTRAINT lane_change_pkey DO UPDATE
    -- Rounded, so that many jobs in descending order leave few versions of the row.
    SET since = date_trunc('minute', excluded.since) WHERE excluded.since < coalesce(c.since, 'infinity');
END
$venturi_note_change$;

-- The lane may have more room, for any priority and for each kind that shares it.
CREATE OR REPLACE FUNCTION {schema}.note_room(kind text, lane text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_room$
BEGIN
  PERFORM note_change(unnest(CASE WHEN lane ^@ '/' THEN '{""}' ELSE names_of(kind) END), 0, lane, NULL);
END
$venturi_note_room$;

-- A trigger: a job has entered or left a lane, or has stopped running in it.
CREATE OR REPLACE FUNCTION {schema}.job_changed() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_job_changed$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  IF NEW.state = {state.ready_in_lane} THEN
    ignored := note_change(NEW.kind, NEW.priority, NEW.lane, NEW.created_at);
  END IF;
  IF OLD.state = {state.ready_in_lane} THEN
    ignored := note_change(OLD.kind, OLD.priority, OLD.lane, OLD.created_at);
    -- It may have held up a job under another name, whose workers don't read that change.
    IF (names_of(OLD.kind))[2] IS NOT NULL THEN
      ignored := note_room(OLD.kind, OLD.lane);
    END IF;
  ELSIF OLD.lane > '' AND (OLD.run_count > 0 OR OLD.keeps_place) THEN
    ignored := note_room(OLD.kind, OLD.lane);
  END IF;
  RETURN NULL;
END
$venturi_job_changed$;

-- A dead job is gone, or its lane was resumed.
CREATE OR REPLACE FUNCTION {schema}.lane_freed() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_lane_freed$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  PERFORM note_room(coalesce(NEW.kind, OLD.kind), coalesce(NEW.lane, OLD.lane));
  PERFORM wake_workers(unnest(n.names)) FROM names_of(coalesce(NEW.kind, OLD.kind)) n (names), limits_of(n.names, '') l WHERE l.stops;
  RETURN NULL;
END
$venturi_lane_freed$;

-- Limits or names have changed. A kind may have millions of lanes, so claims sweep through them, a few at a time.
CREATE OR REPLACE FUNCTION {schema}.rules_changed() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_rules_changed$
DECLARE
  of_kind CONSTANT text[] := '{in_all,kind_starts,kind_period,kind_burst,kind_windows,changed_at}';
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  IF current_setting('venturi.declaring', true) = 'inherited' THEN
    RETURN NULL;
  ELSIF TG_NAME ^@ 'names_changed' THEN
    -- Only a restore inserts a row with names that is marked already. Its limits may be still to come, so the mark has to stay.
    IF OLD.names IS DISTINCT FROM NEW.names AND NOT (TG_OP = 'INSERT' AND NEW.needs > {needs.nothing}) THEN
      PERFORM mark_limited(names_of(coalesce(NEW.kind, OLD.kind))), note_rules(coalesce(NEW.kind, OLD.kind), '');
    END IF;
  ELSIF NOT NEW.declared AND (OLD.kind, OLD.lane) = (NEW.kind, NEW.lane)
      AND EXISTS (SELECT FROM kind_state s WHERE s.kind = NEW.kind AND s.names IS NOT NULL) THEN
    -- They now count instead of those of another name, even if the change was made by hand.
    UPDATE limits l SET changed_at = now()
    WHERE l.kind = NEW.kind AND l.lane = NEW.lane AND NOT l.declared AND l.changed_at = OLD.changed_at AND l.changed_at < now();
    PERFORM note_rules(NEW.kind, NEW.lane);
  ELSIF to_jsonb(OLD) - of_kind IS DISTINCT FROM to_jsonb(NEW) - of_kind THEN
    PERFORM note_rules(r.kind, r.lane) FROM (SELECT OLD.kind, OLD.lane UNION SELECT NEW.kind, NEW.lane) r (kind, lane);
  END IF;
  RETURN NULL;
END
$venturi_rules_changed$;

-- Anything may have changed in this lane, or in all lanes if it is empty.
CREATE OR REPLACE FUNCTION {schema}.note_rules(kind text, lane text) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_note_rules$
#variable_conflict use_variable
BEGIN
  PERFORM note_change(n.kind, p.priority, lane, '-infinity', sweeps => lane = '')
  FROM unnest(names_of(kind)) n (kind), generate_series(0, 2) p (priority);
END
$venturi_note_rules$;

-- Lets workers check all lanes of a kind again, after jobs were changed without triggers.
CREATE OR REPLACE FUNCTION {schema}.recheck_lanes(kind text) RETURNS void
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_recheck_lanes$
BEGIN
  IF to_regproc('recheck_from_coordinator') IS NULL THEN
    PERFORM note_rules(kind, '');
  ELSE
    PERFORM recheck_from_coordinator(kind);
  END IF;
  PERFORM wake_workers(unnest(names_of(kind)));
END
$venturi_recheck_lanes$;

COMMENT ON FUNCTION {schema}.recheck_lanes(text) IS
  'Lets workers check all lanes of a kind again. Call it after you have changed jobs without triggers.';

-- One step of a sweep: stores changes for the next lanes that have jobs, and one for the rest.
CREATE OR REPLACE FUNCTION {schema}.sweep_lanes(sweep {schema}.held_lane, most int) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_sweep_lanes$
BEGIN
  FOR nth IN 1 .. most LOOP
    SELECT j.lane INTO sweep.lane FROM live j
    WHERE j.state = {state.ready_in_lane} AND j.kind = sweep.kind AND j.priority = sweep.priority AND j.lane > sweep.lane
    ORDER BY j.lane, j.created_at, j.id LIMIT 1;
    IF NOT FOUND THEN
      RETURN;
    END IF;
    PERFORM note_change(sweep.kind, sweep.priority, sweep.lane, '-infinity', sweep.at);
  END LOOP;
  PERFORM note_change(sweep.kind, sweep.priority, sweep.lane, NULL, sweep.at, true);
END
$venturi_sweep_lanes$;

-- Locks up to `2 * most` lanes, and deletes their changes among the oldest `50 * most` of a queue. So no lane starves.
-- After a burst of enqueues it also takes the newest changes, so that a new job need not wait until the burst is read.
CREATE OR REPLACE FUNCTION {schema}.take_changes(
  queue {schema}.claim_queue, most int, OUT lanes {schema}.held_lane[], OUT sweeps {schema}.held_lane[])
LANGUAGE plpgsql VOLATILE
AS $venturi_take_changes$
BEGIN
  WITH oldest AS MATERIALIZED (
    SELECT c.ctid AS tid, c.lane, c.xid AS place, c.since, c.at FROM lane_change c
    WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change
    ORDER BY c.xid LIMIT 50 * most),
  newest AS (
    SELECT c.ctid AS tid, c.lane, -1 AS place, c.since, c.at FROM lane_change c
    WHERE c.kind = queue.kind AND c.priority = queue.priority AND c.xid >= queue.first_change AND EXISTS (TABLE oldest OFFSET 2 * most)
    ORDER BY c.xid DESC LIMIT most / 2),
  locked AS (
    SELECT l.tids FROM (
      SELECT c.lane, array_agg(c.tid) AS tids FROM (TABLE oldest UNION ALL TABLE newest) c
      GROUP BY c.lane ORDER BY min(c.place), c.lane {hint.keep_subquery}) l
    WHERE lock_lane(queue.kind, queue.names, l.lane) LIMIT 2 * most),
  taken AS (DELETE FROM lane_change c WHERE c.ctid = ANY (ARRAY(SELECT unnest(l.tids) FROM locked l)) RETURNING c.*),
  -- A lane may have older jobs whose changes were not read, so its search begins where the reading has stopped.
  -- A job is as old as its transaction, and that begins before its change.
  unread AS (SELECT least(o.since, o.at - interval '1 s') FROM oldest o OFFSET 50 * most - 1)
  SELECT array_agg(t.held) FILTER (WHERE NOT t.sweeps), array_agg(t.held) FILTER (WHERE t.sweeps) INTO lanes, sweeps
  FROM (
    SELECT t.sweeps, (queue.kind, queue.names, t.lane, queue.priority,
      min(least(t.since, (TABLE unread))) FILTER (WHERE t.since IS NOT NULL), min(t.at))::held_lane AS held
    FROM taken t GROUP BY t.lane, t.sweeps) t;
END
$venturi_take_changes$;

-- The lanes of these kinds that have changes which no claim has taken. NULL: there are too many to tell.
CREATE OR REPLACE FUNCTION {schema}.changed_lanes(kinds text[], reached {schema}.claim_cursor) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_changed_lanes$
BEGIN
  RETURN (
    SELECT coalesce(array_agg(c.lane), '{}') FROM (
      SELECT c.* FROM generate_series(1, 3 * cardinality(kinds)) q (place),
        changes_behind(kinds[(q.place + 2) / 3], ((q.place - 1) % 3)::smallint, reached.changes[q.place], reached.open) c
      LIMIT 500) c
    HAVING count(*) < 500 AND bool_or(c.sweeps) IS NOT TRUE);
END
$venturi_changed_lanes$;

-- The changes of a queue that a cursor has not passed, the oldest first.
CREATE OR REPLACE FUNCTION {schema}.changes_behind(of_kind text, of_priority smallint, first bigint, open bigint[])
RETURNS TABLE (xid bigint, lane text, sweeps boolean)
LANGUAGE sql STABLE
AS $venturi_changes_behind$
  SELECT c.* FROM (SELECT unnest(open || NULL::bigint)) o (xid)
  CROSS JOIN LATERAL (
    SELECT c.xid, c.lane, c.sweeps FROM lane_change c
    WHERE c.kind = of_kind AND c.priority = of_priority
      AND c.xid BETWEEN coalesce(o.xid, first, 0) AND coalesce(o.xid, 9223372036854775807)
    ORDER BY c.xid {hint.keep_subquery}) c
  WHERE o.xid IS NULL OR o.xid < first
$venturi_changes_behind$;

-- Written by scripts/freeze-release 79f413c. Never edit it.

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE FUNCTION frozen_schema.choose_jobs(kinds text[], room integer[], after text[], floor integer, want integer, skip bigint[], suspect boolean, hints jsonb) RETURNS TABLE(tid tid, is_suspect boolean, at timestamp with time zone, free_in double precision, more boolean, limited boolean, served boolean, reached text[], slow jsonb)
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
#variable_conflict use_variable
DECLARE
  schema_name CONSTANT text := (current_schemas(false))[2];
  -- The server has room for some thousand locks of all sessions.
  most_lanes  CONSTANT int := 100;
  most_looks  CONSTANT int := 1000;
  has_hints   CONSTANT boolean := hints <> '{}';
  plain       text[]  := kinds;
  has_rates   boolean := false;
  k           record;
  rule        limits;
  free        record;
  free_at     timestamptz;
  has_limits  boolean;
  slots       int;
  most        int;
  looks       int;
  lap         int;
  stride      int;
  -- The first place where the search in a kind has stopped with slots and lanes left.
  stop_lap    int;
  stop_lane   text COLLATE "C";
  stopped     boolean := false;
  jobs        int;
  begun       timestamptz;
  place       text;
  lane        text;
  lanes       text[];
  firsts      bigint[];
  since       timestamptz[];
  rooms       int[];
  rooms_now   int[];
  found       record;
  ignored     text;
  -- The lanes that have room, in the order of the round, and the positions of their kinds.
  tour        text[]        := '{}';
  tour_kinds  int[]         := '{}';
  -- One entry for each job that was found: the last one is the position of its lane in the tour.
  tids        tid[]         := '{}';
  suspects    boolean[]     := '{}';
  priorities  int[]         := '{}';
  ages        timestamptz[] := '{}';
  places      int[]         := '{}';
BEGIN
  at      := clock_timestamp();
  more    := false;
  limited := false;
  reached := after;
  slow    := '{}';

  -- In the order of their names, so that two claims never wait for each other in a circle.
  FOR k IN
    SELECT u.kind, u.room, u.after, u.nth::int AS nth, l AS rule, o.kind IS NOT NULL AS has_own, h.has_lanes
    FROM unnest(kinds, room, after) WITH ORDINALITY u (kind, room, after, nth)
    LEFT JOIN LATERAL (SELECT * FROM limits r WHERE r.kind = u.kind AND r.lane = '' ORDER BY r.declared LIMIT 1) l ON true
    LEFT JOIN LATERAL (SELECT r.kind FROM limits r WHERE r.kind = u.kind AND r.lane > '' LIMIT 1) o ON true
    CROSS JOIN LATERAL (
      SELECT u.after IS NOT NULL OR EXISTS (SELECT FROM live j WHERE j.state = -1 AND j.kind = u.kind OFFSET 0) AS has_lanes OFFSET 0) h
    WHERE (l.kind IS NOT NULL OR o.kind IS NOT NULL OR h.has_lanes)
    ORDER BY u.kind COLLATE "C"
  LOOP
    plain := array_remove(plain, k.kind);
    CONTINUE WHEN EXISTS (SELECT FROM kind_state s WHERE s.kind = k.kind AND (s.paused_at IS NOT NULL OR s.needs > 1));
    rule       := k.rule;
    limited    := limited OR k.has_own OR rule.kind IS NOT NULL;
    rule.kind  := k.kind;
    slots      := least(k.room, want);
    has_limits := k.has_own OR coalesce(rule.ordered, false) OR rule.per_lane IS NOT NULL OR rule.lane_starts IS NOT NULL;
    has_rates  := has_rates OR k.has_own OR coalesce(rule.lane_starts, rule.kind_starts) IS NOT NULL;
    IF coalesce(rule.in_all, rule.kind_starts) IS NOT NULL THEN
      -- The next statements see what the last holder of this lock has committed.
      ignored := pg_advisory_xact_lock(hashtextextended(format('venturi limits %s %s', schema_name, k.kind), 0));
      at      := clock_timestamp();
      free    := room_in_kind(rule, at);
      slots   := least(slots, free.room);
      free_at := least(free_at, free.free_at);
    END IF;
    CONTINUE WHEN slots <= 0;

    IF NOT k.has_lanes THEN
      SELECT array_agg(r.tid) AS tids, array_agg(r.suspect) AS suspects, array_agg(r.priority::int) AS priorities,
             array_agg(r.created_at) AS ages, count(*)::int AS jobs
        INTO found
        FROM (
          SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.priority, j.created_at FROM live j
          WHERE j.state = 0 AND j.kind = k.kind AND j.priority >= floor AND coalesce(j.lane, '') = ''
            AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
          ORDER BY j.kind, j.priority, j.created_at, j.id
          LIMIT slots
          FOR NO KEY UPDATE SKIP LOCKED) r;
      IF found.jobs = 0 THEN
        -- All may be locked, and the end of a lock notifies no worker.
        more := more OR (
          SELECT j.id FROM live j
          WHERE j.state = 0 AND j.kind = k.kind AND j.priority >= floor AND coalesce(j.lane, '') = ''
            AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
          ORDER BY j.kind, j.priority, j.created_at, j.id LIMIT 1) IS NOT NULL;
      ELSE
        tour       := tour || ''::text;
        tour_kinds := tour_kinds || k.nth;
        tids       := tids || found.tids;
        suspects   := suspects || found.suspects;
        priorities := priorities || found.priorities;
        ages       := ages || found.ages;
        places     := places || array_fill(cardinality(tour), ARRAY[found.jobs]);
      END IF;
      CONTINUE;
    END IF;

    stop_lap := 2;
    FOR priority IN floor .. 2 LOOP
      EXIT WHEN slots <= 0;
      -- Most kinds have jobs of one priority. If this takes long, the search below finds out where the index is full of deleted rows.
      begun := clock_timestamp();
      CONTINUE WHEN NOT has_hints AND NOT EXISTS (
          SELECT FROM live j WHERE j.state = -1 AND j.kind = k.kind AND j.priority = priority::smallint
          UNION ALL
          SELECT FROM live j WHERE j.state = 0 AND j.kind = k.kind AND j.priority = priority::smallint)
        AND clock_timestamp() - begun < '0.5 ms';
      place  := concat(priority, ' ', k.kind, E'\t');
      lanes  := '{}';
      firsts := '{}';
      since  := '{}';
      rooms  := '{}';
      looks  := 0;
      lap    := 0;
      lane   := coalesce(k.after, '');
      WHILE cardinality(lanes) < least(slots, most_lanes) AND lap < 2 AND looks < most_looks LOOP
        stride := least(greatest(slots, looks), most_lanes);
        -- Goes from lane to lane, however many jobs each has. Behind the last one come the jobs without a lane, and then the first lane.
        WITH RECURSIVE round (look, lap, lane, id, created_at, behind, looked_for, looked_at) AS (
          SELECT 0, lap, lane COLLATE "C", NULL::bigint, NULL::timestamptz, lane COLLATE "C", interval '0', clock_timestamp()
          UNION ALL
          SELECT r.look + 1, r.lap + (n.lane IS NULL OR r.lap = 1 AND n.lane > coalesce(k.after, ''))::int, coalesce(n.lane, ''),
            CASE WHEN n.lane IS NOT NULL THEN n.id WHEN r.lap = 0 THEN (
              SELECT j.id FROM live j
              WHERE j.state = 0 AND j.kind = k.kind AND j.priority = priority::smallint AND coalesce(j.lane, '') = ''
                AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
              ORDER BY j.kind, j.priority, j.created_at, j.id LIMIT 1) END,
            n.created_at, r.lane, clock_timestamp() - r.looked_at, clock_timestamp()
          FROM round r
          LEFT JOIN LATERAL (
            SELECT j.lane, j.id, j.created_at FROM live j
            WHERE j.state = -1 AND j.kind = k.kind AND j.priority = priority::smallint
              AND (j.lane, j.created_at) >= (
                CASE WHEN has_hints THEN coalesce(hints #>> ARRAY[place || r.lane, 'lane'], r.lane) ELSE r.lane END,
                CASE WHEN has_hints THEN coalesce((hints #>> ARRAY[place || r.lane, 'age'])::timestamptz, 'infinity') ELSE 'infinity' END)
              AND (NOT has_hints OR hints #> ARRAY[place || r.lane, 'none'] IS NULL)
              AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
            ORDER BY j.kind, j.priority, j.lane, j.created_at, j.id LIMIT 1) n ON true
          WHERE r.look < stride AND r.lap < 2)
        SELECT array_agg(r.lane ORDER BY r.look) FILTER (WHERE r.lap < 2 AND r.id IS NOT NULL) AS lanes,
               array_agg(r.id ORDER BY r.look) FILTER (WHERE r.lap < 2 AND r.id IS NOT NULL) AS ids,
               array_agg(r.created_at ORDER BY r.look) FILTER (WHERE r.lap < 2 AND r.id IS NOT NULL) AS ages,
               max(r.look) AS looks, max(r.lap) AS lap, (array_agg(r.lane ORDER BY r.look DESC))[1] AS last,
               jsonb_object_agg(place || r.behind, CASE WHEN r.created_at IS NULL THEN jsonb_build_object('none', true)
                   ELSE jsonb_build_object('lane', r.lane, 'age', r.created_at) END
                 || jsonb_build_object('took', extract(epoch FROM r.looked_for))) FILTER (WHERE r.looked_for > '0.5 ms') AS slow
          INTO found
          FROM round r;
        looks := looks + found.looks;
        lap   := found.lap;
        lane  := found.last;
        slow  := slow || coalesce(found.slow, '{}');
        IF found.lanes IS NOT NULL AND has_limits THEN
          -- Behind full lanes, the next ones are counted first, because there are not so many locks.
          rooms_now := NULL;
          IF looks > found.looks THEN
            free      := room_in_lanes(rule, k.has_own, found.lanes, at);
            free_at   := least(free_at, free.free_at);
            rooms_now := free.rooms;
          END IF;
          SELECT array_agg(u.lane ORDER BY u.look) FILTER (WHERE u.is_ours) AS lanes,
                 array_agg(u.id ORDER BY u.look) FILTER (WHERE u.is_ours) AS ids,
                 array_agg(u.age ORDER BY u.look) FILTER (WHERE u.is_ours) AS ages, coalesce(bool_or(NOT u.is_ours), false) AS missed
            INTO found
            FROM (
              SELECT l.lane, l.id, l.age, l.look, l.lane = '' OR pg_try_advisory_xact_lock(hashtextextended(
                format('venturi lane %s %s %s', schema_name, CASE WHEN l.lane >= '/' AND l.lane < '0' THEN '' ELSE k.kind END, l.lane),
                0)) AS is_ours
              FROM unnest(found.lanes, found.ids, found.ages, rooms_now) WITH ORDINALITY l (lane, id, age, room, look)
              WHERE coalesce(l.room, 1) > 0
              OFFSET 0) u;
          more := more OR found.missed;
          IF found.lanes IS NOT NULL THEN
            -- This statement sees what the last holders of the locks have committed.
            free      := room_in_lanes(rule, k.has_own, found.lanes, at);
            free_at   := least(free_at, free.free_at);
            rooms_now := free.rooms;
            IF tids <> '{}' THEN
              -- This claim may have chosen some jobs of these lanes already, with another priority or of another kind.
              rooms_now := ARRAY(
                SELECT u.room - (SELECT count(*)::int FROM unnest(places) p
                                 WHERE tour[p] = u.lane AND (tour_kinds[p] = k.nth OR u.lane >= '/' AND u.lane < '0'))
                FROM unnest(found.lanes, rooms_now) WITH ORDINALITY u (lane, room, look) ORDER BY u.look);
            END IF;
            IF 0 >= ANY (rooms_now) THEN
              -- Only lanes with room count, or else blocked ones would end the search.
              SELECT array_agg(u.lane ORDER BY u.look) AS lanes, array_agg(u.id ORDER BY u.look) AS ids,
                     array_agg(u.age ORDER BY u.look) AS ages, array_agg(u.room ORDER BY u.look) AS rooms
                INTO found
                FROM unnest(found.lanes, found.ids, found.ages, rooms_now) WITH ORDINALITY u (lane, id, age, room, look)
                WHERE u.room > 0;
              rooms_now := found.rooms;
            END IF;
            rooms := rooms || rooms_now;
          END IF;
        ELSIF found.lanes IS NOT NULL THEN
          rooms := rooms || array_fill(slots, ARRAY[cardinality(found.lanes)]);
        END IF;
        lanes  := lanes || found.lanes;
        firsts := firsts || found.ids;
        since  := since || found.ages;
      END LOOP;

      most := 1;
      jobs := 0;
      IF rule.ordered AND lanes <> '{}' THEN
        -- The oldest job of each lane, whatever its priority is, or none. Jobs without a lane have no order.
        SELECT array_agg(f.tid ORDER BY f.turn, f.place) AS tids, array_agg(f.suspect ORDER BY f.turn, f.place) AS suspects,
               array_agg(f.created_at ORDER BY f.created_at) AS ages,
               array_agg(f.place + cardinality(tour) ORDER BY f.turn, f.place) AS places, count(*)::int AS jobs,
               0 AS turns, max(f.place) AS last
          INTO found
          FROM (
            SELECT r.tid, r.suspect, r.created_at, r.place, row_number() OVER (PARTITION BY r.place ORDER BY r.created_at, r.id) AS turn
            FROM (
              SELECT * FROM (
                SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.id, j.created_at, v.place::int AS place
                FROM unnest(lanes) WITH ORDINALITY v (lane, place)
                CROSS JOIN LATERAL (
                  SELECT o.id
                  FROM generate_series(0, 2) p (priority)
                  CROSS JOIN LATERAL (
                    SELECT j.id, j.created_at FROM live j
                    WHERE j.state = -1 AND j.kind = k.kind AND j.priority = p.priority::smallint AND j.lane = v.lane
                    ORDER BY j.kind, j.priority, j.lane, j.created_at, j.id LIMIT 1) o
                  ORDER BY o.created_at, o.id LIMIT 1) o
                JOIN live j ON j.id = ANY (ARRAY[o.id]) AND j.state + 0 = -1 AND j.priority = priority::smallint
                  AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
                ORDER BY v.place
                LIMIT slots
                FOR NO KEY UPDATE OF j SKIP LOCKED) in_lanes
              UNION ALL
              SELECT * FROM (
                SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.id, j.created_at, array_position(lanes, '') AS place FROM live j
                WHERE '' = ANY (lanes) AND j.state = 0 AND j.kind = k.kind AND j.priority = priority::smallint
                  AND coalesce(j.lane, '') = '' AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
                ORDER BY j.kind, j.priority, j.created_at, j.id
                LIMIT slots
                FOR NO KEY UPDATE SKIP LOCKED) in_none) r
            ORDER BY turn, r.place
            LIMIT slots) f;
        jobs := found.jobs;
      ELSIF cardinality(lanes) >= slots THEN
        SELECT array_agg(f.tid ORDER BY f.place) AS tids, array_agg(f.suspect ORDER BY f.place) AS suspects,
               array_agg(f.created_at ORDER BY f.created_at) AS ages,
               array_agg(f.place + cardinality(tour) ORDER BY f.place) AS places, count(*)::int AS jobs, 1 AS turns, max(f.place) AS last
          INTO found
          FROM (
            SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.created_at, v.place::int AS place
            FROM unnest(firsts) WITH ORDINALITY v (id, place)
            JOIN live j ON j.id = ANY (ARRAY[v.id]) AND j.state + 0 < 1
            ORDER BY v.place
            LIMIT slots
            FOR NO KEY UPDATE OF j SKIP LOCKED) f;
        jobs := found.jobs;
      END IF;
      IF jobs = 0 AND rule.ordered IS NOT TRUE AND lanes <> '{}' THEN
        -- There are few lanes, or their first jobs are locked.
        -- Some lanes may have few jobs, so the others may give more than their share.
        most := 1 + 2 * slots / cardinality(lanes);
        SELECT array_agg(f.tid ORDER BY f.turn, f.place) AS tids, array_agg(f.suspect ORDER BY f.turn, f.place) AS suspects,
               array_agg(f.created_at ORDER BY f.created_at) AS ages,
               array_agg(f.place + cardinality(tour) ORDER BY f.turn, f.place) AS places, count(*)::int AS jobs,
               max(f.turn)::int AS turns, max(f.place) AS last
          INTO found
          FROM (
            SELECT r.tid, r.suspect, r.created_at, v.place::int AS place,
                   row_number() OVER (PARTITION BY v.place ORDER BY r.created_at, r.id) AS turn
            FROM unnest(lanes, rooms, since) WITH ORDINALITY v (lane, room, since, place)
            CROSS JOIN LATERAL (
              SELECT * FROM (
                SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.id, j.created_at FROM live j
                WHERE v.lane > '' AND j.state = -1 AND j.kind = k.kind AND j.priority = priority::smallint AND j.lane = v.lane
                  AND j.created_at >= v.since AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
                ORDER BY j.kind, j.priority, j.lane, j.created_at, j.id
                LIMIT least(v.room, most)
                FOR NO KEY UPDATE SKIP LOCKED) in_lane
              UNION ALL
              SELECT * FROM (
                SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.id, j.created_at FROM live j
                WHERE v.lane = '' AND j.state = 0 AND j.kind = k.kind AND j.priority = priority::smallint
                  AND coalesce(j.lane, '') = '' AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
                ORDER BY j.kind, j.priority, j.created_at, j.id
                LIMIT least(v.room, most)
                FOR NO KEY UPDATE SKIP LOCKED) in_none) r
            ORDER BY turn, v.place
            LIMIT slots) f;
        jobs := found.jobs;
      END IF;
      IF jobs < slots AND lap < 2 AND (lap, lane) < (stop_lap, stop_lane) THEN
        stop_lap  := lap;
        stop_lane := lane;
        stopped   := true;
      END IF;
      -- A lane with room gives no job while that is locked, and the end of a lock notifies no worker.
      more := more OR jobs < least(slots, cardinality(lanes));
      CONTINUE WHEN jobs = 0;
      tour           := tour || lanes;
      tour_kinds     := tour_kinds || array_fill(k.nth, ARRAY[cardinality(lanes)]);
      tids           := tids || found.tids;
      suspects       := suspects || found.suspects;
      priorities     := priorities || array_fill(priority, ARRAY[found.jobs]);
      ages           := ages || found.ages;
      places         := places || found.places;
      slots          := slots - found.jobs;
      more           := more OR slots > 0 AND found.turns >= most;
      reached[k.nth] := lanes[found.last];
    END LOOP;
    IF stop_lap < 2 AND k.nth <> ALL (tour_kinds) THEN
      reached[k.nth] := stop_lane;
    END IF;
  END LOOP;

  -- The oldest jobs of all kinds. The ages are in the order of the turns, so each kind keeps its order.
  IF plain <> '{}' OR cardinality(tids) > want THEN
    SELECT coalesce(array_agg(c.tid), '{}') AS tids, array_agg(c.suspect) AS suspects, array_agg(c.place) AS places
      INTO found
      FROM (
        SELECT f.tid, f.suspect, f.priority, f.age, f.place
        FROM unnest(tids, suspects, priorities, ages, places) f (tid, suspect, priority, age, place)
        UNION ALL
        SELECT h.tid, h.suspect, h.priority, h.created_at, 0
        FROM unnest(kinds, room) u (kind, room)
        CROSS JOIN LATERAL (
          SELECT j.ctid AS tid, j.losses > 1 AS suspect, j.priority, j.created_at FROM live j
          WHERE j.state = 0 AND j.kind = u.kind AND j.priority >= floor AND j.id <> ALL (skip) AND (suspect OR j.losses < 2)
          ORDER BY j.kind, j.priority, j.created_at, j.id
          LIMIT least(u.room, want)
          FOR NO KEY UPDATE SKIP LOCKED) h
        WHERE u.kind = ANY (plain)
          AND NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = u.kind AND (s.paused_at IS NOT NULL OR s.needs > 0))
        ORDER BY priority, age, place
        LIMIT want) c;
    -- Jobs with lanes or limits that are left out are for the next claim.
    more     := more OR cardinality(tids) > (SELECT count(*) FROM unnest(found.places) p WHERE p > 0);
    tids     := found.tids;
    suspects := found.suspects;
    places   := found.places;
    -- Some lanes were left out after all.
    reached := ARRAY(
      SELECT coalesce((SELECT tour[max(p)] FROM unnest(places) p WHERE p > 0 AND tour_kinds[p] = u.nth),
                      CASE WHEN u.nth = ANY (tour_kinds) THEN u.after ELSE reached[u.nth] END)
      FROM unnest(after) WITH ORDINALITY u (after, nth) ORDER BY u.nth);
    served  := EXISTS (SELECT FROM unnest(places) p WHERE p > 0);
  ELSE
    served  := tids <> '{}';
  END IF;

  more := more OR stopped AND served;

  IF has_rates AND served THEN
    WITH started AS (
      SELECT r.kind, r.lane, sum(r.jobs * r.gap) AS used, min(r.gap * (r.burst - 1)) AS ahead
      FROM (
        SELECT CASE WHEN c.lane >= '/' AND c.lane < '0' THEN '' ELSE c.kind END AS kind, c.lane, c.jobs,
               gap_of_starts(l.lane_starts, l.lane_period, l.lane_burst) AS gap, l.lane_burst AS burst
        FROM (SELECT kinds[tour_kinds[p]] AS kind, tour[p] AS lane, count(*) AS jobs FROM unnest(places) p
              WHERE p > 0 AND tour[p] > '' GROUP BY 1, 2) c
        CROSS JOIN LATERAL (
          SELECT r.* FROM unnest(ARRAY['', c.lane]) n (lane)
          CROSS JOIN LATERAL (SELECT * FROM limits r WHERE r.kind = c.kind AND r.lane = n.lane OFFSET 0) r
          ORDER BY r.lane DESC, r.declared LIMIT 1) l
        UNION ALL
        SELECT c.kind, '', c.jobs, gap_of_starts(l.kind_starts, l.kind_period, l.kind_burst), l.kind_burst
        FROM (SELECT kinds[tour_kinds[p]] AS kind, count(*) AS jobs FROM unnest(places) p WHERE p > 0 GROUP BY 1) c
        CROSS JOIN LATERAL (SELECT * FROM limits r WHERE r.kind = c.kind AND r.lane = '' ORDER BY r.declared LIMIT 1) l) r
      WHERE r.gap IS NOT NULL
      GROUP BY r.kind, r.lane),
    counted AS (
      INSERT INTO lane AS s (kind, lane, next_start)
        SELECT r.kind, r.lane, at + make_interval(secs => r.used) FROM started r ORDER BY r.kind, r.lane
      ON CONFLICT ON CONSTRAINT lane_pkey DO UPDATE SET next_start = greatest(s.next_start, at) + (excluded.next_start - at)
      RETURNING s.next_start - make_interval(secs => (SELECT r.ahead FROM started r WHERE r.kind = s.kind AND r.lane = s.lane)) AS next)
    -- These starts may have used up a rate.
    SELECT least(free_at, min(c.next)) INTO free_at FROM counted c WHERE c.next > at;
  END IF;

  free_in := extract(epoch FROM free_at - at);
  RETURN NEXT;
  free_in := NULL;
  reached := NULL;
  slow    := NULL;
  FOR nth IN 1 .. cardinality(tids) LOOP
    tid        := tids[nth];
    is_suspect := suspects[nth];
    RETURN NEXT;
  END LOOP;
END
$$;

CREATE FUNCTION frozen_schema.current_trace() RETURNS text
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN CASE WHEN (((octet_length(current_setting('venturi.trace'::text, true)) >= 1) AND (octet_length(current_setting('venturi.trace'::text, true)) <= 512)) AND ((current_setting('venturi.trace'::text, true) COLLATE "C") !~ '[\u0001-\u001f\u007f-\u009f]'::text)) THEN current_setting('venturi.trace'::text, true) ELSE NULL::text END;

CREATE FUNCTION frozen_schema.enqueue(kind text, payload json DEFAULT 'null'::json, priority integer DEFAULT 1, delay double precision DEFAULT 0, dedup_key text DEFAULT NULL::text, on_duplicate text DEFAULT 'replace'::text, due_at timestamp with time zone DEFAULT NULL::timestamp with time zone, notify boolean DEFAULT true, start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, lane text DEFAULT NULL::text) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF octet_length(payload::text) > 1000000 THEN
    RAISE EXCEPTION 'venturi: the payload has % bytes, at most 1000000 are stored', octet_length(payload::text)
      USING ERRCODE = '22023', HINT = 'Store the data elsewhere and enqueue its name.';
  END IF;
  IF on_duplicate IS NULL OR on_duplicate = 'with' THEN
    RAISE EXCEPTION 'venturi: on_duplicate is %, not keep, replace or independent', coalesce(quote_literal(on_duplicate), 'NULL')
      USING ERRCODE = '22023';
  END IF;
  IF to_regproc('enqueue_from_coordinator') IS NOT NULL THEN
    -- citus.sql makes it, because on Citus the tables are on another server.
    RETURN enqueue_from_coordinator(kind, payload, priority, delay, dedup_key, on_duplicate, due_at, notify, start_within, once_key,
                                    once_for, lane);
  END IF;
  RETURN (SELECT e.id FROM enqueue_keyed(kind, payload, priority, delay, due_at, dedup_key, on_duplicate, '*', NULL,
                                         NULL, true, coalesce(notify, true), current_trace(), start_within, once_key,
                                         once_for, NULL, lane) e);
END
$$;

CREATE FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text DEFAULT frozen_schema.current_trace(), start_within double precision DEFAULT NULL::double precision, once_key text DEFAULT NULL::text, once_for double precision DEFAULT NULL::double precision, created_at timestamp with time zone DEFAULT NULL::timestamp with time zone, lane text DEFAULT NULL::text, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
#variable_conflict use_column
<<it>>
DECLARE
  schema_name CONSTANT text := (current_schemas(false))[2];
  century     CONSTANT double precision := 3153600000;
  end_of_9999 CONSTANT timestamptz := to_timestamp(253402300799);
  key         text;
  lock_id     bigint;
  held        bigint;
  pending     record;
  at          timestamptz;
  due         timestamptz;
  deadline    timestamptz;
  large       CONSTANT boolean := octet_length(enqueue_keyed.payload::text) > 1024;
  limits_wait CONSTANT boolean := enqueue_keyed.wait AND current_setting('lock_timeout') = '0';
BEGIN
  CASE
    WHEN enqueue_keyed.kind IS NULL OR enqueue_keyed.kind = '' THEN
      RAISE EXCEPTION 'venturi: the kind is empty' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.kind) > 100 THEN
      RAISE EXCEPTION 'venturi: the kind has % bytes, at most 100 are stored', octet_length(enqueue_keyed.kind)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.kind COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the kind has a control character' USING ERRCODE = '22023';
    WHEN enqueue_keyed.payload IS NULL THEN
      RAISE EXCEPTION 'venturi: the payload is NULL; a task without data has the payload ''null'''
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.priority IS NULL OR enqueue_keyed.priority NOT BETWEEN 0 AND 2 THEN
      RAISE EXCEPTION 'venturi: the priority is %, not 0 (high), 1 (normal) or 2 (low)', enqueue_keyed.priority
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.delay = 'NaN' THEN
      RAISE EXCEPTION 'venturi: the delay is not a number' USING ERRCODE = '22023';
    WHEN enqueue_keyed.dedup_key = '' THEN
      RAISE EXCEPTION 'venturi: the dedup key is empty; NULL means none' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.dedup_key) > 200 THEN
      RAISE EXCEPTION 'venturi: the dedup key has % bytes, at most 200 are stored', octet_length(enqueue_keyed.dedup_key)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.dedup_key COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the dedup key has a control character' USING ERRCODE = '22023';
    WHEN enqueue_keyed.start_within = 'NaN' THEN
      RAISE EXCEPTION 'venturi: start_within is not a number' USING ERRCODE = '22023';
    WHEN enqueue_keyed.once_key = '' THEN
      RAISE EXCEPTION 'venturi: the once key is empty; NULL means none' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.once_key) > 200 THEN
      RAISE EXCEPTION 'venturi: the once key has % bytes, at most 200 are stored', octet_length(enqueue_keyed.once_key)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.once_key COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the once key has a control character' USING ERRCODE = '22023';
    WHEN enqueue_keyed.once_for = 'NaN' OR (enqueue_keyed.once_key IS NULL) <> (enqueue_keyed.once_for IS NULL) THEN
      RAISE EXCEPTION 'venturi: once_key needs once_for, a number of seconds, and the other way round'
        USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.trace) > 512 THEN
      RAISE EXCEPTION 'venturi: the trace context has % bytes, at most 512 are stored', octet_length(enqueue_keyed.trace)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.trace COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the trace context has a control character' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.lane) > 200 THEN
      RAISE EXCEPTION 'venturi: the lane has % bytes, at most 200 are stored', octet_length(enqueue_keyed.lane)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.lane COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the lane has a control character' USING ERRCODE = '22023';
    WHEN enqueue_keyed.decision NOT IN ('keep', 'replace', 'with', 'independent') THEN
      RAISE EXCEPTION 'venturi: the decision about a duplicate is %, not keep, replace or independent',
        quote_literal(enqueue_keyed.decision) USING ERRCODE = '22023';
    WHEN enqueue_keyed.decision IS NULL AND enqueue_keyed.expected IS NOT NULL
      OR enqueue_keyed.decision = 'with' AND (enqueue_keyed.expected IS NULL OR enqueue_keyed.expected = '*') THEN
      RAISE EXCEPTION 'venturi: the decision and what it is about do not fit together' USING ERRCODE = '22023';
    ELSE NULL;
  END CASE;

  IF coalesce(enqueue_keyed.once_key, enqueue_keyed.dedup_key) IS NOT NULL THEN
    IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
      RAISE EXCEPTION 'venturi: a job with a dedup key or a once key cannot be enqueued in a transaction that is %',
        current_setting('transaction_isolation') USING ERRCODE = 'VT001',
        DETAIL = 'Its snapshot does not show what others have enqueued while it waited for the key.',
        HINT = 'Use a transaction that is READ COMMITTED.';
    END IF;
    IF limits_wait THEN
      PERFORM set_config('lock_timeout', '5s', true);
    END IF;
    -- In statements of their own, so that the next one has a later snapshot. That shows what the last holder has committed.
    FOREACH key IN ARRAY array_remove(ARRAY['once ' || enqueue_keyed.once_key, enqueue_keyed.dedup_key], NULL) LOOP
      lock_id := hashtextextended(format('venturi %s %s %s', schema_name, enqueue_keyed.kind, it.key), 0);
      IF enqueue_keyed.wait THEN
        PERFORM pg_advisory_xact_lock(lock_id);
      ELSIF NOT pg_try_advisory_xact_lock(lock_id) THEN
        answer := 'busy';
        RETURN;
      END IF;
    END LOOP;

    IF enqueue_keyed.once_key IS NOT NULL THEN
      SELECT o.job_id INTO id FROM once o
        WHERE o.kind = (enqueue_keyed.kind COLLATE "C") AND o.key = (enqueue_keyed.once_key COLLATE "C")
          AND o.expires_at > clock_timestamp();
      IF FOUND THEN
        answer := 'repeated';
        due_in := 0;
        wakes  := false;
      END IF;
    END IF;

    WHILE answer IS NULL AND enqueue_keyed.dedup_key IS NOT NULL LOOP
      SELECT j.id, j.run_count, j.failure_count, j.priority, j.created_at, j.visible_at, j.start_by, j.state, j.carry,
             j.payload IS NULL AS large, coalesce(j.payload, (SELECT p.body FROM payload p WHERE p.job_id = j.id)) AS payload,
             -- One transaction never puts two versions of a row at the same place.
             format('%s.%s.%s.%s', j.id, j.run_count, j.xmin, j.ctid) AS version
        INTO pending
        FROM live j
        WHERE j.kind = (enqueue_keyed.kind COLLATE "C") AND j.dedup_key = (enqueue_keyed.dedup_key COLLATE "C")
          AND j.state < 2 AND j.id <> ALL (coalesce(enqueue_keyed.skip, '{}'))
          -- A job with steps behind it can't take another payload, because its steps would not be done for that one.
          AND (j.run_count = 0 OR NOT EXISTS (SELECT 1 FROM journal s WHERE s.job_id = j.id AND s.event > 12 OFFSET 0))
        ORDER BY j.created_at, j.id
        LIMIT 1;
      EXIT WHEN pending.id IS NULL AND (enqueue_keyed.expected IS NULL OR enqueue_keyed.expected = '*');
      IF pending.id IS NULL OR (enqueue_keyed.expected IS DISTINCT FROM '*'
                              AND enqueue_keyed.expected IS DISTINCT FROM pending.version) THEN
        answer              := 'changed';
        id                  := pending.id;
        version             := pending.version;
        -- Subtracted as numbers, because an infinite time in one row must not fail the jobs beside it.
        due_in              := extract(epoch FROM pending.visible_at) - extract(epoch FROM clock_timestamp());
        found_payload       := pending.payload;
        found_carry         := pending.carry;
        found_priority      := pending.priority;
        found_created_at    := pending.created_at;
        found_visible_at    := pending.visible_at;
        found_run_count     := pending.run_count;
        found_failure_count := pending.failure_count;
        EXIT;
      END IF;
      EXIT WHEN pending.id = held;
      -- Then look once more, because it may have changed before we had the lock.
      IF enqueue_keyed.wait THEN
        SELECT j.id INTO held FROM live j WHERE j.id = pending.id AND j.state + 0 < 2 FOR NO KEY UPDATE;
      ELSE
        SELECT j.id INTO held FROM live j WHERE j.id = pending.id AND j.state + 0 < 2 FOR NO KEY UPDATE SKIP LOCKED;
        IF held IS NULL THEN
          answer := 'busy';
          RETURN;
        END IF;
      END IF;
    END LOOP;
    -- An error resets it as well, because the setting is the transaction's.
    IF limits_wait THEN
      PERFORM set_config('lock_timeout', '0', true);
    END IF;
    IF answer IS NOT NULL THEN
      RETURN;
    END IF;
  END IF;

  -- Not now(), which is when the transaction began.
  at  := coalesce(enqueue_keyed.created_at, clock_timestamp());
  due := CASE
    WHEN enqueue_keyed.due_at IS NULL THEN
      at + make_interval(secs => least(greatest(coalesce(enqueue_keyed.delay, 0), 0), century))
    ELSE least(greatest(enqueue_keyed.due_at, at), end_of_9999) END;
  deadline := CASE WHEN enqueue_keyed.start_within IS NOT NULL THEN
    due + make_interval(secs => least(greatest(enqueue_keyed.start_within, 0), century)) END;

  IF held IS NULL OR enqueue_keyed.decision = 'independent' THEN
    INSERT INTO live AS j (created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by)
      VALUES (at, due, CASE WHEN due > at THEN 1 WHEN enqueue_keyed.lane > '' THEN -1 ELSE 0 END,
              nullif(enqueue_keyed.lane, ''), enqueue_keyed.kind, enqueue_keyed.priority,
              enqueue_keyed.dedup_key, CASE WHEN NOT large THEN enqueue_keyed.payload END,
              nullif(enqueue_keyed.trace, ''), deadline)
      RETURNING j.id INTO id;
    IF large THEN
      INSERT INTO payload (job_id, body) VALUES (enqueue_keyed.id, enqueue_keyed.payload);
    END IF;
    answer := 'inserted';
    wakes  := true;
  ELSE
    id := held;
    IF enqueue_keyed.decision <> 'replace' THEN
      deadline := CASE WHEN deadline IS NOT NULL AND pending.start_by IS NOT NULL THEN greatest(deadline, pending.start_by) END;
    END IF;
    IF enqueue_keyed.decision = 'keep' THEN
      IF deadline IS DISTINCT FROM pending.start_by THEN
        UPDATE live j SET start_by = deadline WHERE j.id = held;
      END IF;
      due    := pending.visible_at;
      wakes  := false;
      answer := 'kept';
    ELSE
      due    := least(due, pending.visible_at);
      wakes  := due < pending.visible_at OR enqueue_keyed.priority < pending.priority;
      answer := CASE enqueue_keyed.decision WHEN 'replace' THEN 'replaced' ELSE 'merged' END;
      UPDATE live j SET
          visible_at    = due,
          state         = CASE WHEN due > at THEN 1 WHEN enqueue_keyed.lane > '' THEN -1 ELSE 0 END,
          lane          = nullif(enqueue_keyed.lane, ''),
          payload       = CASE WHEN NOT large THEN enqueue_keyed.payload END,
          priority      = CASE answer WHEN 'replaced' THEN enqueue_keyed.priority
                                      ELSE least(enqueue_keyed.priority, pending.priority) END,
          carry         = CASE answer WHEN 'merged' THEN coalesce(enqueue_keyed.carry, j.carry) END,
          failure_count = CASE answer WHEN 'merged' THEN j.failure_count ELSE 0 END,
          trace         = coalesce(nullif(enqueue_keyed.trace, ''), j.trace),
          start_by      = deadline
        WHERE j.id = held;
      IF large THEN
        INSERT INTO payload (job_id, body) VALUES (held, enqueue_keyed.payload)
          ON CONFLICT (job_id) DO UPDATE SET body = excluded.body;
      ELSIF pending.large THEN
        DELETE FROM payload p WHERE p.job_id = held;
      END IF;
    END IF;
    INSERT INTO journal (job_id, run_no, event, at, note) VALUES (held, pending.run_count, 10, it.at, answer);
  END IF;

  IF enqueue_keyed.once_key IS NOT NULL THEN
    INSERT INTO once (kind, key, job_id, expires_at)
      VALUES (enqueue_keyed.kind, enqueue_keyed.once_key, enqueue_keyed.id,
              at + make_interval(secs => least(greatest(enqueue_keyed.once_for, 0), century)))
      ON CONFLICT (kind, key) DO UPDATE SET job_id = excluded.job_id, expires_at = excluded.expires_at;
  END IF;

  due_in := greatest(extract(epoch FROM due) - extract(epoch FROM at), 0);
  IF enqueue_keyed.notify AND wakes THEN
    -- In the format that workers parse.
    PERFORM pg_notify(schema_name, format('v1;%s;%s%s',
      CASE WHEN enqueue_keyed.kind COLLATE "C" ~ '[,;]' THEN '*' ELSE enqueue_keyed.kind END, ceil(due_in * 1000)::bigint,
      CASE WHEN due_in > 0 THEN format(';at=%s', ceil(extract(epoch FROM due) * 1000)::bigint) END));
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.gap_of_starts(starts integer, period double precision, burst integer) RETURNS double precision
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN (ceil((((1000000)::double precision * period) / (((starts - burst) + 1))::double precision)) / (1000000)::double precision);

CREATE FUNCTION frozen_schema.keep_held_limits() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF OLD.declared AND OLD.held_until > now() THEN
    RETURN NULL;
  END IF;
  RETURN OLD;
END
$$;

CREATE FUNCTION frozen_schema.limits_changed() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    AS $$
#variable_conflict use_variable
<<it>>
DECLARE
  kind text := coalesce(NEW.kind, OLD.kind);
BEGIN
  IF NEW.held_until IS DISTINCT FROM OLD.held_until AND NEW.changed_at = OLD.changed_at THEN
    -- They were only renewed.
    RETURN NULL;
  ELSIF EXISTS (SELECT FROM limits l WHERE l.kind = it.kind) THEN
    INSERT INTO kind_state AS s (kind, needs) VALUES (kind, 1)
      ON CONFLICT ON CONSTRAINT kind_state_pkey DO UPDATE SET needs = 1 WHERE s.needs < 1;
    IF FOUND THEN
      UPDATE live j SET lane = '' WHERE j.id = ANY (ARRAY(
        SELECT r.id FROM live r WHERE r.state = 2 AND r.kind = it.kind AND r.lane IS NULL FOR NO KEY UPDATE SKIP LOCKED));
    END IF;
  ELSE
    UPDATE kind_state s SET needs = 0 WHERE s.kind = it.kind AND s.needs = 1;
  END IF;
  PERFORM pg_notify(TG_TABLE_SCHEMA, format('v1;%s;0', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END));
  RETURN NULL;
END
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE frozen_schema.limits (
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    declared boolean DEFAULT false NOT NULL,
    per_lane integer,
    in_all integer,
    lane_starts integer,
    lane_period double precision,
    lane_burst integer DEFAULT 1 NOT NULL,
    kind_starts integer,
    kind_period double precision,
    kind_burst integer DEFAULT 1 NOT NULL,
    ordered boolean DEFAULT false NOT NULL,
    stops boolean DEFAULT false NOT NULL,
    changed_at timestamp with time zone DEFAULT now() NOT NULL,
    held_until timestamp with time zone,
    CONSTRAINT limits_valid CHECK ((((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND (per_lane >= 0) AND (in_all >= 0) AND ((lane_starts IS NULL) = (lane_period IS NULL)) AND ((lane_burst >= 1) AND (lane_burst <= COALESCE(lane_starts, 1))) AND ((kind_starts IS NULL) = (kind_period IS NULL)) AND ((kind_burst >= 1) AND (kind_burst <= COALESCE(kind_starts, 1))) AND (lane_period > (0)::double precision) AND (kind_period > (0)::double precision) AND (ordered OR (NOT stops)) AND ((lane = ''::text) OR ((NOT declared) AND (in_all IS NULL) AND (kind_starts IS NULL) AND (NOT ordered)))))
);

CREATE FUNCTION frozen_schema.room_in_kind(rule frozen_schema.limits, at timestamp with time zone, OUT room integer, OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
DECLARE
  gap double precision;
BEGIN
  room := 2147483647;
  IF rule.in_all IS NOT NULL THEN
    room := rule.in_all - (
      SELECT count(*) FROM live j
      WHERE j.kind = rule.kind AND j.state > 0 AND j.state = (SELECT 2) AND j.lane IS NOT NULL AND j.run_count > 0);
  END IF;
  IF room > 0 AND rule.kind_starts IS NOT NULL THEN
    gap     := gap_of_starts(rule.kind_starts, rule.kind_period, rule.kind_burst);
    free_at := (SELECT s.next_start FROM lane s WHERE s.kind = rule.kind AND s.lane = '');
    room    := least(room, rule.kind_burst - ceil(greatest(extract(epoch FROM free_at - at), 0) / gap));
    free_at := CASE WHEN room <= 0 THEN free_at - make_interval(secs => gap * (rule.kind_burst - 1)) END;
  END IF;
END
$$;

CREATE FUNCTION frozen_schema.room_in_lanes(rule frozen_schema.limits, has_own boolean, lanes text[], at timestamp with time zone, OUT rooms integer[], OUT reasons text[], OUT free_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
BEGIN
  SELECT array_agg(CASE WHEN f.reason IS NULL THEN least(f.places, f.starts) ELSE 0 END ORDER BY f.nth),
         array_agg(coalesce(f.reason, CASE WHEN f.places <= 0 THEN 'full lane' WHEN f.starts <= 0 THEN 'rate of lane' END) ORDER BY f.nth),
         min(f.next_start - make_interval(secs => f.gap * (f.burst - 1))) FILTER (
           WHERE f.reason IS NULL AND f.places > 0 AND f.starts <= 0)
    INTO rooms, reasons, free_at
    FROM (
      SELECT v.nth, o.burst, o.gap, s.next_start,
        CASE WHEN v.lane = '' THEN NULL
             WHEN rule.ordered AND EXISTS (
               SELECT FROM live j
               WHERE j.kind = rule.kind AND j.state > 0 AND j.state = (SELECT 1) AND j.lane = v.lane AND j.run_count > 0
               OFFSET 0) THEN 'earlier job'
             WHEN rule.stops AND (
               SELECT f.finished_at FROM finished f, generate_series(1, (SELECT 1)) in_order
               WHERE f.kind = rule.kind AND f.lane BETWEEN v.lane AND v.lane AND f.status = 4 AND f.lane > ''
               ORDER BY f.lane DESC, f.finished_at DESC LIMIT 1)
               > coalesce((SELECT g.released_at FROM lane g WHERE g.kind = rule.kind AND g.lane = v.lane), '-infinity') THEN 'dead job'
             END AS reason,
        CASE WHEN o.most IS NULL THEN 2147483647
             WHEN v.shared THEN o.most - (
               SELECT count(*) FROM (
                 SELECT FROM live j, generate_series(1, (SELECT 1)) in_order
                 WHERE j.lane BETWEEN v.lane AND v.lane AND j.state = 2 AND j.lane >= '/' AND j.lane < '0'
                 ORDER BY j.lane LIMIT o.most) r)
             ELSE o.most - (
               SELECT count(*) FROM live j
               WHERE j.kind = rule.kind AND j.state > 0 AND j.state = (SELECT 2) AND j.lane = v.lane AND j.run_count > 0)
             END::int AS places,
        CASE WHEN o.gap IS NOT NULL THEN
          (o.burst - ceil(greatest(extract(epoch FROM s.next_start - at), 0) / o.gap))::int END AS starts
      -- Jobs without a lane are a lane of their own, which has no limits.
      FROM (SELECT u.lane, u.nth, u.lane >= '/' AND u.lane < '0' AS shared FROM unnest(lanes) WITH ORDINALITY u (lane, nth)) v
      LEFT JOIN LATERAL (
        SELECT l.* FROM limits l WHERE has_own AND l.kind = rule.kind AND l.lane = v.lane AND l.lane > '' OFFSET 0) l ON true
      LEFT JOIN LATERAL (
        SELECT CASE WHEN rule.ordered THEN least(c.most, 1) ELSE c.most END AS most, c.burst,
               gap_of_starts(c.starts, c.period, c.burst) AS gap
        FROM (SELECT CASE WHEN l.kind IS NULL THEN rule.per_lane ELSE l.per_lane END AS most,
                     CASE WHEN l.kind IS NULL THEN rule.lane_starts ELSE l.lane_starts END AS starts,
                     CASE WHEN l.kind IS NULL THEN rule.lane_period ELSE l.lane_period END AS period,
                     CASE WHEN l.kind IS NULL THEN rule.lane_burst ELSE l.lane_burst END AS burst
              WHERE v.lane > '') c) o ON true
      LEFT JOIN LATERAL (
        SELECT s.next_start FROM lane s
        WHERE (has_own OR rule.lane_starts IS NOT NULL) AND s.kind = CASE WHEN v.shared THEN '' ELSE rule.kind END AND s.lane = v.lane
        OFFSET 0) s ON true
      OFFSET 0) f;
END
$$;

CREATE FUNCTION frozen_schema.schedule_changed() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF TG_OP = 'INSERT' OR (NEW.times, NEW.zone, NEW.paused_at) IS DISTINCT FROM (OLD.times, OLD.zone, OLD.paused_at) THEN
    NEW.counts_from := clock_timestamp();
    NEW.next_at     := NULL;
    NEW.problem     := NULL;
    PERFORM pg_notify(TG_TABLE_SCHEMA, 'v1;*;3153600000000;schedules');
  END IF;
  RETURN NEW;
END
$$;

CREATE FUNCTION frozen_schema.waits_for(job_id bigint, OUT reason text, OUT until timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_variable
DECLARE
  at    CONSTANT timestamptz := clock_timestamp();
  job   live;
  lane  text;
  state record;
  rule  limits;
  free  record;
BEGIN
  SELECT * INTO job FROM live l WHERE l.id = job_id;
  lane := coalesce(job.lane, '');
  IF coalesce(job.state, 2) = 2 THEN
    RETURN;
  ELSIF job.state = 1 AND job.visible_at > at THEN
    reason := 'due time';
    until  := job.visible_at;
    RETURN;
  END IF;
  SELECT * INTO state FROM kind_state s WHERE s.kind = job.kind;
  SELECT * INTO rule FROM limits r WHERE r.kind = job.kind AND r.lane = '' ORDER BY r.declared LIMIT 1;
  rule.kind := job.kind;
  free := room_in_kind(rule, at);
  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > 1 THEN
    reason := 'newer worker';
  ELSIF free.room <= 0 THEN
    reason := CASE WHEN free.free_at IS NULL THEN 'full kind' ELSE 'rate of kind' END;
    until  := free.free_at;
  ELSIF lane > '' THEN
    free   := room_in_lanes(rule, true, ARRAY[lane], at);
    reason := free.reasons[1];
    until  := free.free_at;
    IF reason IS NULL AND rule.ordered AND EXISTS (
        SELECT FROM generate_series(0, 2) p (priority)
        CROSS JOIN LATERAL (
          SELECT j.created_at, j.id FROM live j
          WHERE j.state = -1 AND j.kind = job.kind AND j.priority = p.priority::smallint AND j.lane = lane
          ORDER BY j.kind, j.priority, j.lane, j.created_at, j.id LIMIT 1) j
        WHERE (j.created_at, j.id) < (job.created_at, job.id)) THEN
      reason := 'earlier job';
    END IF;
  END IF;
  reason := coalesce(reason, 'free worker');
END
$$;

CREATE TABLE frozen_schema.finished (
    id bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    visible_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone DEFAULT now() NOT NULL,
    run_count integer NOT NULL,
    failure_count integer NOT NULL,
    priority smallint NOT NULL,
    status smallint NOT NULL,
    outcome smallint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    claimed_by text COLLATE pg_catalog."C",
    dedup_key text COLLATE pg_catalog."C",
    payload json,
    carry json,
    note text,
    attachment json,
    trace text COLLATE pg_catalog."C",
    lane text COLLATE pg_catalog."C",
    parent bigint,
    CONSTRAINT finished_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((status >= 3) AND (status <= 5)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((outcome = status) OR ((outcome = 9) AND (status > 3))) AND ((claimed_by IS NOT NULL) OR (outcome = 5))))
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE TABLE frozen_schema.live (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    visible_at timestamp with time zone DEFAULT now() NOT NULL,
    claim_expires_at timestamp with time zone,
    cancel_requested_at timestamp with time zone,
    run_count integer DEFAULT 0 NOT NULL,
    failure_count integer DEFAULT 0 NOT NULL,
    priority smallint DEFAULT 1 NOT NULL,
    state smallint DEFAULT 0 NOT NULL,
    losses smallint DEFAULT 0 NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    claimed_by text COLLATE pg_catalog."C",
    dedup_key text COLLATE pg_catalog."C",
    payload json,
    carry json,
    trace text DEFAULT frozen_schema.current_trace() COLLATE pg_catalog."C",
    claimed_at timestamp with time zone,
    start_by timestamp with time zone,
    lane text COLLATE pg_catalog."C",
    parent bigint,
    CONSTRAINT live_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((state >= '-1'::integer) AND (state <= 2)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((state >= 0) OR (COALESCE(lane, ''::text) > ''::text)) AND
CASE
    WHEN (state = 2) THEN ((run_count > 0) AND (claimed_by IS NOT NULL) AND (claim_expires_at IS NOT NULL))
    ELSE ((COALESCE(claim_expires_at, cancel_requested_at) IS NULL) AND (claimed_by IS NULL))
END))
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_insert_scale_factor='0', autovacuum_vacuum_insert_threshold='100000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off, toast.autovacuum_vacuum_scale_factor='0', toast.autovacuum_vacuum_threshold='5000', toast.vacuum_truncate=off);

ALTER TABLE frozen_schema.live ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME frozen_schema.job_id
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE frozen_schema.journal (
    id bigint NOT NULL,
    job_id bigint NOT NULL,
    run_no integer NOT NULL,
    event smallint NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    claimed_by text COLLATE pg_catalog."C",
    note text,
    attachment json
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE TABLE frozen_schema.payload (
    job_id bigint NOT NULL,
    body json NOT NULL
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE VIEW frozen_schema.jobs AS
 SELECT l.id,
    l.kind,
    l.priority,
        CASE l.state
            WHEN 2 THEN 'claimed'::text
            ELSE 'pending'::text
        END AS status,
    l.created_at,
    l.visible_at,
    l.claim_expires_at,
    l.cancel_requested_at,
    NULL::timestamp with time zone AS finished_at,
    l.claimed_by,
    l.run_count,
    l.failure_count,
    l.dedup_key,
    COALESCE(l.payload, ( SELECT p.body
           FROM frozen_schema.payload p
          WHERE (p.job_id = l.id))) AS payload,
    l.carry,
    NULL::text AS outcome,
        CASE
            WHEN (l.run_count > 0) THEN ( SELECT e.note
               FROM frozen_schema.journal e
              WHERE ((e.job_id = l.id) AND (e.claimed_by IS NOT NULL))
              ORDER BY e.run_no DESC
             LIMIT 1)
            ELSE NULL::text
        END AS note,
    NULL::json AS attachment,
    l.trace,
        CASE l.state
            WHEN 2 THEN l.claimed_at
            ELSE NULL::timestamp with time zone
        END AS claimed_at,
    l.start_by,
    NULLIF(l.lane, ''::text) AS lane,
    (frozen_schema.waits_for(l.id)).reason AS waits_for,
    (frozen_schema.waits_for(l.id)).until AS waits_until
   FROM frozen_schema.live l
UNION ALL
 SELECT f.id,
    f.kind,
    f.priority,
        CASE f.status
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            ELSE 'cancelled'::text
        END AS status,
    f.created_at,
    f.visible_at,
    NULL::timestamp with time zone AS claim_expires_at,
    NULL::timestamp with time zone AS cancel_requested_at,
    f.finished_at,
    f.claimed_by,
    f.run_count,
    f.failure_count,
    f.dedup_key,
    COALESCE(f.payload, ( SELECT p.body
           FROM frozen_schema.payload p
          WHERE (p.job_id = f.id))) AS payload,
    f.carry,
        CASE f.outcome
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            WHEN 5 THEN 'cancelled'::text
            ELSE 'stale-recovered'::text
        END AS outcome,
    f.note,
    f.attachment,
    f.trace,
    NULL::timestamp with time zone AS claimed_at,
    NULL::timestamp with time zone AS start_by,
    NULLIF(f.lane, ''::text) AS lane,
    NULL::text AS waits_for,
    NULL::timestamp with time zone AS waits_until
   FROM frozen_schema.finished f;

CREATE VIEW frozen_schema.journal_entries AS
 SELECT j.job_id,
    j.run_no,
    ('{completed,dead,cancelled,retried,paused,released,stale-recovered,merged,requeued,cancel-requested,step,signal,children}'::text[])[(j.event - 2)] AS event,
    j.at,
    j.claimed_by,
    j.note,
    j.attachment,
    j.id
   FROM frozen_schema.journal j
UNION ALL
 SELECT f.id AS job_id,
    f.run_count AS run_no,
        CASE f.outcome
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            WHEN 5 THEN 'cancelled'::text
            ELSE 'stale-recovered'::text
        END AS event,
    f.finished_at AS at,
    f.claimed_by,
    f.note,
    f.attachment,
    NULL::bigint AS id
   FROM frozen_schema.finished f;

ALTER TABLE frozen_schema.journal ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME frozen_schema.journal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE frozen_schema.kind_state (
    kind text NOT NULL COLLATE pg_catalog."C",
    paused_at timestamp with time zone,
    needs integer DEFAULT 0 NOT NULL
);

CREATE TABLE frozen_schema.lane (
    kind text NOT NULL COLLATE pg_catalog."C",
    lane text NOT NULL COLLATE pg_catalog."C",
    next_start timestamp with time zone,
    released_at timestamp with time zone
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');

CREATE TABLE frozen_schema.migration (
    version integer NOT NULL,
    name text NOT NULL,
    applied_at timestamp with time zone DEFAULT now() NOT NULL,
    compatible_from integer NOT NULL,
    CONSTRAINT migration_valid CHECK (((version > 0) AND ((compatible_from >= 1) AND (compatible_from <= version))))
);

CREATE TABLE frozen_schema.once (
    kind text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL COLLATE pg_catalog."C",
    job_id bigint NOT NULL,
    expires_at timestamp with time zone NOT NULL
);

CREATE TABLE frozen_schema.schedule (
    name text NOT NULL COLLATE pg_catalog."C",
    kind text NOT NULL COLLATE pg_catalog."C",
    payload json DEFAULT 'null'::json NOT NULL,
    priority smallint DEFAULT 1 NOT NULL,
    dedup_key text COLLATE pg_catalog."C",
    trace text COLLATE pg_catalog."C",
    start_within double precision,
    times text NOT NULL,
    zone text DEFAULT 'UTC'::text NOT NULL,
    missed text DEFAULT 'once'::text NOT NULL,
    overlap boolean DEFAULT true NOT NULL,
    paused_at timestamp with time zone,
    counts_from timestamp with time zone DEFAULT now() NOT NULL,
    next_at timestamp with time zone,
    last_at timestamp with time zone,
    last_job bigint,
    problem text,
    revision integer,
    declared text,
    declared_at timestamp with time zone,
    conflict_at timestamp with time zone,
    lane text COLLATE pg_catalog."C",
    CONSTRAINT schedule_valid CHECK ((((octet_length(name) >= 1) AND (octet_length(name) <= 100)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((priority >= 0) AND (priority <= 2)) AND COALESCE(((octet_length(dedup_key) >= 1) AND (octet_length(dedup_key) <= 200)), true) AND COALESCE((start_within >= (0)::double precision), true)))
);

CREATE TABLE frozen_schema.throughput (
    minute timestamp with time zone NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    completed bigint NOT NULL,
    retried bigint NOT NULL,
    dead bigint NOT NULL
)
WITH (fillfactor='50', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');

INSERT INTO frozen_schema.finished VALUES (5, '2026-12-25 06:22:06.090381+00', '2026-12-25 06:22:06.090381+00', '2026-12-25 06:22:06.097143+00', 0, 0, 1, 5, 5, 'chore', NULL, NULL, '{"name":"cancelled","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (1, '2026-12-25 06:22:06.084424+00', '2026-12-25 06:22:06.084424+00', '2026-12-25 06:22:06.173585+00', 1, 0, 1, 3, 3, 'chore', 'vm:32340:266e63e9', NULL, NULL, NULL, 'done', '"completed"', NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (2, '2026-12-25 06:22:06.08506+00', '2026-12-25 06:22:06.08506+00', '2026-12-25 06:22:06.186612+00', 1, 1, 1, 4, 4, 'chore', 'vm:32340:266e63e9', NULL, '{"name":"dead","ballast":""}', NULL, 'never', '"dead"', NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (10, '2026-12-25 06:22:06.234262+00', '2026-12-25 06:22:06.234262+00', '2026-12-25 06:22:06.505274+00', 1, 0, 1, 3, 3, 'booking', 'vm:32340:3e56ed6b', NULL, '{"account":1,"number":0}', NULL, NULL, NULL, NULL, '1', NULL);
INSERT INTO frozen_schema.finished VALUES (14, '2026-12-25 06:22:06.483072+00', '2026-12-25 06:22:06.483072+00', '2026-12-25 06:22:06.505274+00', 1, 0, 1, 3, 3, 'chore', 'vm:32340:3e56ed6b', NULL, '{"name":"completed","ballast":"x"}', NULL, 'done', '"completed"', NULL, '', 8);
INSERT INTO frozen_schema.finished VALUES (18, '2026-12-25 06:22:06.554572+00', '2026-12-25 06:22:06.554572+00', '2026-12-25 06:22:06.668298+00', 1, 0, 1, 3, 3, 'chore', 'vm:32340:5ce021e8', NULL, '{"name":"once","ballast":""}', NULL, 'done', '"once"', NULL, NULL, NULL);

INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (1, 3, 1, 6, '2026-12-25 06:22:06.190611+00', 'vm:32340:266e63e9', 'not yet', '"retried"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (2, 4, 1, 7, '2026-12-25 06:22:06.197763+00', 'vm:32340:266e63e9', NULL, '"paused"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (3, 3, 2, 6, '2026-12-25 06:22:06.200495+00', 'vm:32340:266e63e9', 'not yet', '"retried"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (4, 3, 3, 6, '2026-12-25 06:22:06.207145+00', 'vm:32340:266e63e9', 'not yet', '"retried"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (5, 6, 1, 13, '2026-12-25 06:22:06.45591+00', NULL, 'charge', 'true');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (6, 6, 1, 7, '2026-12-25 06:22:06.461526+00', 'vm:32340:3e56ed6b', 'sleeps: delivery', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (7, 7, 1, 13, '2026-12-25 06:22:06.467827+00', NULL, 'charge', 'true');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (8, 8, 1, 13, '2026-12-25 06:22:06.47238+00', NULL, 'charge', 'true');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (9, 7, 1, 7, '2026-12-25 06:22:06.473677+00', 'vm:32340:3e56ed6b', 'waits for signal: approval', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (10, 8, 1, 15, '2026-12-25 06:22:06.483072+00', NULL, 'parts', '[14, 15, 2]');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (11, 9, 1, 13, '2026-12-25 06:22:06.486212+00', NULL, 'charge', 'true');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (12, 8, 1, 7, '2026-12-25 06:22:06.495915+00', 'vm:32340:3e56ed6b', 'waits for children: parts', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (13, 9, 1, 7, '2026-12-25 06:22:06.495915+00', 'vm:32340:3e56ed6b', 'sleeps: delivery', NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (14, 11, 1, 7, '2026-12-25 06:22:06.513859+00', 'vm:32340:3e56ed6b', NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (15, 15, 1, 7, '2026-12-25 06:22:06.513859+00', 'vm:32340:3e56ed6b', NULL, '"paused"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (16, 9, 1, 14, '2026-12-25 06:22:06.537574+00', NULL, 'approval', '"early"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (17, 19, 1, 7, '2026-12-25 06:22:06.680186+00', 'vm:32340:5ce021e8', NULL, '"claimed"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (18, 20, 1, 12, '2026-12-25 06:22:06.694658+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (19, 23, 0, 10, '2026-12-25 06:22:06.727878+00', NULL, 'replaced', NULL);

INSERT INTO frozen_schema.kind_state VALUES ('booking', NULL, 1);
INSERT INTO frozen_schema.kind_state VALUES ('held', '2026-12-25 06:22:06.731783+00', 0);

INSERT INTO frozen_schema.limits VALUES ('booking', '', true, NULL, NULL, NULL, NULL, 1, NULL, NULL, 1, true, false, '2026-12-25 06:22:06.386169+00', '2026-12-25 06:23:36.386169+00');

INSERT INTO frozen_schema.live VALUES (4, '2026-12-25 06:22:06.085081+00', '2026-12-25 07:22:06.198097+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":""}', '1', NULL, '2026-12-25 06:22:06.187252+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (3, '2026-12-25 06:22:06.085074+00', '2026-12-25 07:22:06.207372+00', NULL, NULL, 3, 3, 1, 1, 0, 'chore', NULL, NULL, '{"name":"retried","ballast":""}', '3', NULL, '2026-12-25 06:22:06.202535+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (12, '2026-12-25 06:22:06.23447+00', '2026-12-25 06:22:06.23447+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":2}', NULL, NULL, NULL, NULL, '1', NULL);
INSERT INTO frozen_schema.live VALUES (13, '2026-12-25 06:22:06.234477+00', '2026-12-25 06:22:06.234477+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":1,"number":3}', NULL, NULL, NULL, NULL, '1', NULL);
INSERT INTO frozen_schema.live VALUES (6, '2026-12-25 06:22:06.221428+00', '2026-12-25 07:22:06.462875+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Sleep"', NULL, NULL, '2026-12-25 06:22:06.419188+00', NULL, '', NULL);
INSERT INTO frozen_schema.live VALUES (7, '2026-12-25 06:22:06.221543+00', '2026-12-25 07:22:06.473873+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Signal"', NULL, NULL, '2026-12-25 06:22:06.443686+00', NULL, '', NULL);
INSERT INTO frozen_schema.live VALUES (8, '2026-12-25 06:22:06.221552+00', '2026-12-25 07:22:06.496132+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"Children"', NULL, NULL, '2026-12-25 06:22:06.463157+00', NULL, '', NULL);
INSERT INTO frozen_schema.live VALUES (9, '2026-12-25 06:22:06.231595+00', '2026-12-25 07:22:06.496201+00', NULL, NULL, 1, 0, 1, 1, 0, 'order', NULL, NULL, '"EarlySignal"', NULL, NULL, '2026-12-25 06:22:06.474133+00', NULL, '', NULL);
INSERT INTO frozen_schema.live VALUES (11, '2026-12-25 06:22:06.234458+00', '2026-12-25 07:22:06.514065+00', NULL, NULL, 1, 0, 1, 1, 0, 'booking', NULL, NULL, '{"account":1,"number":1}', 'null', NULL, '2026-12-25 06:22:06.506319+00', NULL, '1', NULL);
INSERT INTO frozen_schema.live VALUES (15, '2026-12-25 06:22:06.483072+00', '2026-12-25 07:22:06.514135+00', NULL, NULL, 1, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"paused","ballast":"x"}', '1', NULL, '2026-12-25 06:22:06.506319+00', NULL, '', 8);
INSERT INTO frozen_schema.live VALUES (16, '2026-12-25 06:22:06.548162+00', '2026-12-25 06:22:06.548162+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":0}', NULL, NULL, NULL, NULL, '2', NULL);
INSERT INTO frozen_schema.live VALUES (17, '2026-12-25 06:22:06.548255+00', '2026-12-25 06:22:06.548255+00', NULL, NULL, 0, 0, 1, -1, 0, 'booking', NULL, NULL, '{"account":2,"number":1}', NULL, NULL, NULL, NULL, '2', NULL);
INSERT INTO frozen_schema.live VALUES (19, '2026-12-25 06:22:06.566637+00', '2026-12-25 06:22:06.682816+00', '2026-12-25 07:22:06.685841+00', NULL, 2, 0, 1, 2, 0, 'chore', 'vm:32340:5ce021e8', NULL, NULL, '1', NULL, '2026-12-25 06:22:06.685845+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (20, '2026-12-25 06:22:06.573794+00', '2026-12-25 06:22:06.573794+00', '2026-12-25 07:22:06.671884+00', '2026-12-25 06:22:06.694999+00', 1, 0, 1, 2, 0, 'chore', 'vm:32340:5ce021e8', NULL, '{"name":"cancelling","ballast":""}', NULL, NULL, '2026-12-25 06:22:06.671886+00', NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (21, '2026-12-25 06:22:06.702523+00', '2026-12-25 06:22:06.702523+00', NULL, NULL, 0, 0, 0, 0, 0, 'chore', NULL, NULL, NULL, NULL, '00-abc', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (22, '2026-12-25 06:22:06.710479+00', '2026-12-25 07:22:06.710479+00', NULL, NULL, 0, 0, 1, 1, 0, 'chore', NULL, NULL, '{"name":"delayed","ballast":""}', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (23, '2026-12-25 06:22:06.722425+00', '2026-12-25 06:22:06.722425+00', NULL, NULL, 0, 0, 1, 0, 0, 'chore', NULL, 'key', '{"name":"keyed","ballast":"xx"}', NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.live VALUES (24, '2026-12-25 06:22:06.741167+00', '2026-12-25 06:22:06.741167+00', NULL, NULL, 0, 0, 1, 0, 0, 'held', NULL, NULL, 'null', NULL, NULL, NULL, NULL, NULL, NULL);

INSERT INTO frozen_schema.migration VALUES (5, 'create_queue', '2026-12-25 06:22:05.817997+00', 5);
INSERT INTO frozen_schema.migration VALUES (6, 'add_claim_times_and_deadlines', '2026-12-25 06:22:05.817997+00', 5);
INSERT INTO frozen_schema.migration VALUES (7, 'add_schedules', '2026-12-25 06:22:05.817997+00', 5);
INSERT INTO frozen_schema.migration VALUES (8, 'add_lanes', '2026-12-25 06:22:05.817997+00', 5);
INSERT INTO frozen_schema.migration VALUES (9, 'add_throughput', '2026-12-25 06:22:05.817997+00', 5);
INSERT INTO frozen_schema.migration VALUES (10, 'add_steps', '2026-12-25 06:22:05.817997+00', 5);
INSERT INTO frozen_schema.migration VALUES (11, 'repair_lanes_and_plans', '2026-12-25 06:22:05.817997+00', 5);

INSERT INTO frozen_schema.once VALUES ('chore', 'call', 18, '2026-12-25 07:22:06.554572+00');

INSERT INTO frozen_schema.payload VALUES (1, '{"name":"completed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (19, '{"name":"claimed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (21, '{"name":"ready","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');

INSERT INTO frozen_schema.schedule VALUES ('rare', 'chore', '{"name":"scheduled","ballast":""}', 1, NULL, NULL, NULL, 'every 240h', 'UTC', 'once', true, NULL, '2026-12-25 06:22:06.402855+00', '2027-01-04 06:22:06.402855+00', NULL, NULL, NULL, 1, '["chore","every 240h","UTC","once",true,1,null,null,null,"{\"ballast\":\"\",\"name\":\"scheduled\"}"]', '2026-12-25 06:22:06.401123+00', NULL, NULL);

INSERT INTO frozen_schema.throughput VALUES ('2026-12-25 06:22:00+00', 'booking', 1, 0, 0);
INSERT INTO frozen_schema.throughput VALUES ('2026-12-25 06:22:00+00', 'chore', 2, 3, 1);

SELECT pg_catalog.setval('frozen_schema.job_id', 24, true);

SELECT pg_catalog.setval('frozen_schema.journal_id_seq', 19, true);

ALTER TABLE ONLY frozen_schema.finished
    ADD CONSTRAINT finished_pkey PRIMARY KEY (id);

ALTER TABLE ONLY frozen_schema.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (job_id, id);

ALTER TABLE frozen_schema.journal
    ADD CONSTRAINT journal_valid CHECK ((((event >= 3) AND (event <= 15)) AND (run_no >= 0) AND
CASE
    WHEN (event > 9) THEN (claimed_by IS NULL)
    ELSE ((claimed_by IS NOT NULL) OR (event = 5))
END)) NOT VALID;

ALTER TABLE ONLY frozen_schema.kind_state
    ADD CONSTRAINT kind_state_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY frozen_schema.lane
    ADD CONSTRAINT lane_pkey PRIMARY KEY (kind, lane);

ALTER TABLE ONLY frozen_schema.limits
    ADD CONSTRAINT limits_pkey PRIMARY KEY (kind, lane, declared);

ALTER TABLE ONLY frozen_schema.live
    ADD CONSTRAINT live_pkey PRIMARY KEY (id);

ALTER TABLE ONLY frozen_schema.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);

ALTER TABLE ONLY frozen_schema.once
    ADD CONSTRAINT once_pkey PRIMARY KEY (kind, key);

ALTER TABLE ONLY frozen_schema.payload
    ADD CONSTRAINT payload_pkey PRIMARY KEY (job_id);

ALTER TABLE ONLY frozen_schema.schedule
    ADD CONSTRAINT schedule_pkey PRIMARY KEY (name);

ALTER TABLE ONLY frozen_schema.throughput
    ADD CONSTRAINT throughput_pkey PRIMARY KEY (minute, kind);

CREATE INDEX finished_age ON frozen_schema.finished USING btree (status, finished_at);

CREATE INDEX finished_children ON frozen_schema.finished USING btree (parent, id) WHERE (parent IS NOT NULL);

CREATE INDEX finished_ends ON frozen_schema.finished USING btree (finished_at) WHERE (parent IS NOT NULL);

CREATE INDEX finished_failed ON frozen_schema.finished USING btree (id) INCLUDE (kind, status) WHERE (status > 3);

CREATE INDEX finished_stops ON frozen_schema.finished USING btree (kind, lane, finished_at) WHERE ((status = 4) AND (lane > ''::text));

CREATE UNIQUE INDEX journal_run ON frozen_schema.journal USING btree (job_id, run_no) WHERE (claimed_by IS NOT NULL);

CREATE INDEX journal_signals ON frozen_schema.journal USING btree (at) WHERE (event = 14);

CREATE UNIQUE INDEX journal_step ON frozen_schema.journal USING btree (job_id, note, ((event = 14))) WHERE (event > 12);

CREATE INDEX live_astray ON frozen_schema.live USING btree (id) WHERE ((state = 0) AND (lane > ''::text));

CREATE INDEX live_begun ON frozen_schema.live USING btree (kind, state, lane) WHERE ((lane IS NOT NULL) AND (state > 0) AND (run_count > 0));

CREATE INDEX live_children ON frozen_schema.live USING btree (parent, id) WHERE (parent IS NOT NULL);

CREATE INDEX live_dedup ON frozen_schema.live USING btree (kind, dedup_key) WHERE ((state < 2) AND (dedup_key IS NOT NULL));

CREATE INDEX live_lanes ON frozen_schema.live USING btree (kind, priority, lane, created_at, id) WHERE (state = '-1'::integer);

CREATE INDEX live_lease ON frozen_schema.live USING btree (claim_expires_at) WHERE (state = 2);

CREATE INDEX live_ready ON frozen_schema.live USING btree (kind, priority, created_at, id) WHERE (state = 0);

CREATE INDEX live_scheduled ON frozen_schema.live USING btree (kind, visible_at) WHERE (state = 1);

CREATE INDEX live_shared ON frozen_schema.live USING btree (lane) WHERE ((state = 2) AND (lane >= '/'::text) AND (lane < '0'::text));

CREATE INDEX once_age ON frozen_schema.once USING btree (expires_at);

CREATE INDEX schedule_next ON frozen_schema.schedule USING btree (COALESCE(next_at, '-infinity'::timestamp with time zone)) WHERE (paused_at IS NULL);

CREATE TRIGGER keep_held_limits BEFORE DELETE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.keep_held_limits();

CREATE TRIGGER limits_changed AFTER INSERT OR DELETE OR UPDATE ON frozen_schema.limits FOR EACH ROW EXECUTE FUNCTION frozen_schema.limits_changed();

CREATE TRIGGER schedule_changed BEFORE INSERT OR UPDATE OF times, zone, paused_at ON frozen_schema.schedule FOR EACH ROW EXECUTE FUNCTION frozen_schema.schedule_changed();

GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_producer;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_worker;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_reader;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.limits TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.limits TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.limits TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.limits TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.finished TO frozen_schema_reader;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.live TO frozen_schema_reader;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.live TO frozen_schema_caller;

GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_producer;
GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_worker;

GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.journal TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.journal TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.journal TO frozen_schema_reader;
GRANT SELECT,INSERT ON TABLE frozen_schema.journal TO frozen_schema_caller;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.payload TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.payload TO frozen_schema_reader;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_caller;

GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_reader;

GRANT SELECT ON TABLE frozen_schema.journal_entries TO frozen_schema_reader;

GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_producer;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.lane TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.lane TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.lane TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_reader;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.once TO frozen_schema_producer;
GRANT SELECT,DELETE,UPDATE ON TABLE frozen_schema.once TO frozen_schema_worker;
GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.once TO frozen_schema_caller;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.schedule TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.schedule TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.schedule TO frozen_schema_operator;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.throughput TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.throughput TO frozen_schema_reader;


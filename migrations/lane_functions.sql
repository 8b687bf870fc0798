-- The functions for lanes and limits. `migrate` runs this file after functions.sql, under the same rules.
--
--   choose_jobs      a claim through lanes: which jobs may start now?
--   room_in_kind     how many more jobs of a kind may start
--   room_in_lanes    how many more jobs may start in each of its lanes
--   waits_for        why a pending job does not run yet
--   limits_changed   a trigger, for limits that are changed in any way
--   keep_held_limits a trigger, for limits that a running worker declares
--
-- Running jobs are counted, never stored. So no count can be wrong, and the places of a dead worker come back with its leases.
--
-- Two claims that count at the same time would both find the last free place. So a claim locks a lane before it counts. The next
-- statement of the function then sees what the last holder of the lock has committed. A claim never waits for a lane, but takes
-- another one. It waits for a whole kind if that has a limit or a rate in all, because there is nothing else to take.
--
-- choose_jobs and waits_for call the others, which use the search_path of their caller. A path of their own would cost more than the
-- rest of what they do.

-- Seconds between two starts under a rate. The first `burst` jobs need not wait for each other. So no period sees more than `starts`.
-- Rounded up to microseconds, as times are.
CREATE OR REPLACE FUNCTION {schema}.gap_of_starts(starts int, period double precision, burst int) RETURNS double precision
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN ceil(1000000 * period / (starts - burst + 1)) / 1000000;

-- How many more jobs of a kind may start now, whatever their lanes are. `free_at` says when its rate allows the next one.
CREATE OR REPLACE FUNCTION {schema}.room_in_kind(rule {schema}.limits, at timestamptz, OUT room int, OUT free_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_room_in_kind$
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
$venturi_room_in_kind$;

-- How many more jobs of a kind may start now in each of these lanes. If none may, the reason.
--   has_own   some of the lanes may have limits of their own
--   free_at   when a rate allows the next start in any of them
CREATE OR REPLACE FUNCTION {schema}.room_in_lanes(
  rule {schema}.limits, has_own boolean, lanes text[], at timestamptz, OUT rooms int[], OUT reasons text[], OUT free_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_room_in_lanes$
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
$venturi_room_in_lanes$;

-- Chooses and locks the jobs that a worker may start now, of kinds with and without lanes.
--
--   kinds, room  registered kinds below their cap, and how many more of each the worker may take
--   after        for each kind, the lane where the last claim ended. This one goes on behind it. NULL: no lanes are known
--   floor        0 any priority, 1 Normal or lower, 2 Low only
--   want         free slots
--   skip         jobs to leave alone
--   suspect      whether to take jobs that were lost with their workers twice in a row
--   hints        those of earlier claims
--
-- Priority and age decide how many jobs each kind gets. Within a kind, lanes take turns: each gives its oldest job, and a second one
-- only if there are free slots left. Jobs without a lane are a lane of their own, the first one.
--
-- Returns a row for each job, and before them one without a tid, which has
--   at       when the jobs start
--   free_in  seconds until a rate that is used up allows the next start. NULL: none is used up
--   more     there may be more jobs to start at once
--   limited  some of the kinds have limits
--   served   some of the jobs are of kinds with lanes or limits
--   reached  for each kind, the lane where this claim ended. If it has moved although none was served, the claim has not checked all
--            lanes. The worker then goes on from there, until it has been round once.
--   slow     new hints: where the index is full of deleted rows, which stay as long as an old snapshot may need them. For each
--            place the object has the next lane, the age of its first job (neither: there is none), and the seconds to find it.
-- Locks: advisory, on kinds and lanes with limits, and the rows of the jobs, to the end of the transaction.
-- Index: live_lanes, live_ready, live_begun, live_shared, finished_stops; limits_pkey, lane_pkey, kind_state_pkey.
CREATE OR REPLACE FUNCTION {schema}.choose_jobs(
  kinds text[], room int[], after text[], floor int, want int, skip bigint[], suspect boolean, hints jsonb)
RETURNS TABLE (tid tid, is_suspect boolean, at timestamptz, free_in double precision, more boolean, limited boolean, served boolean,
               reached text[], slow jsonb)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_choose_jobs$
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
$venturi_choose_jobs$;

-- Why a pending job does not run yet, and until when if that is known. NULL: it is not pending.
--
--   due time, paused kind, newer worker, full kind, rate of kind, full lane, rate of lane, earlier job, dead job, free worker
CREATE OR REPLACE FUNCTION {schema}.waits_for(job_id bigint, OUT reason text, OUT until timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_waits_for$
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
$venturi_waits_for$;

-- Marks kinds with limits, so that workers that know nothing of limits leave them alone. Then wakes workers, because there may be more
-- room now. Runs that have begun go on, and are counted.
CREATE OR REPLACE FUNCTION {schema}.limits_changed() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_limits_changed$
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
$venturi_limits_changed$;

-- A worker whose code has no limits deletes the declared ones. During a deployment, those may be the limits of the new code. This is
-- a trigger, so that it also holds against workers of version 10.
CREATE OR REPLACE FUNCTION {schema}.keep_held_limits() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_keep_held_limits$
BEGIN
  IF OLD.declared AND OLD.held_until > now() THEN
    RETURN NULL;
  END IF;
  RETURN OLD;
END
$venturi_keep_held_limits$;

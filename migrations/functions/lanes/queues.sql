-- The first half of a claim: which kinds and priorities have work, and how much each may offer.

-- Where a claim has the room for its nth name. The names of a kind with a cap share one: a room of -n stands for that of the nth name.
CREATE OR REPLACE FUNCTION {schema}.place_of_room(room int[], nth int) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_place_of_room$
  SELECT CASE WHEN room[nth] < 0 THEN -room[nth] ELSE nth END
$venturi_place_of_room$;

-- The queues that have anything, the most urgent first. Changes in shared lanes have one of their own, behind those of the kinds.
-- Its kind is empty, and it has neither turns nor jobs.
--   room      for each queue, how many jobs the worker may take
--   limited   some of the kinds have limits
--   in_lanes  there is work that a claim without lanes would not do
--   has_kin   some of the limits are shared with a name that the worker does not have
--   opens_at  the next end of a cooldown, or the next turn that waits for its time
CREATE OR REPLACE FUNCTION {schema}.survey_queues(
  claim {schema}.claim_request, start {schema}.claim_cursor, at timestamptz,
  OUT queues {schema}.claim_queue[], OUT room int[], OUT limited boolean, OUT in_lanes boolean, OUT has_kin boolean, OUT opens_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_survey_queues$
BEGIN
  SELECT coalesce(array_agg(q.queue ORDER BY (q.queue).priority, (q.queue).age) FILTER (WHERE q.has_any), '{}'),
    array_agg(q.room), bool_or(q.limited), bool_or(q.in_lanes) IS TRUE, bool_or(q.limited AND NOT q.names <@ claim.kinds), min(q.opens_at)
  INTO queues, room, limited, in_lanes, has_kin, opens_at
  FROM (
    SELECT q.room, q.limited, q.names, num_nonnulls(c.xid, t.due, j.created_at) > 0 AS has_any,
      c.xid IS NOT NULL OR q.room > 0 AND (t.due <= at OR q.limited AND j.created_at IS NOT NULL) AS in_lanes,
      CASE WHEN q.cools_until > at THEN q.cools_until WHEN t.due > at THEN t.due END AS opens_at,
      (q.place, q.kind, q.priority, q.names, q.limited, c.xid, t.due, j.created_at,
       CASE WHEN q.room > 0 THEN least(j.created_at, CASE WHEN t.due <= at THEN t.since END) END)::claim_queue AS queue
    FROM (
      SELECT 3 * k.nth::int - 2 + p.priority AS place, k.kind, p.priority, s.names, coalesce(s.needs = {needs.limits}, false) AS limited, s.cools_until,
        CASE WHEN s.paused_at IS NOT NULL OR s.cools_until > at OR s.needs > {needs.limits} OR p.priority < claim.floor THEN 0
             ELSE least(claim.room[place_of_room(claim.room, k.nth::int)], claim.want) END AS room
      FROM unnest(claim.kinds || ''::text) WITH ORDINALITY k (kind, nth)
      LEFT JOIN LATERAL (SELECT * FROM kind_state s WHERE s.kind = k.kind {hint.keep_subquery}) s ON true
      CROSS JOIN LATERAL (SELECT unnest(CASE k.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END)) p (priority)
      {hint.keep_subquery}) q
    LEFT JOIN LATERAL (SELECT c.xid FROM changes_behind(q.kind, q.priority, start.changes[q.place], start.open) c LIMIT 1) c ON true
    LEFT JOIN LATERAL (
      SELECT t.due, t.since FROM turn t
      WHERE q.kind > '' AND t.kind = q.kind AND t.priority = q.priority AND t.due >= coalesce(to_timestamp(start.turns[q.place]), '-infinity')
      ORDER BY t.due LIMIT 1) t ON true
    LEFT JOIN LATERAL (
      SELECT j.created_at FROM live j
      WHERE q.kind > '' AND j.state = {state.ready} AND j.kind = q.kind AND j.priority = q.priority
        AND j.created_at >= coalesce(to_timestamp(start.jobs[q.place]), '-infinity')
        AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip) AND (claim.suspect OR j.losses < {losses.of_suspect})
      ORDER BY j.created_at, j.id LIMIT 1) j ON true
    {hint.keep_subquery}) q;
END
$venturi_survey_queues$;

-- The kinds in which a claim has left work, so that the worker tries only those again. An empty name stands for shared lanes.
--   start   as claim_by_turns has returned it
CREATE OR REPLACE FUNCTION {schema}.waiting_kinds(claim {schema}.claim_request, start text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_waiting_kinds$
BEGIN
  RETURN ARRAY(SELECT q.kind FROM survey_queues(claim, split_part(start, '/', 1)::claim_cursor, clock_timestamp()) s, unnest(s.queues) q);
END
$venturi_waiting_kinds$;

-- Looks for the oldest lane of each queue in the next 500 turns, and keeps it in the cursor. Each slot pays for 10 turns, and the
-- next search waits until the last one is paid. So short rounds are searched by each claim, and long ones once in 50 slots.
CREATE OR REPLACE FUNCTION {schema}.find_old_lanes(
  INOUT reached {schema}.claim_cursor, queues {schema}.claim_queue[], want int, at timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_find_old_lanes$
DECLARE
  oldest record;
BEGIN
  IF coalesce(reached.unpaid, 0) <= 0 THEN
    reached.unpaid    := 0;
    reached.old_ages  := NULL;
    reached.old_turns := NULL;
    FOR oldest IN
      SELECT q.place, q.age, t.* FROM unnest(queues) q, LATERAL (
        SELECT t.since, t.due, count(*) OVER () AS turns FROM (
          SELECT t.since, t.due FROM turn t WHERE t.kind = q.kind AND t.priority = q.priority AND t.due BETWEEN q.first_turn AND at
          ORDER BY t.due LIMIT 500 / cardinality(queues)) t
        ORDER BY t.since, t.due DESC LIMIT 1) t
      WHERE q.age IS NOT NULL
    LOOP
      reached.unpaid := reached.unpaid + oldest.turns;
      IF oldest.since < oldest.age THEN
        reached.old_ages[oldest.place]  := date_part('epoch', oldest.since);
        reached.old_turns[oldest.place] := date_part('epoch', oldest.due);
      END IF;
    END LOOP;
  END IF;
  reached.unpaid := reached.unpaid - 10 * least(want, 50);
END
$venturi_find_old_lanes$;

-- Orders queues by their oldest job that may start, although younger lanes have their turns first. An old lane counts until the round
-- has passed it. The names of one kind have one round.
CREATE OR REPLACE FUNCTION {schema}.rank_queues(
  favour {schema}.claim_favour, queues {schema}.claim_queue[], reached {schema}.claim_cursor, at timestamptz)
RETURNS {schema}.claim_queue[]
LANGUAGE plpgsql STABLE
AS $venturi_rank_queues$
BEGIN
  RETURN ARRAY(
    SELECT (q.place, q.kind, q.priority, q.names, q.limited, q.first_change, q.first_turn, q.first_job, q.oldest)::claim_queue
    FROM (
      SELECT q.*, least(q.age, min(least(q.age, o.since)) FILTER (WHERE q.first_turn <= at) OVER kind) AS oldest
      FROM unnest(queues) q, LATERAL (
        SELECT CASE WHEN q.first_turn <= to_timestamp(reached.old_turns[q.place]) THEN to_timestamp(reached.old_ages[q.place]) END) o (since)
      WHERE q.age IS NOT NULL
      WINDOW kind AS (PARTITION BY q.priority, coalesce(q.names[1], q.kind))) q
    ORDER BY urgency(favour, q.priority, q.oldest), q.oldest, q.first_turn);
END
$venturi_rank_queues$;

-- Locks a kind that has a limit or a rate in all, and then counts. A claim waits only for its first such lock, so that no two claims
-- wait for each other. `key` is NULL if there is nothing to lock.
CREATE OR REPLACE FUNCTION {schema}.hold_kind(names text[], limited boolean, since timestamptz, waits boolean, OUT held {schema}.held_kind)
LANGUAGE plpgsql VOLATILE
AS $venturi_hold_kind$
#variable_conflict use_variable
DECLARE
  rule    limits;
  room    record;
  skipped int := 0;
BEGIN
  held.names := names;
  IF limited THEN
    SELECT * INTO rule FROM limits_of(names, '');
  END IF;
  IF coalesce(rule.in_all, rule.kind_starts) IS NULL THEN
    RETURN;
  END IF;
  held.key := hashtextextended(format('venturi limits %s %s', (current_schemas(false))[2], names[1]), 0);
  IF waits THEN
    PERFORM pg_advisory_xact_lock(held.key);
  ELSIF NOT pg_try_advisory_xact_lock(held.key) THEN
    held.places  := 0;
    held.free_at := clock_timestamp() + interval '5 ms';
    RETURN;
  END IF;
  -- Jobs may have started while the transaction with the first limits was open.
  IF rule.in_all IS NOT NULL AND EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (names) AND s.unmarked) THEN
    skipped     := mark_runs(names);
    rule.in_all := rule.in_all - skipped;
    -- Plain claims add nothing to a run list.
    PERFORM drop_run_list(n.kind) FROM unnest(names) n (kind) ORDER BY n.kind COLLATE "C";
    UPDATE kind_state s SET unmarked = NULL
    WHERE skipped = 0 AND s.kind = ANY (ARRAY(SELECT k.kind FROM kind_state k WHERE k.kind = ANY (names) FOR UPDATE SKIP LOCKED));
  END IF;
  -- An assignment costs much less than SELECT INTO.
  room := room_under_names(names, rule, since, clock_timestamp());
  held := (names, held.key, room.places, room.starts, room.free_at, rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows));
END
$venturi_hold_kind$;

-- Locks the lanes whose turn it is in the most urgent queues, and the kinds of these.
--   quotas   for each queue, how many jobs to offer. The nth queue is asked for the nth part, so that many queues cost little more than one
--   visits   those that need no lock
--   crowded  for each queue that may have more lanes than are locked: its age, and at the negated place its last locked turn
CREATE OR REPLACE FUNCTION {schema}.open_queues(
  claim {schema}.claim_request, favour {schema}.claim_favour, queues {schema}.claim_queue[], reached {schema}.claim_cursor, at timestamptz,
  INOUT quotas int[], INOUT lanes {schema}.held_lane[],
  OUT kinds {schema}.held_kind[], OUT holds_kind boolean, OUT visits {schema}.lane_visit[], OUT crowded timestamptz[])
LANGUAGE plpgsql VOLATILE
AS $venturi_open_queues$
DECLARE
  queue  claim_queue;
  kind   held_kind;
  front  held_lane[];
  opened int := 0;
  quota  int;
  most   int;
BEGIN
  holds_kind := false;
  IF cardinality(queues) > 1 THEN
    queues := rank_queues(favour, queues, reached, at);
  END IF;
  FOREACH queue IN ARRAY queues LOOP
    CONTINUE WHEN queue.age IS NULL;
    IF opened >= claim.want + claim.spare THEN
      quotas[queue.place] := 0;
      CONTINUE;
    END IF;
    kind := kinds[(queue.place + 2) / 3];
    IF kind.names IS NULL THEN
      kind := hold_kind(coalesce(queue.names, ARRAY[queue.kind]), queue.limited, queue.age, NOT holds_kind);
      kinds[(queue.place + 2) / 3] := kind;
      holds_kind := holds_kind OR kind.key IS NOT NULL;
    END IF;
    -- Late jobs need no start, so a claim may take more of them.
    quota := least(quotas[queue.place], claim.want / (opened + 1) + 1, kind.places, kind.starts + sign(kind.starts) * claim.spare);
    quotas[queue.place] := quota;
    CONTINUE WHEN quota <= 0;
    opened := opened + 1;
    IF queue.first_turn <= at THEN
      -- The server has room for some thousand locks of all sessions.
      most  := least(quota + claim.spare / opened, 99 / opened + 1);
      front := take_turns(queue, most, at);
      lanes := lanes || front;
      IF cardinality(front) = most THEN
        crowded[queue.place]  := queue.age;
        crowded[-queue.place] := (SELECT t.due FROM turn_of(queue.kind, (front[most]).lane, queue.priority) t);
      ELSIF NOT queue.limited THEN
        visits := visits || join_turns(queue, front, most - cardinality(front), at);
      END IF;
    END IF;
    IF queue.first_job IS NOT NULL THEN
      visits := visits || unlocked_visit(queue, '', coalesce(to_timestamp(reached.laneless[queue.place]), '-infinity'), queue.first_job);
    END IF;
  END LOOP;
END
$venturi_open_queues$;

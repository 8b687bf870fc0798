-- The first half of a claim through lanes: which queues have work, and how much each may offer.
-- A queue is the jobs of one kind and priority. To offer a job is to lock it as a candidate.
--
-- A worker with 20 kinds has 60 queues. If it has 12 free slots and each queue locked 12 lanes with
-- their jobs, a claim would lock 720 jobs to start 12, and keep other workers from the rest. So
-- survey_queues reads only the head of each queue. Then open_queues asks the most urgent queue for
-- 12 jobs, the second for 7, the third for 5, and so on, and asks no more than 12 queues.
--
-- A queue has up to three heads: its first change (a note that a lane needs a check), its first
-- turn (an entry in the round-robin of its lanes), and its first job without a lane.
--
-- Arrays with an element for each queue are indexed by `queue_index`. The nth kind has the
-- indexes 3n - 2 to 3n, by priority. So `(queue_index + 2) / 3` is n.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The index in `room` that has the worker's capacity for its nth name. The names of a kind with a
-- cap share one capacity, and a value of -n refers to that of the nth name. In {5, 8, -1}, the
-- first and the third name may take 5 jobs together.
CREATE OR REPLACE FUNCTION {schema}.place_of_room(room int[], nth int) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_place_of_room$
  SELECT CASE WHEN room[nth] < 0 THEN -room[nth] ELSE nth END
$venturi_place_of_room$;

-- Reads the heads of all queues of a claim. It locks nothing. The changes of shared lanes have one
-- more queue, whose index follows those of the kinds. Its kind is empty, and it has neither turns
-- nor jobs.
-- Returns
--   queues    those that have any head, by priority and then by age
--   room      for each queue, also an empty one, how many jobs the worker may take
--   limited   some of the kinds have limits
--   in_lanes  there is work that a claim without lanes would not do
--   has_kin   some of the limits are shared with a name of the kind that the worker does not have
--   opens_at  the next end of a kind's cooldown, or the next turn that is not due yet
--   known     the mark with which it has read
CREATE OR REPLACE FUNCTION {schema}.survey_queues(
  claim {schema}.claim_request, at timestamptz,
  OUT queues {schema}.claim_queue[], OUT room int[], OUT limited boolean, OUT in_lanes boolean,
  OUT has_kin boolean, OUT opens_at timestamptz, OUT known {schema}.mark)
LANGUAGE plpgsql VOLATILE
AS $venturi_survey_queues$
DECLARE
  -- Most queues have only the recent range of the mark, which begins here.
  recent_xid bigint;
  recent_at  timestamptz;
  has_gaps   boolean;
BEGIN
  known      := replace_future_mark(current_mark());
  recent_xid := coalesce(lower(known.xids), 0);
  recent_at  := coalesce(time_of_key(lower(known.times)), '-infinity');
  has_gaps   := NOT range_merge(known.xids) <@ known.xids
    OR NOT range_merge(known.times) <@ known.times;

  SELECT
    coalesce(
      array_agg(head.queue ORDER BY (head.queue).priority, (head.queue).age)
        FILTER (WHERE head.has_any),
      '{}'),
    array_agg(head.capacity),
    bool_or(head.limited),
    bool_or(head.in_lanes) IS TRUE,
    bool_or(head.limited AND NOT head.names <@ claim.kinds),
    min(head.opens_at)
  INTO queues, room, limited, in_lanes, has_kin, opens_at
  FROM (
    SELECT own.capacity, own.limited, own.names,
      num_nonnulls(head_change.xid, head_turn.due, head_job.created_at) > 0 AS has_any,
      head_change.xid IS NOT NULL
        OR own.capacity > 0
          AND (head_turn.due <= at OR own.limited AND head_job.created_at IS NOT NULL)
        AS in_lanes,
      CASE
        WHEN own.cools_until > at THEN own.cools_until
        WHEN head_turn.due > at THEN head_turn.due
      END AS opens_at,
      (
        own.queue_index, own.kind, own.priority, own.names, own.limited,
        head_change.xid, head_turn.due, head_job.created_at,
        -- age: of the first job without a lane, or of the first due lane's job if that is older
        CASE
          WHEN own.capacity > 0
          THEN least(head_job.created_at, CASE WHEN head_turn.due <= at THEN head_turn.since END)
        END
      )::claim_queue AS queue
    FROM (
      -- One row for each queue, in the order of the indexes.
      SELECT 3 * asked.nth::int - 2 + level.priority AS queue_index,
        asked.kind, level.priority, marks.names,
        coalesce(marks.needs = {needs.limits}, false) AS limited,
        marks.cools_until,
        CASE
          WHEN marks.paused_at IS NOT NULL
            OR marks.cools_until > at
            -- The kind needs something that this claim does not know.
            OR marks.needs > {needs.limits}
            OR level.priority < claim.floor
          THEN 0
          ELSE least(claim.room[place_of_room(claim.room, asked.nth::int)], claim.want)
        END AS capacity,
        -- The mark says nothing of a kind that it lacks.
        has_gaps OR asked.kind <> ALL (known.kinds) AND asked.kind > '' AND known.xid IS NOT NULL
          AS needs_ranges
      -- The appended empty kind is that of the shared lanes. All its changes have priority 0.
      FROM unnest(claim.kinds || ''::text) WITH ORDINALITY asked (kind, nth)
      LEFT JOIN LATERAL (
        SELECT *
        FROM kind_state stored
        WHERE stored.kind = asked.kind
        {hint.keep_subquery}) marks ON true
      CROSS JOIN LATERAL (
        SELECT unnest(CASE asked.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END)
      ) level (priority)
      {hint.keep_subquery}) own
    -- Most parts of the indexes have only the recent range. A plain lookup then costs much less.
    CROSS JOIN LATERAL (
      SELECT own.needs_ranges OR known.older ? part_of_index('change', own.kind, own.priority),
        own.needs_ranges OR known.older ? part_of_index('turn', own.kind, own.priority),
        own.needs_ranges OR known.older ? part_of_index('ready', own.kind, own.priority)
      {hint.keep_subquery}) ranged (changes, turns, jobs)
    LEFT JOIN LATERAL (
      SELECT change.xid
      FROM (
        SELECT recent_xid, 9223372036854775807 WHERE NOT ranged.changes
        UNION ALL
        SELECT * FROM xid_ranges(known, 'change', own.kind, own.priority) WHERE ranged.changes
      ) span (first_xid, last_xid)
      CROSS JOIN LATERAL (
        SELECT change.xid
        FROM lane_change change
        WHERE change.kind = own.kind
          AND change.priority = own.priority
          AND change.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY change.xid
        LIMIT 1) change
      LIMIT 1) head_change ON true
    LEFT JOIN LATERAL (
      SELECT entry.*
      FROM (
        SELECT recent_at, timestamptz 'infinity' WHERE NOT ranged.turns AND own.kind > ''
        UNION ALL
        SELECT span.first_at, span.last_at
        FROM time_ranges(known, 'turn', own.kind, own.priority) span
        WHERE ranged.turns AND own.kind > ''
      ) span (first_at, last_at)
      CROSS JOIN LATERAL (
        SELECT entry.due, entry.since
        FROM turn entry, {hint.in_index_order}
        WHERE entry.kind = own.kind
          AND entry.priority = own.priority
          AND entry.due BETWEEN span.first_at AND span.last_at
        ORDER BY entry.due
        LIMIT 1) entry
      LIMIT 1) head_turn ON true
    LEFT JOIN LATERAL (
      SELECT job.created_at
      FROM (
        SELECT recent_at, -9223372036854775808, timestamptz 'infinity', 9223372036854775807
        WHERE NOT ranged.jobs AND own.kind > ''
        UNION ALL
        SELECT *
        FROM time_ranges(known, 'ready', own.kind, own.priority)
        WHERE ranged.jobs AND own.kind > ''
      ) span (first_at, first_id, last_at, last_id)
      CROSS JOIN LATERAL (
        {scan_span job}
        SELECT job.created_at
        FROM live job
        WHERE job.state = {state.ready}
          AND job.kind = own.kind
          AND job.priority = own.priority
          AND {in_span}
          AND coalesce(job.lane, '') = ''
          AND job.id <> ALL (claim.skip)
          AND ((job.visible_at = job.unreadable_since) IS NOT TRUE
            OR NOT leaves_to_others(
              current_setting('venturi.reader', true),
              job.kind, job.unreadable_by, job.unreadable_until))
          AND (claim.suspect OR job.losses < {losses.of_suspect})
        ORDER BY job.created_at, job.id
        LIMIT 1
        {end_scan}) job
      LIMIT 1) head_job ON true
    {hint.keep_subquery}) head;
END
$venturi_survey_queues$;

-- Locks a kind that has `in_all` or a rate in all, and then counts its capacity. If the kind has
-- neither, it locks nothing, and the result has only `names`.
--   limited  false: the kind is known to have no limits, so they are not read
--   since    the age of its first waiting job, for the rate
--   waits    true: wait for the lock. A claim waits only for its first such lock, so that no two
--            claims wait for each other. Without the lock, the kind has no capacity for 5 ms
CREATE OR REPLACE FUNCTION {schema}.hold_kind(
  names text[], limited boolean, since timestamptz, waits boolean, OUT held {schema}.held_kind)
LANGUAGE plpgsql VOLATILE
AS $venturi_hold_kind$
#variable_conflict use_variable
DECLARE
  rule     limits;
  capacity record;
  skipped  int := 0;
BEGIN
  held.names := names;
  IF limited THEN
    SELECT * INTO rule FROM limits_of(names, of_lane => '');
  END IF;
  IF coalesce(rule.in_all, rule.kind_starts) IS NULL THEN
    RETURN;
  END IF;

  -- The second schema in the search path is venturi's own.
  held.key := hashtextextended(
    format('venturi limits %s %s', (current_schemas(false))[2], names[1]), 0);
  IF waits THEN
    PERFORM pg_advisory_xact_lock(held.key);
  ELSIF NOT pg_try_advisory_xact_lock(held.key) THEN
    held.permits := 0;
    held.free_at := clock_timestamp() + interval '5 ms';
    RETURN;
  END IF;

  -- Plain claims may have started jobs while the transaction with the kind's first limits was open.
  -- The count sees those jobs only once they are marked.
  IF rule.in_all IS NOT NULL
    AND EXISTS (SELECT FROM kind_state marks WHERE marks.kind = ANY (names) AND marks.unmarked)
  THEN
    -- A locked job can't be marked now, but it uses a permit all the same.
    skipped     := mark_runs(names);
    rule.in_all := rule.in_all - skipped;

    -- Plain claims add nothing to a run list, so the list may lack their jobs.
    PERFORM drop_run_list(name.kind)
    FROM unnest(names) name (kind)
    ORDER BY name.kind COLLATE "C";

    -- If a job or one of these rows is locked, the flag stays, and the next claim tries again.
    UPDATE kind_state marks
    SET unmarked = NULL
    WHERE skipped = 0
      AND marks.kind = ANY (ARRAY(
        SELECT unlocked.kind
        FROM kind_state unlocked
        WHERE unlocked.kind = ANY (names)
        FOR UPDATE SKIP LOCKED));
  END IF;

  -- An assignment costs much less than SELECT INTO.
  capacity := room_under_names(names, rule, since, clock_timestamp());
  held := (
    names, held.key, capacity.permits, capacity.starts, capacity.free_at,
    rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows));
END
$venturi_hold_kind$;

-- Goes through the queues, the most urgent first. It gives each a quota, and locks its kind and the
-- lanes at the front of its round.
--   quotas      for each queue. Given: how many jobs the worker may take. Returned: how many the
--               queue should offer
--   lanes       the lanes that the claim has locked. The new ones are appended
-- Returns
--   kinds       the capacity of each kind whose queues it has reached, from hold_kind
--   holds_kind  it has locked a kind
--   visits      what may offer jobs without the lock of a lane: the jobs that have no lane, and the
--               lanes without limits that other claims hold
--   crowded     for each queue that may have more due lanes than are locked: at its index, the age
--               of the queue, and at the negated index, the due time of the last locked turn
CREATE OR REPLACE FUNCTION {schema}.open_queues(
  claim {schema}.claim_request, favour {schema}.claim_favour, queues {schema}.claim_queue[],
  reached {schema}.claim_cursor, at timestamptz,
  INOUT quotas int[], INOUT lanes {schema}.held_lane[],
  OUT kinds {schema}.held_kind[], OUT holds_kind boolean, OUT visits {schema}.lane_visit[],
  OUT crowded timestamptz[])
LANGUAGE plpgsql VOLATILE
AS $venturi_open_queues$
DECLARE
  queue  claim_queue;
  kind   held_kind;
  front  held_lane[];
  -- How many queues have got a quota so far.
  opened int := 0;
  quota  int;
  most   int;
BEGIN
  holds_kind := false;
  IF cardinality(queues) > 1 THEN
    queues := rank_queues(favour, queues, reached, at);
  END IF;

  FOREACH queue IN ARRAY queues LOOP
    -- Without an age, the queue has no job that this claim could take.
    CONTINUE WHEN queue.age IS NULL;
    -- One job from each of the opened queues would fill all slots. The worker raises `spare` after
    -- claims that have met only blocked lanes or late jobs.
    IF opened >= claim.want + claim.spare THEN
      quotas[queue.queue_index] := 0;
      CONTINUE;
    END IF;

    -- The three queues of a kind share its lock and its count.
    kind := kinds[(queue.queue_index + 2) / 3];
    IF kind.names IS NULL THEN
      kind := hold_kind(
        coalesce(queue.names, ARRAY[queue.kind]), queue.limited,
        since => queue.age, waits => NOT holds_kind);
      kinds[(queue.queue_index + 2) / 3] := kind;
      holds_kind := holds_kind OR kind.key IS NOT NULL;
    END IF;

    quota := least(
      quotas[queue.queue_index],
      -- The nth queue is asked for the nth part, so that many queues cost little more than one.
      claim.want / (opened + 1) + 1,
      kind.permits,
      -- Jobs past their `start_by` use no start of the rate, so the claim may take `spare` more.
      -- Through sign(), a rate that is used up still gives 0.
      kind.starts + sign(kind.starts) * claim.spare);
    quotas[queue.queue_index] := quota;
    CONTINUE WHEN quota <= 0;
    opened := opened + 1;

    IF queue.first_turn <= at THEN
      -- One lane for each job, but at most 100 in the first queue, 50 in the second, and so on.
      -- The server's lock table holds only some thousand locks, for all sessions together.
      most  := least(quota + claim.spare / opened, 99 / opened + 1);
      front := take_turns(queue, most, at);
      lanes := lanes || front;
      IF cardinality(front) = most THEN
        -- More lanes may be due behind these.
        crowded[queue.queue_index]  := queue.age;
        crowded[-queue.queue_index] := (
          SELECT last.due FROM turn_of(queue.kind, (front[most]).lane, queue.priority) last);
      ELSIF NOT queue.limited THEN
        -- Any other due lanes are held by other claims. Without limits, they need no lock.
        visits := visits || join_turns(queue, front, most - cardinality(front), at);
      END IF;
    END IF;

    -- The jobs without a lane count as one more lane. Its position in the round is the time when
    -- this worker last served it.
    IF queue.first_job IS NOT NULL THEN
      visits := visits || unlocked_visit(
        queue,
        lane => '',
        due => coalesce(to_timestamp(reached.laneless[queue.queue_index]), '-infinity'),
        since => queue.first_job,
        first_id => NULL);
    END IF;
  END LOOP;
END
$venturi_open_queues$;

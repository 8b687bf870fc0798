-- Which jobs a claim through lanes takes, once it knows the capacity of its lanes.
--
-- Two orders have to be merged. Between queues (the jobs of one kind and priority), priority and
-- age decide. Within a queue, the lanes are served round-robin: each gives its oldest job, and a
-- second one only if slots are left. The jobs without a lane count as one more lane.
--
-- Lane A has 1,000 old jobs, B has two newer ones and C has one. A claim for 5 jobs takes A1, B1,
-- C1, A2, B2. By age alone it would take A1 to A5, and B and C would wait for all of A.
--
-- A visit is a lane at one priority that the claim has checked (visits.sql). An offer is a job that
-- the claim has locked, and may take. offer_jobs locks more jobs than are needed, and sorts them.
-- accept_offers goes through them, and takes each one that all limits allow.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The priority by which one claim sorts a job that was created at `age`. Lower comes first.
-- A job with a priority boost (`favour`) gets -2 or -1, so it comes before the priorities 0 to 2.
CREATE OR REPLACE FUNCTION {schema}.urgency(
  favour {schema}.claim_favour, priority smallint, age timestamptz) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_urgency$
  SELECT CASE
    WHEN favour.floor BETWEEN 1 AND priority AND age < favour.passed_at THEN priority - 3
    ELSE priority
  END
$venturi_urgency$;

-- Locks the jobs that the visited lanes can give, and returns them in the order in which they
-- should start.
--   quotas   for each queue, how many jobs it should offer
--   crowded  for each queue that may have more due lanes than the claim has locked: at its index,
--            the age of the queue, and at the negated index, the due time of the last locked turn
--   missed   the indexes of the visits that had capacity, and offered no job
--
-- In a crowded queue, no lane offers a second job, because other lanes still wait for their first.
-- A lane that was locked for a change may have its turn behind those unvisited lanes. It starts a
-- job only if no visited lane before them can, because the unvisited ones may all be blocked, too.
CREATE OR REPLACE FUNCTION {schema}.offer_jobs(
  claim {schema}.claim_request, favour {schema}.claim_favour, visits {schema}.lane_visit[],
  quotas int[], crowded timestamptz[], at timestamptz,
  OUT offers {schema}.claim_offer[], OUT missed int[])
LANGUAGE plpgsql VOLATILE
AS $venturi_offer_jobs$
DECLARE
  -- For so long after it has become due, a lane waits for a worker that may read its next job.
  reader_wait CONSTANT interval := '2 s';
  known       mark;
BEGIN
  -- Otherwise each queue with older jobs that have no lane would read the mark again.
  IF EXISTS (
    SELECT FROM unnest(visits) visited
    WHERE visited.lane = '' AND visited.since < at - interval '0.5 s')
  THEN
    known := current_mark();
  END IF;

  SELECT
    array_agg(ranked.offer
      ORDER BY urgency(favour, ranked.priority, ranked.age), ranked.age, ranked.behind DESC)
      FILTER (WHERE ranked.is_job),
    array_agg(ranked.visit) FILTER (WHERE NOT ranked.is_job)
  INTO offers, missed
  FROM (
    -- A row for each locked job, and one for each visit that has none.
    SELECT source.priority, source.visit, job.id IS NOT NULL AS is_job,
      -- A job counts as old as the oldest one behind it in its queue. So the sort by age merges the
      -- queues, and keeps the round-robin order within each. `behind` breaks the ties.
      min(least(job.created_at, source.unvisited_age)) OVER rest AS age,
      count(job.id) OVER rest AS behind,
      (
        job.id, job.created_at, source.scope, source.visit, source.queue_index, source.permits,
        source.starts, job.ctid,
        job.losses >= {losses.of_suspect},  -- is_suspect
        (job.start_by < at) IS TRUE,        -- is_late
        job.round = source.depth,           -- is_cut: the lane has given all that it was asked for
        -- is_last: the last offer of its queue, or the last one before the unvisited lanes
        1 IN (
          count(job.id) OVER rest,
          count(job.id) FILTER (WHERE source.due <= crowded[-source.queue_index]) OVER rest)
      )::claim_offer AS offer
    FROM (
      -- The visits that have jobs and capacity.
      SELECT visited.*, visited.ordinality::int AS visit,
        -- All names of a renamed kind have one round.
        coalesce(visited.names[1], visited.kind) AS name,
        -- If no visited lane is as old as its queue, the oldest job is in an unvisited lane.
        CASE
          WHEN crowded[visited.queue_index] < min(visited.since) OVER queue
          THEN crowded[visited.queue_index]
        END AS unvisited_age,
        -- How many jobs to ask of the lane. Other lanes may have few, so it is asked for twice its
        -- even share, but not for more than is left if each other lane gives one. With a quota of
        -- 12, that is 8 jobs from each of 3 lanes, and 1 from each of 12 lanes.
        CASE
          WHEN crowded[visited.queue_index] IS NOT NULL THEN 1
          ELSE greatest(
            least(
              quotas[visited.queue_index] - count(*) OVER queue + 1,
              2 * quotas[visited.queue_index] / count(*) OVER queue),
            1)
        END AS depth,
        -- The lane stops at a job that this worker could not read (unreadable.sql).
        CASE
          WHEN visited.scope IS NOT NULL AND visited.due > at - reader_wait
          THEN current_setting('venturi.reader', true)
        END AS reader
      FROM unnest(visits) WITH ORDINALITY visited
      WHERE least(visited.permits, visited.starts) > 0
        AND quotas[visited.queue_index] > 0
        AND visited.since IS NOT NULL
      WINDOW queue AS (PARTITION BY visited.queue_index)) source
    LEFT JOIN LATERAL (
      -- The nth job of a lane belongs to the nth round.
      SELECT locked.*, row_number() OVER so_far AS round,
        bool_or(locked.stops_lane) OVER so_far AS is_left
      FROM (
        -- Only one of the two branches reads anything, because the lane is either empty or not.
        SELECT *
        FROM (
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by,
            source.reader = ANY (ready.unreadable_by) AND ready.visible_at = ready.unreadable_since
              AS stops_lane
          FROM live ready
          WHERE source.lane > ''
            AND ready.state = {state.ready_in_lane}
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND ready.lane = source.lane
            AND (ready.created_at, ready.id)
              >= (source.since, lowest_id(source.first_at, source.first_id))
            -- In an ordered lane, `first_at` and `first_id` allow only the job that is next.
            AND ready.created_at <= coalesce(source.first_at, 'infinity')
            AND (source.first_at IS NULL OR ready.id = source.first_id)
            AND CASE
              WHEN (ready.visible_at = ready.unreadable_since) IS NOT TRUE
                THEN ready.id <> ALL (claim.skip)
              -- It has to stop the lane even while the worker skips it.
              WHEN source.reader = ANY (ready.unreadable_by) THEN true
              ELSE ready.id <> ALL (claim.skip)
                AND NOT leaves_to_others(
                  current_setting('venturi.reader', true),
                  ready.kind, ready.unreadable_by, ready.unreadable_until)
            END
            AND (claim.suspect OR ready.losses < {losses.of_suspect})
            -- If an enqueue holds the job, note that a claim wants it (enqueue/wanted.sql).
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED) in_lane
        UNION ALL
        SELECT in_none.*
        FROM ready_ranges(known, source.kind, source.priority, source.since) span
        CROSS JOIN LATERAL (
          {scan_span ready}
          SELECT ready.ctid, ready.id, ready.created_at, ready.losses, ready.start_by,
            false AS stops_lane
          FROM live ready
          WHERE ready.state = {state.ready}
            AND ready.kind = source.kind
            AND ready.priority = source.priority
            AND {in_span}
            AND coalesce(ready.lane, '') = ''
            AND ready.id <> ALL (claim.skip)
            AND ((ready.visible_at = ready.unreadable_since) IS NOT TRUE
              OR NOT leaves_to_others(
                current_setting('venturi.reader', true),
                ready.kind, ready.unreadable_by, ready.unreadable_until))
            AND (claim.suspect OR ready.losses < {losses.of_suspect})
            AND (ready.xmax = 0
              OR NOT may_be_held(ready.id, ready.dedup_key)
              OR lock_or_want(ready.id))
          ORDER BY ready.created_at, ready.id
          LIMIT source.depth
          FOR NO KEY UPDATE SKIP LOCKED
          {end_scan}) in_none
        WHERE source.lane = ''
        -- A job past its `start_by` uses no start of a rate, so `spare` lets a claim lock more.
        LIMIT least(source.depth, source.permits, source.starts::bigint + claim.spare)) locked
      WINDOW so_far AS (ROWS UNBOUNDED PRECEDING)
    ) job ON true
    -- A lane that stops at its first job has no row. So it has no miss, and keeps its turn.
    WHERE job.is_left IS NOT TRUE
    -- The round-robin order backwards, so the frame has this job and all that are behind it.
    WINDOW rest AS (
      PARTITION BY source.name, source.priority
      ORDER BY job.round DESC, source.due DESC, job.id DESC
      ROWS UNBOUNDED PRECEDING)) ranked;
END
$venturi_offer_jobs$;

-- Takes offers in their order, as far as the worker, their kinds and their lanes have capacity.
--   holds_kind  the claim has locked a kind already, so it may not wait for another
--   kinds       the capacity of each kind, from hold_kind. Those that are missing are added
--   taken       the accepted offers, the last one first
CREATE OR REPLACE FUNCTION {schema}.accept_offers(
  claim {schema}.claim_request, offers {schema}.claim_offer[], holds_kind boolean,
  INOUT kinds {schema}.held_kind[], OUT taken {schema}.claim_offer[])
LANGUAGE plpgsql VOLATILE
AS $venturi_accept_offers$
DECLARE
  offer      claim_offer;
  kind       held_kind;
  -- The index of the offer's kind in `kinds`, and in `capacities`.
  nth        int;
  own        int;
  -- How many more jobs of each kind the worker may take.
  capacities int[]    := claim.room;
  -- The worker may still take a suspected poison job. A claim takes one at most.
  suspect    boolean  := claim.suspect;
  -- For each queue: a job was taken from a lane that may have more than it has offered.
  cut        boolean[];
  -- Each taken job adds the lock keys of its lane (`scope`) and of its kind, for `fits` to count:
  -- in `runs` for the concurrency limits, and in `starts` for the rates.
  runs       bigint[] := '{}';
  starts     bigint[] := '{}';
BEGIN
  FOREACH offer IN ARRAY offers LOOP
    -- Each kind has three queues, so `(queue_index + 2) / 3` is the index of the kind.
    IF nth IS DISTINCT FROM (offer.queue_index + 2) / 3 THEN
      nth  := (offer.queue_index + 2) / 3;
      own  := place_of_room(claim.room, nth);
      kind := kinds[nth];
      -- open_queues has not counted this kind, as when the lane was locked only for a change.
      IF kind.names IS NULL THEN
        kind := hold_kind(
          names_of(claim.kinds[nth]),
          limited => true, since => offer.created_at, waits => NOT holds_kind);
        kinds[nth] := kind;
        holds_kind := holds_kind OR kind.key IS NOT NULL;
      END IF;
    END IF;

    IF capacities[own] > 0
      AND (suspect OR NOT offer.is_suspect)
      AND fits(offer.permits, runs, offer.scope)
      AND fits(kind.permits, runs, kind.key)
      -- A late job is only claimed to be cancelled, so no rate applies to it.
      AND (offer.is_late
        OR fits(offer.starts, starts, offer.scope) AND fits(kind.starts, starts, kind.key))
    THEN
      taken := array_prepend(offer, taken);
      EXIT WHEN cardinality(taken) = claim.want;

      capacities[own] := capacities[own] - 1;
      suspect         := suspect AND NOT offer.is_suspect;
      runs            := runs || ARRAY[offer.scope, kind.key];
      IF NOT offer.is_late AND coalesce(offer.starts, kind.starts) IS NOT NULL THEN
        starts := starts || ARRAY[offer.scope, kind.key];
      END IF;
      cut[offer.queue_index] := cut[offer.queue_index] OR offer.is_cut;
    END IF;

    -- The queue has run out of offers, but perhaps not of jobs. If its kind could start more, stop
    -- here and leave the slots to the next claim, because later offers would overtake those jobs.
    IF offer.is_last AND cut[offer.queue_index] THEN
      EXIT WHEN capacities[own] > 0
        AND fits(kind.permits, runs, kind.key)
        AND fits(kind.starts, starts, kind.key);
    END IF;
  END LOOP;
END
$venturi_accept_offers$;

-- True if a limit allows one more job: `key` occurs fewer than `room` times in `used`. A `room` of
-- NULL means no limit. The second test saves the count if the whole array is too short to matter.
CREATE OR REPLACE FUNCTION {schema}.fits(room int, used bigint[], key bigint) RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $venturi_fits$
  SELECT room IS NULL OR room > cardinality(used) OR room > cardinality(array_positions(used, key))
$venturi_fits$;

-- Counts the starts of the taken jobs for the rates of their lanes and of their kinds.
CREATE OR REPLACE FUNCTION {schema}.pay_rates(
  taken {schema}.claim_offer[], visits {schema}.lane_visit[], kinds {schema}.held_kind[],
  at timestamptz) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_pay_rates$
BEGIN
  PERFORM count_starts(
    -- count_starts stores under the first name, so the job's own name goes first.
    (visits[offer.visit]).kind || array_remove(rule.names, (visits[offer.visit]).kind),
    rule.lane, rule.rate, jobs => count(*)::int, since => min(offer.created_at), at => at)
  FROM unnest(taken) offer,
    LATERAL (
      -- The rate of the job's lane,
      SELECT (visits[offer.visit]).names, (visits[offer.visit]).lane, (visits[offer.visit]).rate
      UNION ALL
      -- and that of its whole kind, which has the empty lane. `(queue_index + 2) / 3` is its index.
      SELECT (kinds[(offer.queue_index + 2) / 3]).names, '',
        (kinds[(offer.queue_index + 2) / 3]).rate) rule
  WHERE NOT offer.is_late AND (rule.rate).starts IS NOT NULL
  GROUP BY (visits[offer.visit]).kind, rule.names, rule.lane, rule.rate;
END
$venturi_pay_rates$;

-- Steps 5 and 6 of a claim: which jobs could start, and which of them do.
--
-- The kind `charge` has 1,000 old jobs in the lane A and two in B, and `receipt` has two in C. A
-- claim for 6 jobs takes A1, C1, B1, C2, A2, B2, or begins with C1 if `receipt` has the lower lot.
-- Jobs without a lane go by age. While there are jobs of both sorts, they alternate.

-- True if no other transaction has locked this ready job. It then has the lock itself. Callers
-- spare the call for nearly all rows, because `xmax` shows that nobody has ever locked them.
CREATE OR REPLACE FUNCTION {schema}.lock_if_free(job bigint, dedup_key text) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_if_free$
BEGIN
  -- An enqueue that holds the row is asked to leave it alone next time (../enqueue/wanted.sql).
  IF may_be_held(job, dedup_key) THEN
    RETURN lock_or_want(job);
  END IF;
  PERFORM FROM live own
  WHERE own.id = job AND own.state {hint.no_index} <= {state.ready}
  FOR NO KEY UPDATE SKIP LOCKED;
  RETURN FOUND;
END
$venturi_lock_if_free$;

-- The first jobs of the visited lanes, as far as these and their kinds have room.
--   crowded  the priorities in which further lanes may be due
--   missed   the indexes of the visits that had room, and no job to offer
CREATE OR REPLACE FUNCTION {schema}.offers_in_lanes(
  claim {schema}.claim_terms, visits {schema}.visit[], rooms {schema}.kind_room[],
  crowded smallint[], at timestamptz,
  OUT offers {schema}.offer[], OUT missed int[])
LANGUAGE plpgsql VOLATILE
AS $venturi_offers_in_lanes$
DECLARE
  -- For so long after it has become due, a lane waits for a worker that may read its next job.
  reader_wait CONSTANT interval := '2 s';
BEGIN
  WITH open AS (
    SELECT own.*, own.ordinality::int AS visit, room.cap,
      -- A job past its `start_by` uses no start of a rate, so `spare` lets a claim take more.
      least(
        claim.want, room.capacity, own.permits, room.permits,
        own.starts::bigint + claim.spare, room.starts::bigint + claim.spare) AS room,
      count(*) OVER (PARTITION BY own.priority, own.names) AS lanes
    FROM unnest(visits) WITH ORDINALITY own
    JOIN unnest(rooms) room ON room.kind = own.kind
    WHERE own.priority >= claim.priority_floor
      AND least(own.permits, own.starts, room.capacity, room.permits, room.starts) > 0),
  asked AS (
    SELECT open.*,
      -- Other lanes may have few jobs, so each is asked for twice its share. 2 kinds with 4 lanes
      -- each offer up to 5 jobs of each lane to 16 slots.
      least(
        open.room,
        floor(2 * claim.want / (open.lanes * sum(1 / open.lanes::float8) OVER level))::bigint + 1)
        AS depth
    FROM open
    WINDOW level AS (PARTITION BY open.priority)),
  found AS MATERIALIZED (
    SELECT asked.visit, asked.names[1] AS name, asked.kind, asked.lane, asked.priority, asked.cap,
      asked.scope, asked.permits, asked.starts, job.*,
      urgency_in(claim, asked.priority, job.created_at) AS urgency,
      -- The names of a renamed kind have a turn each, but share the lane.
      row_number() OVER so_far AS nth,
      first_value(asked.place) OVER so_far AS place,
      bool_or(job.stops_lane) OVER so_far AS is_left,
      row_number() OVER so_far >= asked.depth AND asked.depth < asked.room AS is_cut
    FROM asked
    LEFT JOIN LATERAL (
      SELECT ready.ctid AS tid, ready.id, ready.created_at, ready.losses, ready.start_by, stops_lane
      FROM live ready,
        -- The lane stops at a job that this worker could not read (../lanes/unreadable.sql).
        LATERAL (
          SELECT (ready.visible_at = ready.unreadable_since
            AND claim.worker = ANY (ready.unreadable_by)
            AND asked.is_locked AND asked.place > at - reader_wait) IS TRUE) own (stops_lane)
      WHERE ready.state = {state.ready_in_lane}
        AND ready.kind = asked.kind AND ready.priority = asked.priority AND ready.lane = asked.lane
        -- An ordered lane allows only the job that is next.
        AND (ready.created_at, ready.id) >= (
          CASE WHEN asked.next_id IS NULL THEN asked.since ELSE asked.next_at END,
          coalesce(asked.next_id, asked.since_id))
        AND ready.created_at <= coalesce(asked.next_at, 'infinity')
        AND (asked.next_id IS NULL OR ready.id = asked.next_id)
        AND CASE
          WHEN stops_lane THEN true
          WHEN may_take(
            claim, ready.id, ready.kind, ready.losses, ready.visible_at, ready.unreadable_since,
            ready.unreadable_by, ready.unreadable_until)
          THEN ready.xmax = 0 OR ready.xmax = ready.xmin OR lock_if_free(ready.id, ready.dedup_key)
        END
      ORDER BY ready.created_at, ready.id
      LIMIT asked.depth) job ON true
    WINDOW so_far AS (
      PARTITION BY asked.scope, asked.names, asked.priority
      ORDER BY job.created_at, job.id
      ROWS UNBOUNDED PRECEDING)),
  in_kind AS (
    SELECT job.*,
      row_number() OVER (
        PARTITION BY job.urgency, job.name ORDER BY job.nth, job.place, job.created_at, job.id)
        AS round
    FROM found job
    WHERE job.id IS NOT NULL AND NOT job.is_left)
  SELECT
    ARRAY(
      SELECT (
        job.id, job.tid, job.kind, job.name, job.lane, job.priority, job.created_at, job.urgency,
        row_number() OVER (
          PARTITION BY job.urgency ORDER BY job.round, lot_of(claim, job.name), job.place, job.id),
        job.cap, job.visit, job.scope, job.permits, job.starts,
        job.losses >= {losses.of_suspect}, (job.start_by < at) IS TRUE,
        job.is_cut OR job.priority = ANY (crowded))::offer
      FROM in_kind job),
    ARRAY(SELECT job.visit FROM found job WHERE job.id IS NULL)
  INTO offers, missed;
END
$venturi_offers_in_lanes$;

-- The first jobs without a lane, as far as their kinds have room.
CREATE OR REPLACE FUNCTION {schema}.offers_without_lane(
  claim {schema}.claim_terms, queues {schema}.queue_head[], rooms {schema}.kind_room[],
  known {schema}.mark, at timestamptz)
RETURNS {schema}.offer[]
LANGUAGE plpgsql VOLATILE
AS $venturi_offers_without_lane$
DECLARE
  -- The half is for the claim of another worker, which may lock the same jobs first.
  most CONSTANT bigint := claim.want::bigint + claim.want / 2 + claim.spare + 1;
BEGIN
  RETURN ARRAY(
    SELECT (
      job.id, job.tid, asked.kind, asked.name, '', asked.priority, job.created_at, own.urgency,
      row_number() OVER (PARTITION BY own.urgency ORDER BY job.created_at, job.id),
      asked.cap, NULL, NULL, NULL, NULL,
      job.losses >= {losses.of_suspect}, (job.start_by < at) IS TRUE, false)::offer
    FROM (
      SELECT head.kind, head.priority, head.first_job, room.names[1] AS name, room.cap,
        least(
          room.capacity + claim.spare::bigint, room.permits, room.starts::bigint + claim.spare,
          -- The first job of each earlier queue goes before all of this one.
          most + 1 - row_number() OVER (
            ORDER BY urgency_in(claim, head.priority, head.first_job), head.first_job)) AS depth
      FROM unnest(queues) head
      JOIN unnest(rooms) room ON room.kind = head.kind
      WHERE head.is_open AND head.first_job IS NOT NULL
        AND least(room.capacity, room.permits, room.starts) > 0
      ORDER BY urgency_in(claim, head.priority, head.first_job), head.first_job
      LIMIT most) asked
    CROSS JOIN LATERAL (
      SELECT job.*
      FROM ready_ranges(known, asked.kind, asked.priority, asked.first_job) span
      CROSS JOIN LATERAL (
        {scan_span ready}
        SELECT ready.ctid AS tid, ready.id, ready.created_at, ready.losses, ready.start_by
        FROM live ready
        WHERE ready.state = {state.ready}
          AND ready.kind = asked.kind AND ready.priority = asked.priority
          AND {in_span}
          AND coalesce(ready.lane, '') = ''
          AND CASE
            WHEN may_take(
              claim, ready.id, ready.kind, ready.losses, ready.visible_at, ready.unreadable_since,
              ready.unreadable_by, ready.unreadable_until)
            THEN ready.xmax = 0 OR ready.xmax = ready.xmin
              OR lock_if_free(ready.id, ready.dedup_key)
          END
        ORDER BY ready.created_at, ready.id
        LIMIT asked.depth
        {end_scan}) job
      LIMIT asked.depth) job
    CROSS JOIN LATERAL (SELECT urgency_in(claim, asked.priority, job.created_at)) own (urgency)
    ORDER BY own.urgency, job.created_at, job.id
    LIMIT most);
END
$venturi_offers_without_lane$;

-- Ranks the offers, drops those that exceed a limit, and locks the first `want` of the others.
-- An offer that a later limit drops still counts for an earlier one. That errs on the safe side,
-- and the first offer always passes.
--   taken, tids  the locked jobs in their order, and their rows. NULL: there are none
--   has_rates    some of them count for a rate
--   filling      those of them that take the last permit of their lane or their kind
CREATE OR REPLACE FUNCTION {schema}.take_offers(
  claim {schema}.claim_terms, offers {schema}.offer[], rooms {schema}.kind_room[],
  OUT taken {schema}.offer[], OUT tids tid[], OUT has_rates boolean, OUT filling bigint[])
LANGUAGE plpgsql VOLATILE
AS $venturi_take_offers$
BEGIN
  WITH ranked AS (
    SELECT job.*, job AS whole, row_number() OVER line AS rank,
      count(*) FILTER (WHERE job.is_suspect) OVER line AS suspects
    FROM unnest(offers) job
    WINDOW line AS (
      ORDER BY job.urgency, job.place, lot_of(claim, (job.lane = '')::text), job.created_at, job.id
      ROWS UNBOUNDED PRECEDING)),
  -- A late job is only claimed to be cancelled, so no rate applies to it.
  in_lane AS (
    SELECT job.*,
      count(*) OVER so_far > job.permits
        OR NOT job.is_late AND count(*) FILTER (WHERE NOT job.is_late) OVER so_far > job.starts
        AS exceeds_lane,
      count(*) OVER so_far = job.permits AS fills_lane
    FROM ranked job
    WHERE NOT job.is_suspect OR job.suspects = 1
    WINDOW so_far AS (PARTITION BY job.scope ORDER BY job.rank ROWS UNBOUNDED PRECEDING)),
  in_kind AS (
    SELECT job.*, room.starts AS kind_starts,
      count(*) OVER in_cap > room.capacity
        OR count(*) OVER so_far > room.permits
        OR NOT job.is_late AND count(*) FILTER (WHERE NOT job.is_late) OVER so_far > room.starts
        AS exceeds_kind,
      count(*) OVER so_far = room.permits AS fills_kind,
      count(*) OVER (PARTITION BY job.name) < least(room.capacity, room.permits, room.starts)
        AS leaves_room
    FROM in_lane job
    JOIN unnest(rooms) room ON room.kind = job.kind
    WHERE job.exceeds_lane IS NOT TRUE
    WINDOW so_far AS (PARTITION BY job.name ORDER BY job.rank ROWS UNBOUNDED PRECEDING),
      in_cap AS (PARTITION BY job.cap ORDER BY job.rank ROWS UNBOUNDED PRECEDING)),
  allowed AS (
    SELECT job.*,
      -- If more jobs of a priority could start than were read, no less urgent one overtakes them.
      min(job.urgency) FILTER (WHERE job.is_cut AND job.leaves_room)
        OVER (ORDER BY job.rank ROWS UNBOUNDED PRECEDING) AS cut_urgency
    FROM in_kind job
    WHERE job.exceeds_kind IS NOT TRUE
    ORDER BY job.rank
    {hint.keep_subquery})
  SELECT array_agg(chosen.whole), array_agg(chosen.tid), bool_or(chosen.has_rate),
    array_agg(chosen.id) FILTER (WHERE chosen.fills_limit)
  INTO taken, tids, has_rates, filling
  FROM (
    SELECT job.id, job.whole, locked.tid, num_nonnulls(job.starts, job.kind_starts) > 0 AS has_rate,
      job.fills_lane OR job.fills_kind AS fills_limit
    FROM allowed job
    CROSS JOIN LATERAL (
      SELECT ready.ctid AS tid
      FROM live ready
      WHERE ready.ctid = job.tid
        -- Another transaction may have been faster. IS TRUE hides this from the indexes.
        AND ((ready.id, ready.kind, coalesce(ready.lane, ''), ready.state <= {state.ready})
          = (job.id, job.kind, job.lane, true)) IS TRUE
      FOR NO KEY UPDATE SKIP LOCKED) locked
    WHERE (job.urgency > job.cut_urgency) IS NOT TRUE
    LIMIT claim.want) chosen;
END
$venturi_take_offers$;

-- How long jobs have waited for a worker, and not for a pause, a limit, a cooldown or their
-- position in a lane. This is `waits_for_worker` in the statistics. These functions only read.
--
-- Example: a kind with `in_all = 2` has 1,000 ready jobs, and the oldest has waited for an hour.
-- More workers would not help, so an alert on that hour would be a false alarm.
--
-- It is not enough to ask if the limit has capacity. A limit that holds jobs back still has some
-- for a moment: between the end of one run and the next claim, or while a rate refills. So jobs
-- under a limit count only if the limit has capacity while the workers have none.
--
-- README.md explains the terms and the names that all files of this folder use.

-- True if the live workers of a kind have more than a tenth of their slots free. It is false if
-- the kind has no live worker.
CREATE OR REPLACE FUNCTION {schema}.has_free_slots(names text[]) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_free_slots$
DECLARE
  workers text[];
  slots   bigint;
BEGIN
  SELECT array_agg(listed.name), coalesce(sum(listed.slots), 0) INTO workers, slots
  -- The order lets the primary key read the table, because sequential scans are switched off.
  FROM (SELECT listed.* FROM worker listed ORDER BY listed.name) listed
  WHERE listed.kinds && names AND listed.expires_at > now();

  -- The jobs of all kinds take slots.
  RETURN 0.9 * slots > (
    SELECT count(*)
    FROM (
      SELECT
      FROM current_mark() known, runs_within(known) run
      WHERE run.claimed_by = ANY (workers)
      LIMIT slots) run);
END
$venturi_has_free_slots$;

-- The lanes of a kind that have due jobs, and since when their first job has been due. The empty
-- lane stands for the jobs without a lane.
--   most  it reads so many lanes, so many jobs without a lane for each priority, and so many jobs
--         that no worker has made ready yet
CREATE OR REPLACE FUNCTION {schema}.due_lanes(of_kind text, most int)
RETURNS TABLE (lane text, since timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_due_lanes$
DECLARE
  known  CONSTANT mark := current_mark();
  listed CONSTANT bigint[] := jobs_in_waiting_lanes(ARRAY[of_kind], most, each_most => 1);
BEGIN
  RETURN QUERY
  SELECT due.lane COLLATE "default", min(due.since)
  FROM (
    -- Ready jobs without a lane.
    SELECT '' COLLATE "C", job.visible_at
    FROM unnest('{0,1,2}'::smallint[]) level (priority),
      first_without_lane(known, of_kind, level.priority, most) job
    UNION ALL
    -- The first ready job of each lane and priority: either those that are listed,
    SELECT job.lane, job.visible_at
    FROM live job
    WHERE job.id = ANY (listed)
    UNION ALL
    -- or those that the index has.
    SELECT waiting.lane COLLATE "C", job.visible_at
    FROM (SELECT waiting.lane FROM lanes_with_ready_jobs(of_kind) waiting LIMIT most) waiting,
      unnest('{0,1,2}'::smallint[]) level (priority)
    CROSS JOIN LATERAL (
      SELECT job.visible_at
      FROM live job
      WHERE job.state = {state.ready_in_lane}
        AND job.kind = of_kind AND job.priority = level.priority AND job.lane = waiting.lane
      ORDER BY job.created_at
      LIMIT 1) job
    WHERE listed IS NULL
    UNION ALL
    -- Jobs that are due, but that no worker has made ready yet.
    (SELECT coalesce(job.lane, ''), job.visible_at
     FROM overdue_jobs(known, of_kind) job
     LIMIT most)) due (lane, since)
  GROUP BY due.lane;
END
$venturi_due_lanes$;

-- Since when the longest waiting job of a kind has been due, among the jobs that need only a
-- worker. NULL: there is no such job.
--   oldest  that time among all ready jobs of the kind
CREATE OR REPLACE FUNCTION {schema}.needs_worker_since(of_kind text, oldest timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_needs_worker_since$
DECLARE
  -- This bounds the cost. The jobs of further lanes are not seen.
  most_lanes CONSTANT int := 200;
  at         CONSTANT timestamptz := clock_timestamp();
  names      CONSTANT text[] := names_of(of_kind);
  room       record;
  has_slots  boolean;
  due        record;
BEGIN
  IF EXISTS (
    SELECT FROM kind_state state
    WHERE state.kind = of_kind AND (state.paused_at IS NOT NULL OR state.cools_until > at))
  THEN
    RETURN NULL;
  ELSIF NOT EXISTS (SELECT FROM limits own WHERE own.kind = ANY (names))
    -- Shared lanes have the empty kind.
    AND NOT EXISTS (SELECT FROM cooling_lanes(names || ''::text, at))
  THEN
    -- Nothing but a lack of workers can hold back a job.
    RETURN oldest;
  END IF;

  -- A limit on the whole kind is to blame if the workers have free slots, or if it is used up.
  room      := room_at(of_kind, of_lane => '', at => at);
  has_slots := has_free_slots(names);
  IF num_nonnulls(room.most, (room.rate).starts) > 0 AND (has_slots OR room.reason IS NOT NULL) THEN
    RETURN NULL;
  END IF;

  -- The same for each lane, the longest wait first. The first lane that is not to blame decides.
  FOR due IN
    SELECT waiting.lane, waiting.since
    FROM due_lanes(of_kind, most_lanes) waiting
    ORDER BY waiting.since
  LOOP
    CONTINUE WHEN due.lane > '' AND (
      has_slots
        AND (SELECT num_nonnulls(own.most, own.rate) > 0 FROM rules_of_lane(names, due.lane) own)
      OR (room_at(of_kind, due.lane, at)).reason IS NOT NULL);
    RETURN due.since;
  END LOOP;
  RETURN NULL;
END
$venturi_needs_worker_since$;

-- One number for autoscalers: SELECT venturi.demand();
--
-- These functions only read, and need no running worker. Each scan has a bound. If a scan reaches
-- its bound, the estimate is too high, because a low one could leave jobs without a worker.
-- `horizon` is the time up to which they look ahead.

-- The kinds that may have pending jobs.
CREATE OR REPLACE FUNCTION {schema}.kinds_with_pending_jobs(most int) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_kinds_with_pending_jobs$
BEGIN
  RETURN kinds_to_count(mark_for_counts(), most);
END
$venturi_kinds_with_pending_jobs$;

-- Up to 1,000 lanes in which a kind has ready jobs, once for each priority.
CREATE OR REPLACE FUNCTION {schema}.lanes_with_ready_jobs(of_kind text) RETURNS TABLE (lane text)
LANGUAGE sql STABLE
AS $venturi_lanes_with_ready_jobs$
  SELECT waiting.lane
  FROM mark_for_counts() known, scan_ready_lanes(known, of_kind, most => 1000) waiting
$venturi_lanes_with_ready_jobs$;

-- How many more jobs of a kind could start by the horizon, up to `most`. `claimed` has the lane of each of its claimed jobs.
-- The claims of other kinds in a shared lane don't count, because this kind needs a worker to get its turn there.
CREATE OR REPLACE FUNCTION {schema}.startable_jobs(
  known {schema}.mark, names text[], claimed text[], most int, horizon timestamptz) RETURNS int
LANGUAGE plpgsql STABLE
AS $venturi_startable_jobs$
#variable_conflict use_variable
DECLARE
  -- No index has all scheduled jobs by lane, so they are read one by one.
  most_due   CONSTANT bigint := most + 10000::bigint;
  -- A lane without a claim adds at least one job unless it is blocked. This allows for 200 blocked lanes.
  most_lanes CONSTANT int := least(most + 200::bigint + cardinality(claimed), 2147483647);
  open_names CONSTANT text[] := ARRAY(
    SELECT n.kind FROM unnest(names) n (kind)
    WHERE NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = n.kind AND (s.paused_at IS NOT NULL OR s.cools_until > horizon) OFFSET 0));
  plain      int;
  -- The lanes with ready jobs, once for each name and priority.
  ready      record;
  due        text[];
BEGIN
  SELECT count(*) INTO plain
  FROM (
    SELECT FROM unnest(open_names) own (kind), scan_ready(known, own.kind, most) LIMIT most) job;
  IF plain >= most THEN
    RETURN most;
  END IF;

  SELECT count(*) AS total, array_agg(waiting.kind) AS kinds, array_agg(waiting.lane) AS lanes,
    array_agg(waiting.priority) AS priorities, array_agg(waiting.since) AS ages
  INTO ready
  FROM (
    SELECT own.kind, waiting.*
    FROM unnest(open_names) own (kind), scan_ready_lanes(known, own.kind, most_lanes) waiting
    LIMIT most_lanes) waiting;
  due := ARRAY(
    SELECT coalesce(job.lane, '')
    FROM unnest(open_names) own (kind), scan_scheduled(known, own.kind, '-infinity', horizon) job
    LIMIT most_due);
  IF ready.total + cardinality(due) = 0 THEN
    RETURN plain;
  ELSIF ready.total >= most_lanes OR cardinality(due) >= most_due THEN
    RETURN most;
  END IF;

  -- One row for each job that could start, so that the last LIMIT ends all scans.
  RETURN plain + (SELECT count(*) FROM (
    SELECT FROM (
      SELECT seen.lane, count(seen.nth) AS ready, sum(seen.due) AS due, sum(seen.claims) AS claims,
        array_agg(seen.nth) FILTER (WHERE seen.nth IS NOT NULL) AS queues
      FROM (
        SELECT unnest(ready.lanes), generate_series(1, ready.total::int), 0, 0
        UNION ALL
        SELECT unnest(due), NULL, 1, 0
        UNION ALL
        SELECT unnest(claimed), NULL, 0, 1) seen (lane, nth, due, claims)
      GROUP BY seen.lane) busy
    -- Empty `run_times` make it count no running job, because only this kind's count here.
    LEFT JOIN LATERAL (
      SELECT CASE
        WHEN room.reason IN ('cooldown of lane', 'earlier job', 'dead job') THEN 0
        ELSE room.most
      END
      FROM room_of(
        known, run_times => '{}', of_kind => names[1], names => names, of_lane => busy.lane,
        batch => NULL, since => horizon, at => horizon, most_overdue => 1000) room
      WHERE busy.lane > ''
      {hint.keep_subquery}) capacity (most) ON true
    CROSS JOIN LATERAL (
      -- The jobs that were seen above often fill the lane, and then it is not read again.
      SELECT FROM generate_series(1, busy.ready + busy.due)
      UNION ALL (
        SELECT
        FROM unnest(busy.queues) queue (nth),
          scan_lane(
            ready.kinds[queue.nth], ready.priorities[queue.nth], busy.lane, ready.ages[queue.nth])
        OFFSET busy.ready)
      LIMIT greatest(coalesce(capacity.most - busy.claims, most), 0)) job
    LIMIT most - plain) startable);
END
$venturi_startable_jobs$;

-- True if a worker has to check a waiting job of these kinds. NULL means all kinds.
-- It has the privileges of its owner, because readers have none on `wake`.
CREATE OR REPLACE FUNCTION {schema}.has_wakes(kinds text[]) RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_has_wakes$
DECLARE
  most_rows CONSTANT int := 1000;
  known     CONSTANT mark := mark_for_counts();
BEGIN
  RETURN EXISTS (
    SELECT
    FROM (
      SELECT noted.job_id, row_number() OVER () AS nth
      FROM xid_ranges(known, 'wake') span
      CROSS JOIN LATERAL (
        SELECT noted.job_id
        FROM wake noted, {hint.in_index_order}
        WHERE noted.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY noted.xid
        LIMIT most_rows + 1) noted) noted
    WHERE kinds IS NULL
      OR noted.nth > most_rows
      OR (SELECT job.kind FROM live job WHERE job.id = noted.job_id) = ANY (kinds));
END
$venturi_has_wakes$;

-- True if a schedule waits for a worker, which stores its job or calculates its first time.
-- It has the privileges of its owner, because producers watch the queue, and have none on `schedule`.
CREATE OR REPLACE FUNCTION {schema}.has_due_schedules() RETURNS boolean
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET jit = off
AS $venturi_has_due_schedules$
BEGIN
  RETURN EXISTS (
    SELECT FROM schedule s
    WHERE num_nonnulls(s.paused_at) = 0
      AND NOT s.is_passed_over
      AND coalesce(s.next_at, '-infinity') <= statement_timestamp());
END
$venturi_has_due_schedules$;

-- True if these kinds need a worker although none of their jobs can start. NULL means all kinds.
-- Recent runs count, because short jobs come and go between two polls of an autoscaler.
CREATE OR REPLACE FUNCTION {schema}.needs_a_worker(kinds text[], horizon timestamptz) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_needs_a_worker$
DECLARE
  most_rows CONSTANT int := 1000;
  recently  CONSTANT timestamptz := statement_timestamp() - interval '1 minute';
BEGIN
  RETURN has_wakes(kinds)
    OR EXISTS (
      SELECT FROM (
        SELECT s.kind, row_number() OVER () AS nth FROM schedule s
        WHERE num_nonnulls(s.paused_at) = 0
          AND coalesce(s.next_at, '-infinity') <= horizon
          -- Workers have run without firing it, so only those of its own kind can help.
          AND (NOT s.is_passed_over OR kinds IS NOT NULL)) s
      WHERE kinds IS NULL OR s.nth > most_rows OR s.kind = ANY (kinds))
    OR EXISTS (
      SELECT FROM throughput t
      WHERE t.minute >= date_trunc('minute', recently) AND t.completed + t.retried + t.dead > 0 AND (kinds IS NULL OR t.kind = ANY (kinds)))
    -- Workers report their throughput some seconds late.
    OR EXISTS (
      SELECT FROM (
        SELECT f.kind FROM finished f WHERE f.status = {status.completed} AND f.finished_at > recently
        ORDER BY f.finished_at DESC LIMIT most_rows) f
      WHERE kinds IS NULL OR f.kind = ANY (kinds));
END
$venturi_needs_a_worker$;

-- How many jobs run, or could start by the horizon. It is STABLE, so all its statements share a snapshot, and miss no job that is claimed meanwhile.
-- Without sorts, each ORDER BY leaves the planner one index.
CREATE OR REPLACE FUNCTION {schema}.runnable_jobs(kinds text[], up_to int, horizon timestamptz) RETURNS int
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET enable_memoize = off
SET jit = off
AS $venturi_runnable_jobs$
#variable_conflict use_variable
DECLARE
  -- An application has some dozens, but any producer can invent kinds.
  most_kinds    CONSTANT int := 1000;
  known         CONSTANT mark := mark_for_counts();
  pending       CONSTANT text[] := coalesce(kinds, kinds_to_count(known, most_kinds));
  all_names     CONSTANT text[] := CASE WHEN kinds IS NOT NULL THEN ARRAY(SELECT unnest(names_of(k.kind)) FROM unnest(kinds) k (kind)) END;
  claimed_kinds text[];
  claimed_lanes text[];
  names         text[];
  claimed       text[];
  capacity      int;
  total         int;
BEGIN
  IF kinds IS NULL AND cardinality(pending) >= most_kinds THEN
    RETURN up_to;
  ELSIF known.pages_left IS NOT NULL THEN
    -- The mark may lack any number of jobs, and only a worker can complete it.
    RETURN up_to;
  END IF;
  SELECT count(*), array_agg(j.kind), array_agg(coalesce(j.lane, '')) INTO total, claimed_kinds, claimed_lanes FROM (
    SELECT run.kind, run.lane
    FROM scan_running(known) run
    WHERE all_names IS NULL OR run.kind = ANY (all_names)
    LIMIT up_to) j;
  FOR names IN SELECT DISTINCT names_of(k.kind) FROM unnest(pending) k (kind) LOOP
    EXIT WHEN total >= up_to;
    claimed  := ARRAY(SELECT c.lane FROM unnest(claimed_kinds, claimed_lanes) c (kind, lane) WHERE c.kind = ANY (names));
    capacity := least(up_to - total, (SELECT l.in_all FROM limits_of(names, '') l) - cardinality(claimed));
    IF capacity > 0 THEN
      total := total + startable_jobs(known, names, claimed, capacity, horizon);
    END IF;
  END LOOP;
  RETURN total;
END
$venturi_runnable_jobs$;

-- The work of `demand`. Jobs that are not due yet ask for only one worker, because they need not fall due together.
CREATE OR REPLACE FUNCTION {schema}.estimate_demand(kinds text[], up_to int, horizon timestamptz) RETURNS int
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_estimate_demand$
DECLARE
  runnable  CONSTANT int := runnable_jobs(kinds, up_to, statement_timestamp());
  all_names CONSTANT text[] := CASE WHEN kinds IS NOT NULL THEN ARRAY(SELECT unnest(names_of(k.kind)) FROM unnest(kinds) k (kind)) END;
BEGIN
  IF runnable > 0 THEN
    RETURN runnable;
  END IF;
  RETURN (needs_a_worker(all_names, horizon) OR runnable_jobs(kinds, 1, horizon) > 0)::int;
END
$venturi_estimate_demand$;

-- Estimates how many jobs could run at once. An argument that is NULL has its default.
CREATE OR REPLACE FUNCTION {schema}.demand(kinds text[] DEFAULT NULL, up_to int DEFAULT 1000, ahead double precision DEFAULT 60) RETURNS int
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_demand$
DECLARE
  -- A hundred years, as for a job.
  longest_delay CONSTANT double precision := 3153600000;
  horizon       timestamptz;
BEGIN
  up_to := coalesce(up_to, 1000);
  ahead := coalesce(ahead, 60);
  IF up_to < 1 THEN
    RAISE EXCEPTION 'venturi: up_to is %, but it has to be at least 1', up_to USING ERRCODE = '22023';
  ELSIF ahead < 0 OR ahead = 'NaN' THEN
    RAISE EXCEPTION 'venturi: ahead is %, but it has to be at least 0 seconds', ahead USING ERRCODE = '22023';
  END IF;
  horizon := statement_timestamp() + make_interval(secs => least(ahead, longest_delay));
  IF to_regproc('demand_from_coordinator') IS NOT NULL THEN
    -- citus/passing_on.sql makes it, because on Citus the tables are on another server.
    RETURN demand_from_coordinator(kinds, up_to, horizon);
  END IF;
  RETURN estimate_demand(kinds, up_to, horizon);
END
$venturi_demand$;

COMMENT ON FUNCTION {schema}.demand(text[], int, double precision) IS
  'Estimates how many jobs could run at once, for autoscalers. kinds: NULL means all. up_to: the highest result. ahead: the result is at least 1 if a job or a schedule is due within so many seconds.';

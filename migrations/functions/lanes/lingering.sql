-- When the next batch of a kind with a linger is due. Until then its jobs stay pending, and workers leave the kind out of their claims.
-- These functions only read. An answer that is too early costs a smaller batch, because the claim checks all rules itself.

-- The first ready jobs of one name and priority, at most `size`: of a lane, of all lanes (NULL), or without a lane ('').
CREATE OR REPLACE FUNCTION {schema}.first_ready_jobs(of_kind text, of_priority int, of_lane text, size int)
RETURNS TABLE (id bigint, state smallint, created_at timestamptz, visible_at timestamptz, start_by timestamptz, losses smallint)
LANGUAGE sql STABLE
AS $venturi_first_ready_jobs$
  (SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j, {hint.in_index_order}
   WHERE of_lane = '' AND j.state = {state.ready} AND j.kind = of_kind AND j.priority = of_priority
   ORDER BY j.created_at, j.id LIMIT size)
  UNION ALL
  (SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j, {hint.in_index_order}
   WHERE of_lane IS NULL AND j.state = {state.ready_in_lane} AND j.kind = of_kind AND j.priority = of_priority
   ORDER BY j.lane, j.created_at, j.id LIMIT size)
  UNION ALL
  (SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j, {hint.in_index_order}
   WHERE of_lane > '' AND j.state = {state.ready_in_lane} AND j.kind = of_kind AND j.priority = of_priority AND j.lane = of_lane
   ORDER BY j.created_at, j.id LIMIT size)
$venturi_first_ready_jobs$;

-- When a job has lingered. A suspect runs alone, so it does not linger.
CREATE OR REPLACE FUNCTION {schema}.lingered_at(visible_at timestamptz, losses smallint, linger double precision) RETURNS timestamptz
LANGUAGE sql STABLE
AS $venturi_lingered_at$
  SELECT visible_at + make_interval(secs => CASE WHEN losses < {losses.of_suspect} THEN linger ELSE 0 END)
$venturi_lingered_at$;

-- When a job has used half of the time to its deadline.
CREATE OR REPLACE FUNCTION {schema}.urgent_at(visible_at timestamptz, start_by timestamptz) RETURNS timestamptz
LANGUAGE sql STABLE
AS $venturi_urgent_at$
  SELECT CASE WHEN isfinite(visible_at) AND isfinite(start_by) THEN visible_at + (start_by - visible_at) / 2 END
$venturi_urgent_at$;

-- Counts the jobs of first_ready_jobs, and says when the first of them has lingered and when the first is urgent.
CREATE OR REPLACE FUNCTION {schema}.lingering_jobs(of_kind text, of_priority int, of_lane text, size int, linger double precision)
RETURNS TABLE (jobs int, due timestamptz, urgent timestamptz)
LANGUAGE sql STABLE
AS $venturi_lingering_jobs$
  SELECT count(*)::int, min(lingered_at(j.visible_at, j.losses, linger)), min(urgent_at(j.visible_at, j.start_by))
  FROM first_ready_jobs(of_kind, of_priority, of_lane, size) j
$venturi_lingering_jobs$;

-- How many of so many waiting jobs a rate lets start now, and when it has saved enough starts for their batch.
CREATE OR REPLACE FUNCTION {schema}.saved_starts(
  names text[], lane text, rate {schema}.rate, size int, linger double precision, at timestamptz, INOUT jobs int, OUT due timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_saved_starts$
DECLARE
  wanted CONSTANT int := least(jobs, starts_in_linger(rate, size, linger));
  saved  double precision;
BEGIN
  rate.burst := burst_of_batches(rate, size, linger);
  saved      := rate.burst - debt_of(starts_of(names, lane), rate, at, at);
  jobs       := least(jobs, floor(saved));
  due        := at + make_interval(secs => (wanted - saved) * rate.period / rate.starts);
END
$venturi_saved_starts$;

-- As lingering_jobs for one lane, as far as its rules let them start. For a blocked lane, `due` is when it opens, if that is known.
CREATE OR REPLACE FUNCTION {schema}.lingering_in_lane(
  kind text, priority int, lane text, names text[], size int, linger double precision, at timestamptz,
  OUT jobs int, OUT due timestamptz, OUT urgent timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_lingering_in_lane$
DECLARE
  free  CONSTANT record := room_in_lane(names, lane, at);
  rules record;
  saved record;
BEGIN
  -- room_in_lane does not know that a rate saves starts for batches.
  IF free.reason <> 'rate of lane' THEN
    jobs := 0;
    due  := free.free_at;
    -- The ends of other kinds only wake a job that has a turn, so it needs one claim to store that.
    IF due IS NULL AND lane ^@ '/' AND (kind = ANY (blocked_kinds(kind, lane))) IS NOT TRUE THEN
      SELECT waiting.due, waiting.urgent INTO due, urgent
      FROM lingering_jobs(kind, priority, lane, size, linger) waiting;
    END IF;
    RETURN;
  END IF;
  SELECT * INTO rules FROM rules_of_lane(names, lane);
  SELECT * INTO jobs, due, urgent FROM lingering_jobs(kind, priority, lane, least(size, rules.most), linger);
  IF (rules.rate).starts IS NOT NULL THEN
    saved := saved_starts(names, lane, rules.rate, size, linger, at, jobs);
    jobs  := saved.jobs;
    due   := greatest(due, saved.due);
  END IF;
END
$venturi_lingering_in_lane$;

-- The same for all lanes of a kind, and its jobs without a lane. It stops when the batch is full, or is due and not `counts_all`.
-- A lane with neither a change nor a due turn is blocked, and is not read.
CREATE OR REPLACE FUNCTION {schema}.lingering_in_all_lanes(
  kinds text[], names text[], size int, linger double precision, counts_all boolean, at timestamptz,
  OUT jobs int, OUT due timestamptz, OUT urgent timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_lingering_in_all_lanes$
DECLARE
  most_changes CONSTANT int := 500;
  -- The rules of a lane are costly to check. Further lanes are taken to be open.
  checks_left  int := 32;
  changed      text[];
  waiting      record;
  queue        record;
BEGIN
  SELECT array_agg(DISTINCT c.lane), CASE WHEN count(*) >= most_changes OR bool_or(c.sweeps) THEN at END INTO changed, due
  FROM (SELECT c.lane, c.sweeps FROM lane_change c WHERE c.kind = ANY (kinds || ''::text) LIMIT most_changes) c;
  IF due IS NOT NULL THEN
    -- Only a claim can find out what these changes mean.
    jobs := size;
    RETURN;
  END IF;
  SELECT min(t.due) INTO due FROM unnest(kinds) k (kind), generate_series(0, 2) p (priority), LATERAL (
    SELECT t.due FROM turn t WHERE t.kind = k.kind AND t.priority = p.priority AND t.due > at ORDER BY t.due LIMIT 1) t;
  jobs := 0;
  FOR queue IN
    SELECT k.kind, p.priority, l.lane, w.* FROM unnest(kinds) k (kind), generate_series(0, 2) p (priority), LATERAL (
      (SELECT t.lane FROM turn t WHERE t.kind = k.kind AND t.priority = p.priority AND t.due <= at ORDER BY t.due LIMIT size + most_changes)
      UNION
      SELECT unnest(changed || ''::text)) l,
      lingering_jobs(k.kind, p.priority, l.lane, size, linger) w
    WHERE w.jobs > 0
  LOOP
    SELECT queue.jobs, queue.due, queue.urgent INTO waiting;
    -- A single young job hardly changes the answer.
    IF queue.lane > '' AND checks_left > 0 AND (queue.jobs > 1 OR least(queue.due, queue.urgent) <= at) THEN
      checks_left := checks_left - 1;
      waiting     := lingering_in_lane(queue.kind, queue.priority, queue.lane, names, size, linger, at);
    END IF;
    jobs   := jobs + waiting.jobs;
    due    := least(due, waiting.due);
    urgent := least(urgent, waiting.urgent);
    EXIT WHEN jobs >= size OR due <= at AND NOT counts_all;
  END LOOP;
END
$venturi_lingering_in_all_lanes$;

-- When a worker should claim the next batch of a kind, or ask again. NULL: no job of the kind may start until something changes.
--   kinds     the names that the worker has for the kind
--   ids       read only these jobs, and so none of the deleted rows that an old snapshot keeps. NULL: search the kind
-- Also returns
--   has_rate  a rate may hold back the next batch, even in a backlog
--   oldest    the age of the first ready job without a lane
--   ready     the ready jobs, for the next call. NULL: there are too many
CREATE OR REPLACE FUNCTION {schema}.next_batch(
  kinds text[], size int, linger double precision, ids bigint[],
  OUT due timestamptz, OUT has_rate boolean, OUT oldest timestamptz, OUT ready bigint[])
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_next_batch$
#variable_conflict use_variable
DECLARE
  at       CONSTANT timestamptz := clock_timestamp();
  names    CONSTANT text[] := names_of(kinds[1]);
  rule     limits;
  pace     rate;
  enough   int;
  waiting  int;
  urgent   timestamptz;
  in_lanes boolean;
BEGIN
  SELECT * INTO rule FROM limits_of(names, '');
  pace     := CASE WHEN rule.kind_starts IS NOT NULL THEN rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, NULL) END;
  has_rate := coalesce(rule.kind_starts, rule.lane_starts) IS NOT NULL;
  enough   := least(size, rule.in_all, CASE WHEN pace.starts IS NOT NULL THEN burst_of_batches(pace, size, linger) END);

  SELECT count(*), min(lingered_at(j.visible_at, j.losses, linger)), min(urgent_at(j.visible_at, j.start_by)),
    bool_or(j.state = {state.ready_in_lane}), min(j.created_at) FILTER (WHERE j.state = {state.ready}), coalesce(array_agg(j.id), '{}')
  INTO waiting, due, urgent, in_lanes, oldest, ready
  FROM (
    SELECT j.* FROM unnest(kinds) k (kind), generate_series(0, 2) p (priority), unnest('{"",NULL}'::text[]) l (lane),
      first_ready_jobs(k.kind, p.priority, l.lane, enough) j
    WHERE ids IS NULL
    UNION ALL
    SELECT j.id, j.state, j.created_at, j.visible_at, j.start_by, j.losses FROM live j
    WHERE j.id = ANY (ids) AND j.state {hint.no_index} IN ({state.ready}, {state.ready_in_lane}) AND array_position(kinds, j.kind) > 0
      AND j.priority {hint.no_index} BETWEEN 0 AND 2) j;
  IF ids IS NULL AND waiting >= enough OR waiting / 2 > size THEN
    ready := NULL;
  END IF;
  -- Lanes can only make the batch later, so they are read when it would be due without them.
  IF in_lanes AND (waiting >= enough OR least(due, urgent) <= at)
      AND (EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (names) AND s.needs = {needs.limits})
           OR EXISTS (SELECT FROM cooling_lanes(names || ''::text, at))) THEN
    SELECT * INTO waiting, due, urgent FROM lingering_in_all_lanes(kinds, names, enough, linger, pace.starts IS NOT NULL, at);
  END IF;

  IF waiting >= enough THEN
    due := at;
  END IF;
  IF waiting > 0 AND pace.starts IS NOT NULL THEN
    due := greatest(due, (saved_starts(names, '', pace, size, linger, at, least(waiting, enough))).due);
  END IF;
  due := least(due, urgent);
END
$venturi_next_batch$;

-- True if a job has lingered, and now waits for room in a shared lane. The arguments are those of
-- next_batch.
CREATE OR REPLACE FUNCTION {schema}.has_lingered_in_shared_lane(
  kinds text[], size int, linger double precision, ids bigint[]) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_has_lingered_in_shared_lane$
BEGIN
  IF ids IS NULL THEN
    ids := ARRAY(
      SELECT job.id
      FROM unnest(kinds) name (kind)
      CROSS JOIN generate_series(0, 2) level (priority)
      CROSS JOIN LATERAL (
        SELECT job.id
        FROM live job, {hint.in_index_order}
        WHERE job.state = {state.ready_in_lane}
          AND job.kind = name.kind AND job.priority = level.priority
          AND job.lane >= '/' AND job.lane < '0'
        ORDER BY job.lane, job.created_at, job.id
        LIMIT size) job);
  END IF;
  RETURN EXISTS (
    SELECT FROM live job
    WHERE job.id = ANY (ids)
      AND CASE WHEN job.lane ^@ '/' AND lingered_at(job.visible_at, job.losses, linger) <= now()
            THEN job.kind = ANY (blocked_kinds(job.kind, job.lane))
          END);
END
$venturi_has_lingered_in_shared_lane$;

-- When a worker should claim the next batch of a kind with a linger.
--
-- A batch handler takes up to `size` jobs in one call. If workers claimed each job as it comes,
-- most batches would have one job. So a kind may have a linger: the seconds for which a job waits
-- for others. Lingering jobs stay pending. Workers leave the kind out of their claims, and call
-- next_batch to learn when the batch is due. Read that function first; the others are its parts.
--
-- Example: `size` is 100, `linger` is 0.5 s, and the first job is ready at the time 0.
--
--   situation                                  the batch is due
--   30 jobs wait                               at 0.5 s, when the first job has lingered
--   the 100th job comes at 0.2 s               at 0.2 s, because it is full
--   the first job must start within 0.4 s      at 0.2 s, when that job becomes urgent
--   the kind has `in_all = 20`                 as soon as 20 jobs wait, because no more may run
--   99 of 100 jobs are in a full lane          when the one other job has lingered
--   a rate of 20 a second was just used up     0.5 s later, when it has saved 10 starts
--
-- The answer is an estimate, and these functions only read. The claim checks all limits itself, so
-- an answer that is too early only costs a smaller batch. Where an exact answer would be costly,
-- they therefore take jobs to be startable.
--
-- Three functions return the same summary, each of more jobs than the one before: lingering_jobs,
-- lingering_in_lane and lingering_in_all_lanes.
--
--   jobs    how many jobs could join the batch
--   due     when the first of them has lingered, or when a blocked lane opens
--   urgent  when the first of them becomes urgent
--
-- README.md explains the terms and the names that all files of this folder use.

-- The first ready jobs of one name and priority, at most `size`.
--   of_lane  a lane, or '' for the jobs without a lane, or NULL for the jobs of all lanes
--   known    the mark, for the jobs without a lane
--   since    for one lane: none of its jobs is older
-- Only one of the three branches runs. Each reads an index in its order.
CREATE OR REPLACE FUNCTION {schema}.first_ready_jobs(
  known {schema}.mark, of_kind text, of_priority int, of_lane text, since timestamptz, size int)
RETURNS TABLE (
  id bigint, state smallint, created_at timestamptz, visible_at timestamptz, start_by timestamptz,
  losses smallint)
LANGUAGE sql STABLE
AS $venturi_first_ready_jobs$
  -- Without a lane.
  SELECT * FROM first_without_lane(known, of_kind, of_priority, size) WHERE of_lane = ''
  UNION ALL
  -- All lanes. These are not the oldest jobs, but if any is left out, there are `size` jobs anyway.
  (SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
   FROM live job, {hint.in_index_order}
   WHERE of_lane IS NULL
     AND job.state = {state.ready_in_lane}
     AND job.kind = of_kind AND job.priority = of_priority
   ORDER BY job.lane, job.created_at, job.id
   LIMIT size)
  UNION ALL
  -- One lane.
  (SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
   FROM live job, {hint.in_index_order}
   WHERE of_lane > ''
     AND job.state = {state.ready_in_lane}
     AND job.kind = of_kind AND job.priority = of_priority AND job.lane = of_lane
     AND job.created_at >= since
   ORDER BY job.created_at, job.id
   LIMIT size)
$venturi_first_ready_jobs$;

-- When a job has lingered long enough, counted from its due time `visible_at`. A suspected poison
-- job, whose `losses` show that it was lost with its workers, runs alone. So it does not linger.
CREATE OR REPLACE FUNCTION {schema}.lingered_at(
  visible_at timestamptz, losses smallint, linger double precision) RETURNS timestamptz
LANGUAGE sql STABLE
AS $venturi_lingered_at$
  SELECT visible_at
    + make_interval(secs => CASE WHEN losses < {losses.of_suspect} THEN linger ELSE 0 END)
$venturi_lingered_at$;

-- When a job becomes urgent: it has used half of the time to its deadline `start_by`, and must not
-- linger any longer. NULL: it has no deadline.
CREATE OR REPLACE FUNCTION {schema}.urgent_at(visible_at timestamptz, start_by timestamptz)
RETURNS timestamptz
LANGUAGE sql STABLE
AS $venturi_urgent_at$
  SELECT CASE
    WHEN isfinite(visible_at) AND isfinite(start_by) THEN visible_at + (start_by - visible_at) / 2
  END
$venturi_urgent_at$;

-- The summary of the jobs that first_ready_jobs returns. It checks no limits.
CREATE OR REPLACE FUNCTION {schema}.lingering_jobs(
  known {schema}.mark, of_kind text, of_priority int, of_lane text, since timestamptz, size int,
  linger double precision)
RETURNS TABLE (jobs int, due timestamptz, urgent timestamptz)
LANGUAGE sql STABLE
AS $venturi_lingering_jobs$
  SELECT
    count(*)::int,
    min(lingered_at(job.visible_at, job.losses, linger)),
    min(urgent_at(job.visible_at, job.start_by))
  FROM first_ready_jobs(known, of_kind, of_priority, of_lane, since, size) job
$venturi_lingering_jobs$;

-- What the rate of a lane, or of the kind if `lane` is empty, means for a batch. A batch does not
-- take each start as it comes, but waits until the rate has saved the starts of one linger, or
-- enough for all waiting jobs. It looks only at the rate's pace (rates.sql), and not at its count.
--   jobs  in: how many jobs wait. Out: how many of them the rate lets start now
--   due   when the rate has saved enough. It is in the past if that has happened
CREATE OR REPLACE FUNCTION {schema}.saved_starts(
  names text[], lane text, rate {schema}.rate, size int, linger double precision, at timestamptz,
  INOUT jobs int, OUT due timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_saved_starts$
DECLARE
  wanted CONSTANT int := least(jobs, starts_in_linger(rate, size, linger));
  saved  double precision;
BEGIN
  -- The claim will use this burst, too (rate_for_batches).
  rate.burst := burst_of_batches(rate, size, linger);
  saved      := rate.burst - debt_of(starts_of(names, lane), rate, since => at, at => at);
  jobs       := least(jobs, floor(saved));
  due        := at + make_interval(secs => (wanted - saved) * rate.period / rate.starts);
END
$venturi_saved_starts$;

-- The summary of one name and priority in one lane, as far as the lane's limits, order and cooldown
-- let the jobs start. A blocked lane has 0 `jobs`, and `due` is when it opens, if that is known.
CREATE OR REPLACE FUNCTION {schema}.lingering_in_lane(
  kind text, priority int, lane text, since timestamptz, names text[], size int,
  linger double precision, at timestamptz,
  OUT jobs int, OUT due timestamptz, OUT urgent timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_lingering_in_lane$
DECLARE
  capacity CONSTANT record := room_at(kind, lane, at);
  saved    record;
BEGIN
  -- The lane is blocked. An open lane has NULL as its reason, and goes on below. So does a lane
  -- that waits for its rate, because `capacity` does not know that batches save up starts.
  IF capacity.reason <> 'rate of lane' THEN
    jobs := 0;
    due  := capacity.opens_at;

    -- A shared lane may be full of the jobs of other kinds. Their ends wake this kind only if it
    -- has a turn that waits in the lane, and only a claim stores a turn. So until it has one, the
    -- batch becomes due as if the lane were open.
    IF due IS NULL AND lane ^@ '/' AND (kind = ANY (blocked_kinds(kind, lane))) IS NOT TRUE THEN
      SELECT waiting.due, waiting.urgent INTO due, urgent
      FROM lingering_jobs(NULL, kind, priority, lane, since, size, linger) waiting;
    END IF;
    RETURN;
  END IF;

  -- The lane can add no more jobs to the batch than it may run at once.
  SELECT * INTO jobs, due, urgent
  FROM lingering_jobs(
    NULL, kind, priority, lane, since, size => least(size, capacity.most), linger => linger);

  IF (capacity.rate).starts IS NOT NULL THEN
    saved := saved_starts(names, lane, capacity.rate, size, linger, at, jobs);
    jobs  := saved.jobs;
    due   := greatest(due, saved.due);
  END IF;
END
$venturi_lingering_in_lane$;

-- The summary of all lanes of a kind, and of its jobs without a lane. It stops when the batch is
-- full, or when it is due.
--   kinds       the names that the worker has for the kind
--   names       all names of the kind
--   counts_all  don't stop when it is due, because the caller needs the number of jobs for a rate
-- It reads only the lanes that a claim would read. Those have a change (a note that the lane may
-- have a new job or more capacity), or a due turn (an entry in the round-robin). All other lanes
-- are blocked or empty, and cost nothing, however many there are.
CREATE OR REPLACE FUNCTION {schema}.lingering_in_all_lanes(
  kinds text[], names text[], size int, linger double precision, counts_all boolean, at timestamptz,
  OUT jobs int, OUT due timestamptz, OUT urgent timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_lingering_in_all_lanes$
DECLARE
  most_changes CONSTANT int := 500;
  -- The limits of a lane are costly to check. After so many checks, lanes are taken to be open.
  checks_left  int := 32;
  known        CONSTANT mark := current_mark();
  is_tidy      CONSTANT boolean := has_few_dead_rows();
  changed      text[];
  -- The summary of one name, priority and lane: without its limits, and as it counts.
  unchecked    record;
  waiting      record;
BEGIN
  -- Step 1: find the lanes with changes. Those of shared lanes have the empty kind.
  SELECT
    array_agg(DISTINCT change.lane),
    CASE WHEN count(*) >= most_changes OR bool_or(change.is_for_many) THEN at END
  INTO changed, due
  FROM (
    SELECT change.lane,
      change.sweeps AND change.lane = '' OR is_walk(change.sweeps, change.since) AS is_for_many
    FROM unnest(kinds || ''::text) own (kind),
      unnest(CASE own.kind WHEN '' THEN '{0}'::smallint[] ELSE '{0,1,2}' END) level (priority),
      changes_of_queue(known, own.kind, level.priority) change
    LIMIT most_changes) change;
  IF due IS NOT NULL THEN
    -- There are too many changes, or a sweep, which stands for many lanes. Only a claim can find
    -- out what they mean, so report a full batch.
    jobs := size;
    RETURN;
  END IF;

  -- Step 2: a lane that waits for its rate or cooldown has its turn in the future. The worker has
  -- to ask again when the first such lane opens.
  SELECT min(future.due) INTO due
  FROM unnest(kinds) own (kind), generate_series(0, 2) level (priority), LATERAL (
    SELECT future.due
    FROM turn future, {hint.in_index_order}
    WHERE future.kind = own.kind AND future.priority = level.priority AND future.due > at
    ORDER BY future.due
    LIMIT 1) future;

  -- Step 3: add up the lanes with a due turn or a change. The empty lane stands for the jobs
  -- without a lane. A UNION would read all these turns before the loop can stop at a full batch.
  jobs    := 0;
  changed := ''::text || array_remove(changed, '');
  FOR unchecked IN
    SELECT own.kind, level.priority, candidate.lane, bound.since, summary.*
    FROM unnest(kinds) own (kind),
      unnest('{0,1,2}'::smallint[]) level (priority),
      LATERAL (
        SELECT unnest(changed) AS lane
        UNION ALL
        (SELECT due_turn.lane
         FROM (SELECT unnest(possible_times(known, 'turn', own.kind, level.priority))) span (times)
         CROSS JOIN LATERAL (
           SELECT due_turn.lane
           FROM turn due_turn, {hint.in_index_order}
           WHERE due_turn.kind = own.kind AND due_turn.priority = level.priority
             AND due_turn.due BETWEEN lower(span.times) AND least(upper(span.times), at)
             AND due_turn.lane <> ALL (changed)
           ORDER BY due_turn.due
           LIMIT size + most_changes) due_turn
         LIMIT size + most_changes)) candidate,
      LATERAL (
        SELECT CASE
          WHEN is_tidy OR candidate.lane = '' THEN '-infinity'
          ELSE ready_since(ARRAY[own.kind], candidate.lane)
        END
        {hint.keep_subquery}) bound (since),
      lingering_jobs(
        known, own.kind, level.priority, candidate.lane, bound.since, size, linger) summary
    WHERE summary.jobs > 0
  LOOP
    SELECT unchecked.jobs, unchecked.due, unchecked.urgent INTO waiting;

    -- Spend a check only on a lane that has several jobs, or that would make the batch due now.
    -- A single job that still lingers hardly changes the answer.
    IF unchecked.lane > ''
      AND checks_left > 0
      AND (unchecked.jobs > 1 OR least(unchecked.due, unchecked.urgent) <= at)
    THEN
      checks_left := checks_left - 1;
      waiting     := lingering_in_lane(
        unchecked.kind, unchecked.priority, unchecked.lane, unchecked.since, names, size, linger,
        at);
    END IF;

    jobs   := jobs + waiting.jobs;
    due    := least(due, waiting.due);
    urgent := least(urgent, waiting.urgent);
    EXIT WHEN jobs >= size OR due <= at AND NOT counts_all;
  END LOOP;
END
$venturi_lingering_in_all_lanes$;

-- When a worker should claim the next batch of a kind, or ask again.
--   kinds     the names that the worker has for the kind
-- Returns
--   due       that time. NULL: no job of the kind may start until something changes
--   has_rate  a rate may hold back the next batch, so the worker has to ask even in a backlog
CREATE OR REPLACE FUNCTION {schema}.next_batch(
  kinds text[], size int, linger double precision, OUT due timestamptz, OUT has_rate boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_next_batch$
#variable_conflict use_variable
DECLARE
  at        CONSTANT timestamptz := clock_timestamp();
  names     CONSTANT text[] := names_of(kinds[1]);
  rule      limits;
  kind_rate rate;
  -- So many jobs make a full batch.
  enough    int;
  waiting   int;
  urgent    timestamptz;
  -- Some of the waiting jobs are in lanes.
  in_lanes  boolean;
  known     CONSTANT mark := current_mark();
  -- The jobs in lanes. NULL: search all lanes.
  listed    bigint[];
BEGIN
  -- Step 1: a batch is also full when it has as many jobs as the kind's limits let start at once.
  SELECT * INTO rule FROM limits_of(names, of_lane => '');
  kind_rate := CASE
    WHEN rule.kind_starts IS NOT NULL
      THEN rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, windows => NULL)
  END;
  has_rate := coalesce(rule.kind_starts, rule.lane_starts) IS NOT NULL;
  enough   := least(
    size,
    rule.in_all,
    CASE WHEN kind_rate.starts IS NOT NULL THEN burst_of_batches(kind_rate, size, linger) END);

  -- Step 2: sum up the ready jobs, as if all their lanes were open.
  listed := jobs_in_waiting_lanes(kinds, most => enough, each_most => enough);
  SELECT
    count(*),
    min(lingered_at(job.visible_at, job.losses, linger)),
    min(urgent_at(job.visible_at, job.start_by)),
    bool_or(job.state = {state.ready_in_lane})
  INTO waiting, due, urgent, in_lanes
  FROM (
    -- Search each name and priority, without a lane ('') and in all lanes (NULL),
    SELECT job.*
    FROM unnest(kinds) own (kind),
      generate_series(0, 2) level (priority),
      unnest(CASE WHEN listed IS NULL THEN ARRAY['', NULL] ELSE ARRAY[''] END) scope (lane),
      first_ready_jobs(
        known, own.kind, level.priority, scope.lane, since => NULL, size => enough) job
    UNION ALL
    -- and look up the listed jobs. Only the ID may use an index, so array_position replaces `ANY`.
    SELECT job.id, job.state, job.created_at, job.visible_at, job.start_by, job.losses
    FROM live job
    WHERE job.id = ANY (listed)
      AND job.state {hint.no_index} IN ({state.ready}, {state.ready_in_lane})
      AND array_position(kinds, job.kind) > 0
      AND job.priority {hint.no_index} BETWEEN 0 AND 2) job;

  -- Step 3: leave out the jobs of blocked lanes. That is costly, and can only make the batch later.
  -- So it is done only if the batch would be due now, and if limits or cooldowns may block a lane.
  IF in_lanes
    AND (waiting >= enough OR least(due, urgent) <= at)
    AND (
      EXISTS (
        SELECT FROM kind_state state
        WHERE state.kind = ANY (names) AND state.needs = {needs.limits})
      -- Shared lanes have the empty kind.
      OR EXISTS (SELECT FROM cooling_lanes(names || ''::text, at)))
  THEN
    SELECT * INTO waiting, due, urgent
    FROM lingering_in_all_lanes(
      kinds, names,
      size => enough, linger => linger, counts_all => kind_rate.starts IS NOT NULL, at => at);
  END IF;

  -- Step 4: a full batch is due now,
  IF waiting >= enough THEN
    due := at;
  END IF;

  -- but any batch waits until the kind's rate has saved its starts,
  IF waiting > 0 AND kind_rate.starts IS NOT NULL THEN
    due := greatest(
      due,
      (saved_starts(
        names, lane => '', rate => kind_rate, size => size, linger => linger, at => at,
        jobs => least(waiting, enough))).due);
  END IF;

  -- unless one of its jobs becomes urgent before then.
  due := least(due, urgent);
END
$venturi_next_batch$;

-- True if a job has lingered, and now waits for capacity in a shared lane. The worker then includes
-- the kind in the next search that gives away such capacity. If it asked next_batch first, other
-- kinds would have filled the lane again. The arguments are those of next_batch.
CREATE OR REPLACE FUNCTION {schema}.has_lingered_in_shared_lane(
  kinds text[], size int, linger double precision) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_has_lingered_in_shared_lane$
DECLARE
  ids bigint[] := jobs_in_waiting_lanes(kinds, most => size, each_most => size, prefix => '/');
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
          AND job.lane >= '/' AND job.lane < '0'  -- the lanes that begin with a slash
        ORDER BY job.lane, job.created_at, job.id
        LIMIT size) job);
  END IF;

  RETURN EXISTS (
    SELECT FROM live job
    WHERE job.id = ANY (ids)
      -- With CASE, the turns of a lane are read only for the jobs that pass the cheap checks.
      AND CASE WHEN job.lane ^@ '/' AND lingered_at(job.visible_at, job.losses, linger) <= now()
            THEN job.kind = ANY (blocked_kinds(job.kind, job.lane))
          END);
END
$venturi_has_lingered_in_shared_lane$;

-- Fast paths for a backlog in one queue, that is, in the jobs of one kind and priority.
--
-- The general claim (claim.sql) weighs all queues against each other, and checks each kind of rule
-- for each lane. Say that 100,000 jobs of one kind wait in 1,000 lanes with `per_lane(2)`, and
-- nothing else does. A claim for 16 jobs then only has to take the oldest job of each of the next
-- 16 lanes, and move their turns (their entries in the round-robin) to the end. The fast paths do
-- what the general claim would do, with half of the work.
--
-- Each of them gives up with NULL if it meets a rule that it does not know, and the general claim
-- follows. serve_round needs a lane for each slot of the claim. short_round.sql is for fewer lanes,
-- and serve_laneless for jobs without lanes.
--
-- After serve_round, the worker passes a `lane_backlog` to its next claim, which may then skip the
-- read of all queues, too. In it, `(queue_index + 2) / 3` is the index of the kind in the claim,
-- and `(queue_index - 1) % 3` is the priority.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The queue that gets all slots, if only one has jobs to start. Either all of its jobs have lanes,
-- or none has, and its kind has no former names. NULL: there is no such queue.
CREATE OR REPLACE FUNCTION {schema}.only_queue(
  queues {schema}.claim_queue[], OUT sole {schema}.claim_queue)
LANGUAGE plpgsql IMMUTABLE
AS $venturi_only_queue$
DECLARE
  queue      claim_queue;
  -- The kinds with turns in a queue from which this claim can take no job.
  with_turns text[];
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    IF queue.age IS NULL THEN
      -- None of its jobs may start now.
      with_turns := array_append(
        with_turns, CASE WHEN queue.first_turn IS NOT NULL THEN queue.kind END);
    ELSIF sole.queue_index IS NULL
      -- It has either a first job without a lane or a first turn, but not both.
      AND num_nulls(queue.first_job, queue.first_turn) = 1
      AND queue.names IS NULL
    THEN
      sole := queue;
    ELSE
      sole := NULL;
      RETURN;
    END IF;
  END LOOP;

  -- The priorities of a lane share its capacity, so their turns would have to be updated, too.
  IF sole.kind = ANY (with_turns) THEN
    sole := NULL;
  END IF;
END
$venturi_only_queue$;

-- True if a claim may go on with the backlog of the last one, without a read of all queues.
--   survey_lasts  for how many seconds after the last such read. Other work is seen that much later
CREATE OR REPLACE FUNCTION {schema}.may_go_on(
  claim {schema}.claim_request, backlog {schema}.lane_backlog, survey_lasts double precision,
  at timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_may_go_on$
  SELECT date_part('epoch', at) - backlog.surveyed_at BETWEEN 0 AND survey_lasts
    -- serve_round takes only turns from before that read. Within 3 ms of it, the round is about to
    -- reach the turns that were moved since, and an attempt is not worth its cost.
    AND backlog.first_turn < backlog.surveyed_at - 0.003
    -- The claim may take this priority,
    AND claim.floor <= (backlog.queue_index - 1) % 3
    -- and may fill all its slots with this kind. Each job needs the lock of a lane, so 100 at most.
    AND claim.want <= least(claim.room[(backlog.queue_index + 2) / 3], 100)
$venturi_may_go_on$;

-- Like take_vacated, it locks the lanes of the jobs that this transaction has ended. But it leaves
-- out the lanes that the last claim has served and that are still in the round, because those wait
-- for no capacity. In a backlog of short jobs, most ended jobs are those of the last claim.
-- A rename since then does no harm, because it makes claims check all lanes of the kind again.
--   kinds, lanes  the kind and the lane of each ended job, at the same index
CREATE OR REPLACE FUNCTION {schema}.take_vacated_beside(
  backlog {schema}.lane_backlog, kinds text[], lanes text[]) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_vacated_beside$
DECLARE
  of_kind  CONSTANT text COLLATE "C" := kinds[1];
  -- Stays true if the last claim was serve_round, all jobs have one kind, and all lanes get locked.
  is_held  boolean :=
    backlog.served_at IS NOT NULL AND of_kind = ALL (kinds) AND cardinality(lanes) <= 100;
  vacated  text;
  in_round text[];
BEGIN
  -- With fewer lanes than slots, each lane is listed many times. Removing those duplicates costs a
  -- query, so it is only done if the first lane occurs again.
  IF array_position(lanes, lanes[1], 2) IS NOT NULL AND of_kind = ALL (kinds) THEN
    lanes := ARRAY(SELECT DISTINCT unnest(lanes));
  END IF;

  -- Lock before reading the turns. Otherwise another claim, which still counts the ended job, could
  -- fill the lane and take it out of the round, and nothing would bring it back.
  FOREACH vacated IN ARRAY lanes LOOP
    is_held := is_held AND lock_lane(of_kind, names => NULL, lane => vacated);
  END LOOP;

  IF is_held THEN
    -- serve_round has put up to 100 turns a microsecond apart, so all are within 0.1 ms.
    in_round := ARRAY(
      SELECT own.lane
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = of_kind
        AND own.priority = (backlog.queue_index - 1) % 3
        AND NOT own.lane ^@ '/'
        AND own.due BETWEEN to_timestamp(backlog.served_at - 0.0001)
          AND to_timestamp(backlog.served_at)
      ORDER BY own.due);
    IF lanes <@ in_round THEN
      RETURN '{}';
    END IF;
    lanes := ARRAY(
      SELECT ended.lane FROM unnest(lanes) ended (lane) WHERE ended.lane <> ALL (in_round));
  END IF;

  -- `lanes` has only become shorter if all kinds are the same, so any part of `kinds` matches it.
  RETURN take_vacated(kinds[:cardinality(lanes)], lanes, most => 100, at => clock_timestamp());
END
$venturi_take_vacated_beside$;

-- The oldest ready jobs of a locked lane, and at least two if it has them: one to start, and one
-- for its next turn. Most turns have this list already, which saves a search for each job. It
-- searches only if fewer than two jobs are left in the list.
--   since, job_ids, job_ages  the columns of the turn
--   ids, ages                 the jobs and their `created_at`, the oldest first
CREATE OR REPLACE FUNCTION {schema}.jobs_of_turn(
  of_kind text, of_priority smallint, of_lane text, since timestamptz, job_ids bigint[],
  job_ages timestamptz[])
RETURNS TABLE (ids bigint[], ages timestamptz[])
LANGUAGE sql STABLE
AS $venturi_jobs_of_turn$
  SELECT coalesce(array_agg(oldest.id), job_ids), coalesce(array_agg(oldest.created_at), job_ages)
  FROM (
    SELECT job.id, job.created_at
    FROM live job
    WHERE job_ids[2] IS NULL
      AND job.state = {state.ready_in_lane}
      AND job.kind = of_kind
      AND job.priority = of_priority
      AND job.lane = of_lane
      AND (job.created_at, job.id) >= (since, job_ids[1])
    ORDER BY job.created_at, job.id
    -- The first list is short, because any claim but serve_round drops it. If serve_round meets the
    -- lane twice in a row, one search serves 11 rounds.
    LIMIT CASE WHEN job_ages IS NULL THEN 2 ELSE 12 END) oldest
$venturi_jobs_of_turn$;

-- Locks the oldest job of each of the next `jobs` lanes, and moves their turns. The only limit that
-- it knows is the kind's `per_lane`. It needs two statements, because a count is only reliable if
-- it begins after the lane was locked:
--
--   1. Lock the lanes and their first jobs. Give up unless each of them is a simple case.
--   2. Count the running jobs of each lane, and write its next turn.
--
-- Say a lane with `per_lane(2)` has the jobs 7, 8 and 9 in the list of its turn. Job 7 starts, and
-- the list becomes 8, 9. If no other job of the lane runs, the turn goes to the end of the round.
-- If one does, the lane is full now, and leaves the round until a job ends.
--
--   backlog  where to go on in the round. It is returned for the next claim
--   vacated  the locked lanes in which this transaction has ended jobs
--   tids     the rows of the jobs. After a race or under a lowered limit, there are fewer than
--            `jobs`. NULL: a lane needs the general claim. No row has changed, but the locks stay
CREATE OR REPLACE FUNCTION {schema}.serve_round(
  claim {schema}.claim_request, INOUT backlog {schema}.lane_backlog, vacated {schema}.held_lane[],
  jobs int, at timestamptz, OUT tids tid[])
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_round$
DECLARE
  of_kind        CONSTANT text COLLATE "C" := claim.kinds[(backlog.queue_index + 2) / 3];
  of_priority    CONSTANT smallint := (backlog.queue_index - 1) % 3;
  queues_read_at CONSTANT timestamptz := to_timestamp(backlog.surveyed_at);
  -- The kind's `per_lane`. NULL: it has none.
  most           int;
  turns          tid[];
  locked         tid[];
  served         text[] COLLATE "C";
  last_turn      timestamptz;
  -- No running job of these lanes was claimed before `first_run`, or outside of `run_times`.
  first_run      timestamptz;
  run_times      tstzmultirange;
BEGIN
  -- A vacated lane waits for capacity. Only the general claim brings it back into the round.
  IF vacated <> '{}' AND changes_that_matter(vacated) <> '{}' THEN
    RETURN;
  END IF;

  -- Step 1. A lane that fails any condition drops out of `turns`, and the function then gives up.
  SELECT rule.per_lane, chosen.* INTO most, turns, locked, last_turn, first_run
  -- One row, even if the kind has no limits.
  FROM (SELECT) one
  LEFT JOIN limits_of(ARRAY[of_kind], of_lane => '') rule ON true,
  LATERAL (
    SELECT array_agg(front.tid), array_agg(oldest.ctid), max(front.due), min(front.running_since)
    FROM (
      SELECT *
      FROM (
        SELECT *
        -- The bound is a floating-point number, so it gets a margin of a microsecond.
        FROM due_turns(
          of_kind, of_priority, to_timestamp(backlog.first_turn - 0.000001), queues_read_at)
        {hint.keep_subquery}) candidate
      WHERE lock_lane(of_kind, names => NULL, lane => candidate.lane)
      LIMIT jobs) front
    CROSS JOIN LATERAL (
      SELECT job.ctid
      FROM live job
      WHERE job.id = front.first_id
        -- The turn's list is only a hint, so check that the job is still ready in this lane.
        -- IS TRUE hides the condition from other indexes, so the job is read by its ID.
        AND ((job.state, job.kind, job.priority, job.lane, job.created_at)
          = ({state.ready_in_lane}, of_kind, of_priority, front.lane, front.since)) IS TRUE
        AND job.id <> ALL (claim.skip)
        -- Only the general claim knows when a suspected poison job may start,
        AND job.losses < {losses.of_suspect}
        -- and who may take a job that a worker could not read.
        AND job.unreadable_by IS NULL
      FOR NO KEY UPDATE SKIP LOCKED) oldest
    WHERE rule.ordered IS NOT TRUE
      AND coalesce(rule.in_all, rule.lane_starts, rule.kind_starts) IS NULL
      -- A lane that was checked after the read of all queues may have turns for other priorities.
      -- So may one whose check seems to be later, because the clock was set back.
      AND front.checked_at < queues_read_at
      -- Other kinds count in a shared lane, too.
      AND NOT front.lane ^@ '/'
      -- `mover` is set if another claim has moved the turn since this snapshot, and has started its
      -- job. Trying that job would lock its running version until this transaction ends, and its
      -- worker could not store the result meanwhile.
      AND front.mover = 0
      -- The lane has no limits of its own, and does not cool down. Each NOT EXISTS is evaluated
      -- once, and usually saves the lookup for each lane.
      AND (NOT EXISTS (SELECT FROM limits other WHERE other.kind = of_kind AND other.lane > '')
        OR ruling_name(ARRAY[of_kind], front.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[of_kind], at))
        OR cooldown_of(ARRAY[of_kind], front.lane, at) IS NULL)) chosen
  -- Since the read of all queues, the kind may have been paused, renamed or given a cooldown, or
  -- may need something that this claim does not know.
  WHERE NOT EXISTS (
    SELECT FROM kind_state marks
    WHERE marks.kind = of_kind
      AND (num_nonnulls(marks.paused_at, marks.names) > 0
        OR marks.cools_until > at
        OR marks.needs > {needs.limits}));
  IF cardinality(turns) IS DISTINCT FROM jobs THEN
    RETURN;
  END IF;

  -- The lanes are locked, so no run can begin in them that this does not see.
  run_times := CASE WHEN most IS NOT NULL THEN times_to_read('running', since => first_run) END;

  -- Step 2. If another claim has stored a turn under newer limits than `most`, that turn has
  -- another TID, and is not updated. migrations/schema/lanes.sql describes the columns.
  WITH moved AS (
    UPDATE turn own
    -- The NULLs say that the kind has one name and no order, and that no position is kept.
    SET checked_at = at, rules_hash = NULL, passed_at = NULL, kept_at = NULL,
      (misses, since, job_ids, job_ages, next_by, running_since, due) = (
        SELECT
          -- misses: 1 if the lane is full already. Its job does not start, and it leaves the round.
          ((cardinality(counted.claims) >= most) IS TRUE)::int,
          -- since: the age of the oldest job that stays
          CASE WHEN cardinality(counted.claims) >= most THEN own.since ELSE counted.ages[2] END,
          -- job_ids, job_ages: the list without its first job. For a full lane that is one too few.
          -- But only the general claim brings it back, and that writes a new list.
          counted.ids[2:],
          counted.ages[2:],
          -- next_by: a new job that is older than the last listed one outdates the list
          counted.ages[cardinality(counted.ages)],
          -- running_since: the next count can begin at the oldest job that runs
          CASE WHEN most IS NULL THEN own.running_since ELSE least(counted.claims[1], at) END,
          -- due: if the lane has another job and a permit for it, it goes to the end of the round.
          -- The microseconds keep the order of the lanes.
          CASE
            WHEN counted.ids[2] IS NOT NULL
              AND (most IS NULL OR cardinality(counted.claims) + 1 < most)
            THEN at - interval '1 us' * (jobs - array_position(turns, own.ctid))
          END
        FROM (
          -- Without a limit, the running jobs are not read.
          SELECT listed.*, CASE WHEN most IS NOT NULL THEN runs.claims END AS claims
          FROM jobs_of_turn(
              of_kind, of_priority, own.lane, own.since, own.job_ids, own.job_ages) listed,
            runs_in_own_lane(of_kind, own.lane, own.running_since, run_times) runs
          {hint.keep_subquery}) counted)
    WHERE own.ctid = ANY (turns)
    RETURNING own.lane, own.misses)
  SELECT ARRAY(SELECT updated.lane FROM moved updated WHERE updated.misses = 0) INTO served;

  -- Leave out the jobs whose lanes were full, or whose turns were not updated.
  IF cardinality(served) < jobs THEN
    locked := ARRAY(
      SELECT job.ctid FROM live job WHERE job.ctid = ANY (locked) AND job.lane = ANY (served));
  END IF;

  -- A list of the kind's running jobs (run_lists.sql) would lack these.
  PERFORM drop_run_list(of_kind);
  tids    := locked;
  backlog := (
    backlog.queue_index, backlog.limited, backlog.surveyed_at,
    date_part('epoch', last_turn),  -- first_turn
    date_part('epoch', at));        -- served_at
END
$venturi_serve_round$;

-- Locks a job without a lane for each slot, and returns their rows. The only limit that it knows is
-- `in_all`. It returns NULL if the kind has a rate in all, or if it can't fill all slots.
CREATE OR REPLACE FUNCTION {schema}.serve_laneless(
  claim {schema}.claim_request, queue {schema}.claim_queue) RETURNS tid[]
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_laneless$
DECLARE
  held CONSTANT held_kind :=
    hold_kind(ARRAY[queue.kind], queue.limited, since => queue.age, waits => true);
  ids  bigint[];
  tids tid[];
BEGIN
  IF held.permits < claim.want OR held.starts IS NOT NULL THEN
    RETURN NULL;
  END IF;

  SELECT array_agg(oldest.id), array_agg(oldest.ctid) INTO ids, tids
  FROM (
    SELECT job.*
    FROM ready_ranges(NULL, queue.kind, queue.priority, since => queue.first_job) span
    CROSS JOIN LATERAL (
      {scan_span job}
      SELECT job.id, job.ctid, job.losses, job.unreadable_by
      FROM live job
      WHERE job.state = {state.ready}
        AND job.kind = queue.kind
        AND job.priority = queue.priority
        AND {in_span}
        AND coalesce(job.lane, '') = ''
        AND job.id <> ALL (claim.skip)
        -- Enqueues lock a job to merge tasks into it. Ask them to let it go (enqueue/wanted.sql).
        AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
      ORDER BY job.created_at, job.id
      LIMIT claim.want
      FOR NO KEY UPDATE SKIP LOCKED
      {end_scan}) job
    LIMIT claim.want) oldest
  -- All or nothing. Only the general claim knows when a suspected poison job may start, and who may
  -- try an unreadable one.
  HAVING count(*) = claim.want AND max(oldest.losses) < {losses.of_suspect}
    AND count(oldest.unreadable_by) = 0;

  IF ids IS NOT NULL THEN
    PERFORM list_runs(queue.kind, ids);
  END IF;
  RETURN tids;
END
$venturi_serve_laneless$;

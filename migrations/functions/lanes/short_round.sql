-- A fast path for a backlog in fewer lanes than the claim has slots, such as one customer's import.
--
-- Lanes are served round-robin, with one job each. A claim for 16 jobs in 3 lanes would make five
-- rounds, and then give the first lane a sixth job. The general claim gets there by locking 30
-- jobs, sorting them, and checking the limits job by job. This path computes the shares, takes 6, 5
-- and 5 jobs at once, and moves the turn of each lane (its entry in the round-robin) once. All due
-- lanes of the round are in the claim, so none loses its share.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Locks `jobs` jobs in the lanes of a queue (one kind and priority), moves the turns, and returns
-- the rows of the jobs. The only limit that it knows is `per_lane`. If the round has `jobs` lanes
-- or more, or a lane can't give its whole share, it changes nothing and returns NULL.
--   surveyed_at  when the claim read all queues, and found work only in this one
CREATE OR REPLACE FUNCTION {schema}.serve_short_round(
  claim {schema}.claim_request, queue {schema}.claim_queue, jobs int, surveyed_at timestamptz,
  at timestamptz) RETURNS tid[]
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_short_round$
DECLARE
  names CONSTANT text[] := ARRAY[queue.kind];
  lanes text[] COLLATE "C";
  held  text[] COLLATE "C";
  -- How many lanes are due.
  round int;
  ids   bigint[];
  tids  tid[];
BEGIN
  lanes := ARRAY(
    SELECT own.lane
    FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
    LIMIT jobs);
  round := cardinality(lanes);
  IF round NOT BETWEEN 1 AND jobs - 1 THEN
    RETURN NULL;
  END IF;

  -- Without limits there is nothing to count, so it also serves the lanes that other claims hold.
  -- It moves only the turns of those that it has locked.
  held := ARRAY(
    SELECT lane
    FROM unnest(lanes) lane
    WHERE lock_lane(queue.kind, names => NULL, lane => lane));

  SELECT array_agg(oldest.id), array_agg(oldest.ctid) INTO ids, tids
  FROM (
    -- Read the turns again, now that the lanes are locked. The nth lane gets the jobs number nth,
    -- nth + round, nth + 2 * round and so on, up to `jobs`.
    SELECT latest.*, (jobs - nth) / round + 1 AS share
    FROM generate_series(1, round) nth
    CROSS JOIN LATERAL (
      SELECT own.lane, own.due, own.since, own.job_ids[1] AS first_id, own.misses, own.checked_at,
        own.running_since, own.rules_hash
      FROM turn own
      WHERE own.lane = lanes[nth] AND own.kind = queue.kind AND own.priority = queue.priority
      ORDER BY own.checked_at DESC
      LIMIT 1) latest
    {hint.keep_subquery}) own
  CROSS JOIN LATERAL (
    SELECT job.ctid, job.id, job.losses, job.unreadable_by
    FROM live job
    WHERE job.state = {state.ready_in_lane}
      AND job.kind = queue.kind
      AND job.priority = queue.priority
      AND job.lane = own.lane
      AND (job.created_at, job.id) >= (own.since, own.first_id)
      AND job.id <> ALL (claim.skip)
      -- If an enqueue holds the job, note that a claim wants it (enqueue/wanted.sql).
      AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
    ORDER BY job.created_at, job.id
    LIMIT own.share
    FOR NO KEY UPDATE SKIP LOCKED) oldest
  -- The lane is still in the round, and is not backing off. Its turn was stored for a kind with one
  -- name and no order. It is not shared, and does not cool down.
  WHERE own.due IS NOT NULL
    AND own.misses = 0
    AND own.rules_hash IS NULL
    AND NOT own.lane ^@ '/'
    AND (NOT EXISTS (SELECT FROM cooling_lanes(names, at))
      OR cooldown_of(names, own.lane, at) IS NULL)
    AND (NOT queue.limited
      OR own.lane = ANY (held)
        -- A lane that was checked after the read of all queues may have turns for other priorities.
        AND own.checked_at < surveyed_at
        AND has_room_to_spare(queue.kind, own.lane, own.running_since, jobs => own.share::int))
  -- All or nothing. Only the general claim knows when a suspected poison job may start, and who may
  -- take a job that a worker could not read.
  HAVING count(*) = jobs
    AND max(oldest.losses) < {losses.of_suspect}
    AND count(oldest.unreadable_by) = 0;
  IF ids IS NULL THEN
    RETURN NULL;
  END IF;

  UPDATE turn own
  SET checked_at = at, passed_at = NULL, kept_at = NULL, job_ages = NULL,
    -- The lower bound for counts moves up to the oldest run.
    running_since = CASE
      WHEN queue.limited THEN (
        SELECT least(runs.claims[1], at)
        FROM runs_in_own_lane(
          queue.kind, own.lane, own.running_since,
          times_to_read('running', own.running_since)) runs)
      ELSE own.running_since
    END,
    -- The round goes on where it would after single jobs, so the lanes that had one job more go to
    -- the very end. With 16 jobs, the three lanes are due 0, 2 and 1 microseconds before `at`.
    -- A lane without a further job gets NULLs, and leaves the round.
    (since, next_by, job_ids, due) = (
      SELECT next.created_at, next.created_at, ARRAY[next.id],
        at - interval '1 us' * ((jobs - array_position(lanes, own.lane)) % round)
      FROM live next
      WHERE next.state = {state.ready_in_lane}
        AND next.kind = queue.kind
        AND next.priority = queue.priority
        AND next.lane = own.lane
        AND (next.created_at, next.id) >= (own.since, own.job_ids[1])
        AND next.id <> ALL (ids)
      ORDER BY next.created_at, next.id
      LIMIT 1)
  WHERE own.ctid = ANY (ARRAY(
    SELECT latest.tid FROM unnest(held) lane, turn_of(queue.kind, lane, queue.priority) latest));

  -- A run list would lack these jobs.
  PERFORM drop_run_list(queue.kind);
  RETURN tids;
END
$venturi_serve_short_round$;

-- True if a locked lane has no limit but `per_lane`, and still has a free permit after `jobs` more
-- starts. A lane that becomes full has to leave the round, which serve_short_round does not handle.
--   running_since  no running job of the lane was claimed before this time
CREATE OR REPLACE FUNCTION {schema}.has_room_to_spare(
  of_kind text, of_lane text, running_since timestamptz, jobs int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_room_to_spare$
BEGIN
  RETURN EXISTS (
    SELECT
    FROM rules_of_lane(ARRAY[of_kind], of_lane) rule
    LEFT JOIN limits_of(ARRAY[of_kind], of_lane => '') whole ON true
    CROSS JOIN runs_in_own_lane(
      of_kind, of_lane, running_since, times_to_read('running', running_since)) runs
    WHERE rule.ordered IS NOT TRUE
      AND (rule.rate).starts IS NULL
      AND whole.in_all IS NULL
      AND whole.kind_starts IS NULL
      AND (rule.most IS NULL OR cardinality(runs.claims) + jobs < rule.most));
END
$venturi_has_room_to_spare$;

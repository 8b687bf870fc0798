-- A shortcut for a backlog in fewer lanes than the claim has slots, such as one customer's import.
--
-- Lanes take turns with one job each. A claim for 16 jobs in 3 lanes would go round five times, and
-- then give the first lane a sixth job. So it takes 6, 5 and 5 jobs at once, and moves each turn
-- once. All lanes of the round are in the claim, so none loses its share.

-- Locks `jobs` jobs in the lanes of a queue, and moves their turns. It knows no limit but
-- `per_lane`. If the round is longer, or a lane can't give its whole share, it changes nothing and
-- returns NULL.
CREATE OR REPLACE FUNCTION {schema}.serve_short_round(
  claim {schema}.claim_request, queue {schema}.claim_queue, jobs int, surveyed_at timestamptz,
  at timestamptz) RETURNS tid[]
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_short_round$
DECLARE
  names CONSTANT text[] := ARRAY[queue.kind];
  lanes text[] COLLATE "C";
  held  text[] COLLATE "C";
  round int;
  ids   bigint[];
  tids  tid[];
BEGIN
  lanes := ARRAY(
    SELECT own.lane
    FROM turn own
    WHERE own.kind = queue.kind AND own.priority = queue.priority
      AND own.due BETWEEN queue.first_turn AND at
    ORDER BY own.due
    LIMIT jobs);
  round := cardinality(lanes);
  IF round NOT BETWEEN 1 AND jobs - 1 THEN
    RETURN NULL;
  END IF;
  -- Without limits there is nothing to count, so it also serves the lanes that other claims hold.
  held := ARRAY(SELECT lane FROM unnest(lanes) lane WHERE lock_lane(queue.kind, NULL, lane));

  SELECT array_agg(job.id), array_agg(job.ctid) INTO ids, tids
  FROM (
    SELECT own.*, (jobs - nth) / round + 1 AS share
    FROM generate_series(1, round) nth
    CROSS JOIN LATERAL (
      SELECT own.lane, own.due, own.since, own.job_ids[1] AS first_id, own.misses, own.checked_at,
        own.running_since, own.rules_hash
      FROM turn own
      WHERE own.lane = lanes[nth] AND own.kind = queue.kind AND own.priority = queue.priority
      ORDER BY own.checked_at DESC
      LIMIT 1) own
    {hint.keep_subquery}) own
  CROSS JOIN LATERAL (
    SELECT job.ctid, job.id, job.losses
    FROM live job
    WHERE job.state = {state.ready_in_lane}
      AND job.kind = queue.kind AND job.priority = queue.priority AND job.lane = own.lane
      AND (job.created_at, job.id) >= (own.since, own.first_id)
      AND job.id <> ALL (claim.skip)
      AND (job.xmax = 0 OR NOT may_be_held(job.id, job.dedup_key) OR lock_or_want(job.id))
    ORDER BY job.created_at, job.id
    LIMIT own.share
    FOR NO KEY UPDATE SKIP LOCKED) job
  WHERE own.due IS NOT NULL AND own.misses = 0 AND own.rules_hash IS NULL AND NOT own.lane ^@ '/'
    AND (NOT EXISTS (SELECT FROM cooling_lanes(names, at))
      OR cooldown_of(names, own.lane, at) IS NULL)
    -- A lane that was checked after the survey may have turns for other priorities.
    AND (NOT queue.limited OR own.lane = ANY (held) AND own.checked_at < surveyed_at
      AND has_room_to_spare(queue.kind, own.lane, own.running_since, own.share::int))
  -- Only the general claim knows when a suspect may start.
  HAVING count(*) = jobs AND max(job.losses) < 2;
  IF ids IS NULL THEN
    RETURN NULL;
  END IF;

  UPDATE turn own
  SET checked_at = at, passed_at = NULL, kept_at = NULL, job_ages = NULL,
    running_since = CASE
      WHEN queue.limited THEN (
        SELECT least(runs.claims[1], at)
        FROM runs_in_own_lane(queue.kind, own.lane, own.running_since) runs)
      ELSE own.running_since
    END,
    -- The lanes that had one job more go to the very end of the round.
    (since, next_by, job_ids, due) = (
      SELECT next.created_at, next.created_at, ARRAY[next.id],
        at - interval '1 us' * ((jobs - array_position(lanes, own.lane)) % round)
      FROM live next
      WHERE next.state = {state.ready_in_lane}
        AND next.kind = queue.kind AND next.priority = queue.priority AND next.lane = own.lane
        AND (next.created_at, next.id) >= (own.since, own.job_ids[1])
        AND next.id <> ALL (ids)
      ORDER BY next.created_at, next.id
      LIMIT 1)
  WHERE own.ctid = ANY (ARRAY(
    SELECT latest.tid FROM unnest(held) lane, turn_of(queue.kind, lane, queue.priority) latest));
  PERFORM drop_run_list(queue.kind);
  RETURN tids;
END
$venturi_serve_short_round$;

-- True if a locked lane has no limit but `per_lane`, and still has room after `jobs` more starts.
CREATE OR REPLACE FUNCTION {schema}.has_room_to_spare(
  of_kind text, of_lane text, running_since timestamptz, jobs int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_room_to_spare$
BEGIN
  RETURN EXISTS (
    SELECT
    FROM rules_of_lane(ARRAY[of_kind], of_lane) rule
    LEFT JOIN limits_of(ARRAY[of_kind], '') whole ON true
    CROSS JOIN runs_in_own_lane(of_kind, of_lane, running_since) runs
    WHERE rule.ordered IS NOT TRUE AND (rule.rate).starts IS NULL
      AND whole.in_all IS NULL AND whole.kind_starts IS NULL
      AND (rule.most IS NULL OR cardinality(runs.claims) + jobs < rule.most));
END
$venturi_has_room_to_spare$;

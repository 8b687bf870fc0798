-- Shortcuts for a backlog in one queue. They do what the general claim would do, with half of the work.

-- The queue that gets all slots, if only one has jobs to start. Either all of these have lanes, or none has.
CREATE OR REPLACE FUNCTION {schema}.only_queue(queues {schema}.claim_queue[], OUT sole {schema}.claim_queue)
LANGUAGE plpgsql IMMUTABLE
AS $venturi_only_queue$
DECLARE
  queue      claim_queue;
  with_turns text[];
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    IF queue.age IS NULL THEN
      with_turns := array_append(with_turns, CASE WHEN queue.first_turn IS NOT NULL THEN queue.kind END);
    ELSIF sole.place IS NULL AND num_nulls(queue.first_job, queue.first_turn) = 1 AND queue.names IS NULL THEN
      sole := queue;
    ELSE
      sole := NULL;
      RETURN;
    END IF;
  END LOOP;
  -- The turns of its other priorities would have to be updated, too.
  IF sole.kind = ANY (with_turns) THEN
    sole := NULL;
  END IF;
END
$venturi_only_queue$;

-- True if a claim may go on with the backlog of the last one, without a survey. So other work is seen up to `survey_lasts` seconds late.
-- It is not worth trying if the round is about to reach the turns that were moved since the survey.
CREATE OR REPLACE FUNCTION {schema}.may_go_on(
  claim {schema}.claim_request, backlog {schema}.lane_backlog, survey_lasts double precision, at timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_may_go_on$
  SELECT date_part('epoch', at) - backlog.surveyed_at BETWEEN 0 AND survey_lasts AND backlog.first_turn < backlog.surveyed_at - 0.003
    AND claim.floor <= (backlog.place - 1) % 3 AND claim.want <= least(claim.room[(backlog.place + 2) / 3], 100)
$venturi_may_go_on$;

-- Like take_vacated, but it leaves out the lanes of the last claim that are still in the round. They wait for no room.
-- In a backlog of short jobs, most that have ended are those of the last claim. If the kind has got names since, a sweep follows.
CREATE OR REPLACE FUNCTION {schema}.take_vacated_beside(backlog {schema}.lane_backlog, kinds text[], lanes text[]) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_vacated_beside$
DECLARE
  of_kind  CONSTANT text COLLATE "C" := kinds[1];
  is_held  boolean := backlog.served_at IS NOT NULL AND of_kind = ALL (kinds) AND cardinality(lanes) <= 100;
  vacated  text;
  in_round text[];
BEGIN
  -- In a short round, each lane has ended many jobs.
  IF array_position(lanes, lanes[1], 2) IS NOT NULL AND of_kind = ALL (kinds) THEN
    lanes := ARRAY(SELECT DISTINCT unnest(lanes));
  END IF;
  FOREACH vacated IN ARRAY lanes LOOP
    is_held := is_held AND lock_lane(of_kind, NULL, vacated);
  END LOOP;
  IF is_held THEN
    in_round := ARRAY(
      SELECT t.lane FROM turn t
      WHERE t.kind = of_kind AND t.priority = (backlog.place - 1) % 3 AND NOT t.lane ^@ '/'
        AND t.due BETWEEN to_timestamp(backlog.served_at - 0.0001) AND to_timestamp(backlog.served_at)
      ORDER BY t.due);
    IF lanes <@ in_round THEN
      RETURN '{}';
    END IF;
    lanes := ARRAY(SELECT v.lane FROM unnest(lanes) v (lane) WHERE v.lane <> ALL (in_round));
  END IF;
  RETURN take_vacated(kinds[:cardinality(lanes)], lanes, 100, clock_timestamp());
END
$venturi_take_vacated_beside$;

-- The oldest ready jobs of a locked lane, and at least two if it has them. Most turns have the list, which saves a search for each job.
-- The first list is short, because any claim without the shortcut drops it.
CREATE OR REPLACE FUNCTION {schema}.jobs_of_turn(
  of_kind text, of_priority smallint, of_lane text, since timestamptz, job_ids bigint[], job_ages timestamptz[])
RETURNS TABLE (ids bigint[], ages timestamptz[])
LANGUAGE sql STABLE
AS $venturi_jobs_of_turn$
  SELECT coalesce(array_agg(j.id), job_ids), coalesce(array_agg(j.created_at), job_ages) FROM (
    SELECT j.id, j.created_at FROM live j
    WHERE job_ids[2] IS NULL AND j.state = {state.ready_in_lane} AND j.kind = of_kind AND j.priority = of_priority AND j.lane = of_lane
      AND (j.created_at, j.id) >= (since, job_ids[1])
    ORDER BY j.created_at, j.id LIMIT CASE WHEN job_ages IS NULL THEN 2 ELSE 12 END) j
$venturi_jobs_of_turn$;

-- Locks the oldest job of each of the next lanes, and moves their turns. It knows no limit but `per_lane` of the kind.
-- If any of these lanes needs more care, it changes nothing, and `tids` is NULL. After a race or under a lowered limit, it has fewer jobs.
--   vacated   lanes that the caller has locked. It also changes nothing if one of them waits for room
CREATE OR REPLACE FUNCTION {schema}.serve_round(
  claim {schema}.claim_request, INOUT backlog {schema}.lane_backlog, vacated {schema}.held_lane[], jobs int, at timestamptz, OUT tids tid[])
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_round$
DECLARE
  of_kind     CONSTANT text COLLATE "C" := claim.kinds[(backlog.place + 2) / 3];
  of_priority CONSTANT smallint := (backlog.place - 1) % 3;
  surveyed_at CONSTANT timestamptz := to_timestamp(backlog.surveyed_at);
  most        int;
  turns       tid[];
  locked      tid[];
  served      text[] COLLATE "C";
  last_turn   timestamptz;
BEGIN
  IF vacated <> '{}' AND changes_that_matter(vacated) <> '{}' THEN
    RETURN;
  END IF;
  SELECT l.per_lane, r.* INTO most, turns, locked, last_turn
  FROM (SELECT) one LEFT JOIN limits_of(ARRAY[of_kind], '') l ON true, LATERAL (
    SELECT array_agg(t.ctid), array_agg(j.ctid), max(t.due)
    FROM (
      SELECT * FROM (
        SELECT t.ctid, t.xmax, t.lane, t.due, t.since, t.checked_at, t.job_ids[1] AS id FROM turn t
        WHERE t.kind = of_kind AND t.priority = of_priority AND t.due BETWEEN to_timestamp(backlog.first_turn - 0.000001) AND surveyed_at
        ORDER BY t.due {hint.keep_subquery}) t
      WHERE lock_lane(of_kind, NULL, t.lane) LIMIT jobs) t
    CROSS JOIN LATERAL (
      SELECT j.ctid FROM live j
      WHERE j.id = t.id AND ((j.state, j.kind, j.priority, j.lane, j.created_at) = ({state.ready_in_lane}, of_kind, of_priority, t.lane, t.since)) IS TRUE
        AND j.id <> ALL (claim.skip) AND j.losses < {losses.of_suspect}
      FOR NO KEY UPDATE SKIP LOCKED) j
    WHERE l.ordered IS NOT TRUE AND coalesce(l.in_all, l.lane_starts, l.kind_starts) IS NULL
      -- A lane that was checked after the survey may have turns for other priorities. So may one after the clock was set back.
      AND t.checked_at < surveyed_at AND NOT t.lane ^@ '/'
      -- If another claim has just moved the turn, a lock on its job would keep that worker from settling it.
      AND t.xmax = 0
      AND (NOT EXISTS (SELECT FROM limits o WHERE o.kind = of_kind AND o.lane > '') OR ruling_name(ARRAY[of_kind], t.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[of_kind], at)) OR cooldown_of(ARRAY[of_kind], t.lane, at) IS NULL)) r
  WHERE NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = of_kind AND (num_nonnulls(s.paused_at, s.names) > 0 OR s.cools_until > at OR s.needs > {needs.limits}));
  IF cardinality(turns) IS DISTINCT FROM jobs THEN
    RETURN;
  END IF;

  -- A turn that has seen newer limits has another tid. A lane that is full has a miss, and leaves the round.
  WITH moved AS (
    UPDATE turn t SET checked_at = at, rules_hash = NULL, passed_at = NULL, kept_at = NULL, (misses, since, job_ids, job_ages, next_by, running_since, due) = (
      SELECT ((cardinality(n.claims) >= most) IS TRUE)::int, CASE WHEN cardinality(n.claims) >= most THEN t.since ELSE n.ages[2] END,
        n.ids[2:], n.ages[2:], n.ages[cardinality(n.ages)], CASE WHEN most IS NULL THEN t.running_since ELSE least(n.claims[1], at) END,
        CASE WHEN n.ids[2] IS NOT NULL AND (most IS NULL OR cardinality(n.claims) + 1 < most)
             THEN at - interval '1 us' * (jobs - array_position(turns, t.ctid)) END
      FROM (
        SELECT j.*, CASE WHEN most IS NOT NULL THEN r.claims END AS claims
        FROM jobs_of_turn(of_kind, of_priority, t.lane, t.since, t.job_ids, t.job_ages) j, runs_in_own_lane(of_kind, t.lane, t.running_since) r
        {hint.keep_subquery}) n)
    WHERE t.ctid = ANY (turns)
    RETURNING t.lane, t.misses)
  SELECT ARRAY(SELECT m.lane FROM moved m WHERE m.misses = 0) INTO served;
  IF cardinality(served) < jobs THEN
    locked := ARRAY(SELECT j.ctid FROM live j WHERE j.ctid = ANY (locked) AND j.lane = ANY (served));
  END IF;
  PERFORM drop_run_list(of_kind);
  tids    := locked;
  backlog := (backlog.place, backlog.limited, backlog.surveyed_at, date_part('epoch', last_turn), date_part('epoch', at));
END
$venturi_serve_round$;

-- Locks a job without a lane for each slot. It knows no limit but `in_all`. Returns NULL if that is not possible.
CREATE OR REPLACE FUNCTION {schema}.serve_laneless(claim {schema}.claim_request, queue {schema}.claim_queue) RETURNS tid[]
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_laneless$
DECLARE
  held CONSTANT held_kind := hold_kind(ARRAY[queue.kind], queue.limited, queue.age, true);
  ids  bigint[];
  tids tid[];
BEGIN
  IF held.places < claim.want OR held.starts IS NOT NULL THEN
    RETURN NULL;
  END IF;
  SELECT array_agg(j.id), array_agg(j.ctid) INTO ids, tids FROM (
    SELECT j.id, j.ctid, j.losses FROM live j
    WHERE j.state = {state.ready} AND j.kind = queue.kind AND j.priority = queue.priority AND j.created_at >= queue.first_job
      AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip)
      AND (j.xmax = 0 OR NOT may_be_held(j.id, j.dedup_key) OR lock_or_want(j.id))
    ORDER BY j.created_at, j.id LIMIT claim.want FOR NO KEY UPDATE SKIP LOCKED) j
  HAVING count(*) = claim.want AND max(j.losses) < 2;
  IF ids IS NOT NULL THEN
    PERFORM list_runs(queue.kind, ids);
  END IF;
  RETURN tids;
END
$venturi_serve_laneless$;

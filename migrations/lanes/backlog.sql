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

-- True if a claim may go on with the backlog of the last one, without a survey. So other work is seen up to 20 ms late.
-- It is not worth trying if the round is about to reach the turns that were moved since the survey.
CREATE OR REPLACE FUNCTION {schema}.may_go_on(claim {schema}.claim_request, backlog {schema}.lane_backlog, at timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_may_go_on$
  SELECT date_part('epoch', at) - backlog.surveyed_at BETWEEN 0 AND 0.02 AND backlog.first_turn < backlog.surveyed_at - 0.003
    AND claim.floor <= (backlog.place - 1) % 3 AND claim.want <= least(claim.room[(backlog.place + 2) / 3], 100)
$venturi_may_go_on$;

-- Locks the oldest job of each of the next lanes, and moves their turns. It knows no limit but `per_lane` of the kind.
-- If any of these lanes needs more care, it changes nothing, and `tids` is NULL.
--   vacated   lanes that the caller has locked. It also changes nothing if one of them waits for room
CREATE OR REPLACE FUNCTION {schema}.serve_round(
  claim {schema}.claim_request, INOUT backlog {schema}.lane_backlog, vacated {schema}.held_lane[], jobs int, at timestamptz, OUT tids tid[])
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_round$
DECLARE
  of_kind     CONSTANT text COLLATE "C" := claim.kinds[(backlog.place + 2) / 3];
  of_priority CONSTANT smallint := (backlog.place - 1) % 3;
  first_turn  CONSTANT timestamptz := to_timestamp(backlog.first_turn) - interval '1 us';
  surveyed_at CONSTANT timestamptz := to_timestamp(backlog.surveyed_at);
  most        int;
  has_own     boolean;
  turns       tid[];
  served      tid[];
  taken       tid[];
  runs        int[];
  first_runs  timestamptz[];
  next_ages   timestamptz[];
  last_turn   timestamptz;
BEGIN
  -- A turn that has seen newer limits has another tid.
  SELECT l.per_lane, EXISTS (SELECT FROM limits o WHERE o.kind = of_kind AND o.lane > ''), ARRAY(
      SELECT t.ctid
      FROM (SELECT t.ctid, t.lane FROM turn t
            WHERE t.kind = of_kind AND t.priority = of_priority AND t.due BETWEEN first_turn AND surveyed_at ORDER BY t.due OFFSET 0) t
      WHERE lock_lane(of_kind, NULL, t.lane) LIMIT jobs),
    -- Most jobs that have ended are those of the last claim. Their lanes are in the round, if their turns are still there.
    ARRAY(SELECT v FROM unnest(vacated) v WHERE v.kind <> of_kind OR v.lane <> ALL (ARRAY(
      SELECT t.lane FROM turn t WHERE t.ctid = ANY (backlog.turns) AND t.kind || '' = of_kind AND num_nulls(t.due) = 0 AND NOT t.lane ^@ '/')))
  INTO most, has_own, turns, vacated
  FROM (SELECT) one LEFT JOIN limits_of(ARRAY[of_kind], '') l ON true
  WHERE l.ordered IS NOT TRUE AND coalesce(l.in_all, l.lane_starts, l.kind_starts) IS NULL
    AND NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = of_kind AND (num_nonnulls(s.paused_at, s.names) > 0 OR s.cools_until > at OR s.needs > 1));
  IF cardinality(turns) IS DISTINCT FROM jobs OR vacated <> '{}' AND changes_that_matter(vacated) <> '{}' THEN
    RETURN;
  END IF;

  -- Each lane has its oldest job, the age of the next one, and its running jobs.
  SELECT array_agg(t.ctid), array_agg(j.tids[1]), array_agg(cardinality(t.claims)), array_agg(t.claims[1]), array_agg(j.ages[2]), max(t.due)
  INTO served, taken, runs, first_runs, next_ages, last_turn
  FROM (
    SELECT t.ctid, t.lane, t.since, t.due, CASE WHEN most IS NOT NULL THEN r.claims END AS claims
    FROM turn t, runs_in_own_lane(of_kind, t.lane, t.running_since) r
    -- A lane that was checked after the survey may have turns for other priorities. So may one after the clock was set back.
    WHERE t.ctid = ANY (turns) AND greatest(t.checked_at) < surveyed_at AND NOT t.lane ^@ '/'
      AND (NOT has_own OR ruling_name(ARRAY[t.kind], t.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[of_kind], at)) OR cooldown_of(ARRAY[t.kind], t.lane, at) IS NULL)
    OFFSET 0) t
  CROSS JOIN LATERAL (
    SELECT array_agg(j.ctid) AS tids, array_agg(j.created_at) AS ages FROM (
      SELECT j.ctid, j.created_at FROM live j
      WHERE j.state = -1 AND j.kind = of_kind AND j.priority = of_priority AND j.lane = t.lane AND j.created_at >= t.since
      ORDER BY j.created_at, j.id LIMIT 2) j) j
  WHERE j.ages[1] = t.since;
  IF cardinality(taken) IS DISTINCT FROM jobs OR most <= ANY (runs) THEN
    RETURN;
  END IF;

  WITH moved AS (
    UPDATE turn t SET checked_at = at, misses = 0, since = next_ages[array_position(served, t.ctid)],
      running_since = CASE WHEN most IS NULL THEN t.running_since ELSE least(first_runs[array_position(served, t.ctid)], at) END,
      due = CASE WHEN next_ages[array_position(served, t.ctid)] IS NOT NULL AND (most IS NULL OR runs[array_position(served, t.ctid)] + 1 < most)
                 THEN at - interval '1 us' * (jobs - array_position(turns, t.ctid)) END
    WHERE t.ctid = ANY (served) AND jobs = (
      SELECT count(*) FROM (
        SELECT FROM live j WHERE j.ctid = ANY (taken) AND j.state + 0 = -1 AND j.id <> ALL (claim.skip) AND j.losses < 2
        FOR NO KEY UPDATE SKIP LOCKED) j)
    RETURNING t.ctid)
  SELECT array_agg(m.ctid) INTO turns FROM moved m;
  IF turns IS NOT NULL THEN
    tids    := taken;
    backlog := (backlog.place, backlog.limited, backlog.surveyed_at, date_part('epoch', last_turn), turns);
  END IF;
END
$venturi_serve_round$;

-- Locks a job without a lane for each slot. It knows no limit but `in_all`. Returns NULL if that is not possible.
CREATE OR REPLACE FUNCTION {schema}.serve_laneless(claim {schema}.claim_request, queue {schema}.claim_queue) RETURNS tid[]
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_laneless$
DECLARE
  held CONSTANT held_kind := hold_kind(ARRAY[queue.kind], queue.limited, queue.age, true);
BEGIN
  IF held.places < claim.want OR held.starts IS NOT NULL THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT array_agg(j.ctid) FROM (
      SELECT j.ctid, j.losses FROM live j
      WHERE j.state = 0 AND j.kind = queue.kind AND j.priority = queue.priority AND j.created_at >= queue.first_job
        AND coalesce(j.lane, '') = '' AND j.id <> ALL (claim.skip)
      ORDER BY j.created_at, j.id LIMIT claim.want FOR NO KEY UPDATE SKIP LOCKED) j
    HAVING count(*) = claim.want AND max(j.losses) < 2);
END
$venturi_serve_laneless$;

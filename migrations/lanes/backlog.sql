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

-- Like take_vacated, but it leaves out the lanes that still have one of these turns in the round. They wait for no room.
-- In a backlog of short jobs, most that have ended are those of the last claim. If the kind has got names since, a sweep follows.
CREATE OR REPLACE FUNCTION {schema}.take_vacated_beside(turns tid[], kinds text[], lanes text[]) RETURNS {schema}.held_lane[]
LANGUAGE plpgsql VOLATILE
AS $venturi_take_vacated_beside$
DECLARE
  of_kind  CONSTANT text COLLATE "C" := kinds[1];
  is_held  boolean := turns IS NOT NULL AND of_kind = ALL (kinds) AND cardinality(lanes) <= 100;
  vacated  text;
  in_round text[];
BEGIN
  FOREACH vacated IN ARRAY lanes LOOP
    is_held := is_held AND lock_lane(of_kind, NULL, vacated);
  END LOOP;
  IF is_held THEN
    in_round := ARRAY(
      SELECT t.lane FROM turn t WHERE t.ctid = ANY (turns) AND t.kind || '' = of_kind AND num_nulls(t.due) = 0 AND (t.lane < '/' OR t.lane >= '0'));
    IF lanes <@ in_round THEN
      RETURN '{}';
    END IF;
    lanes := ARRAY(SELECT v.lane FROM unnest(lanes) v (lane) WHERE v.lane <> ALL (in_round));
  END IF;
  RETURN take_vacated(kinds[:cardinality(lanes)], lanes, 100, clock_timestamp());
END
$venturi_take_vacated_beside$;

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
      WHERE lock_lane(of_kind, NULL, t.lane) LIMIT jobs)
  INTO most, has_own, turns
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
    SELECT t.ctid, t.lane, t.since, t.next_by, t.due, CASE WHEN most IS NOT NULL THEN r.claims END AS claims
    FROM turn t, runs_in_own_lane(of_kind, t.lane, t.running_since) r
    -- A lane that was checked after the survey may have turns for other priorities. So may one after the clock was set back.
    WHERE t.ctid = ANY (turns) AND greatest(t.checked_at) < surveyed_at AND (t.lane < '/' OR t.lane >= '0')
      AND (NOT has_own OR ruling_name(ARRAY[t.kind], t.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[of_kind], at)) OR cooldown_of(ARRAY[t.kind], t.lane, at) IS NULL)
    OFFSET 0) t
  CROSS JOIN LATERAL (
    SELECT array_agg(j.ctid) AS tids, array_agg(j.created_at) AS ages FROM (
      -- A scan checks all entries of its range on an index page, even under a LIMIT. So the first range is short.
      (SELECT j.ctid, j.created_at FROM live j
       WHERE j.state = -1 AND j.kind = of_kind AND j.priority = of_priority AND j.lane = t.lane
         AND j.created_at BETWEEN t.since AND coalesce(t.next_by, 'infinity')
       ORDER BY j.created_at, j.id LIMIT 2)
      UNION ALL
      (SELECT j.ctid, j.created_at FROM live j
       WHERE j.state = -1 AND j.kind = of_kind AND j.priority = of_priority AND j.lane = t.lane AND j.created_at > t.next_by
       ORDER BY j.created_at, j.id LIMIT 2)
      LIMIT 2) j) j
  WHERE j.ages[1] = t.since;
  IF cardinality(taken) IS DISTINCT FROM jobs OR most <= ANY (runs) THEN
    RETURN;
  END IF;

  -- The next gap between two jobs is seldom four times as long as the last one.
  WITH moved AS (
    UPDATE turn t SET checked_at = at, misses = 0, rules_hash = NULL, (since, next_by, running_since, due) = (
      SELECT next_ages[s.nth], CASE WHEN t.since > 'epoch' AND next_ages[s.nth] < at THEN t.since + 5 * (next_ages[s.nth] - t.since) END,
        CASE WHEN most IS NULL THEN t.running_since ELSE least(first_runs[s.nth], at) END,
        CASE WHEN next_ages[s.nth] IS NOT NULL AND (most IS NULL OR runs[s.nth] + 1 < most)
             THEN at - interval '1 us' * (jobs - array_position(turns, t.ctid)) END
      FROM (SELECT array_position(served, t.ctid) OFFSET 0) s (nth))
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

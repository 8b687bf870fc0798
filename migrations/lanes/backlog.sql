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

-- Locks the oldest job of each of the next lanes, and moves their turns. It knows no limit but `per_lane` of the kind.
-- If any of these lanes needs more care, it changes nothing and returns NULL.
CREATE OR REPLACE FUNCTION {schema}.serve_backlog(claim {schema}.claim_request, queue {schema}.claim_queue, jobs int, at timestamptz)
RETURNS tid[]
LANGUAGE plpgsql VOLATILE
AS $venturi_serve_backlog$
DECLARE
  most       int;
  has_own    boolean;
  turns      tid[];
  served     tid[];
  taken      tid[];
  runs       int[];
  first_runs timestamptz[];
  next_ages  timestamptz[];
BEGIN
  -- A turn that has seen newer limits has another tid.
  SELECT l.per_lane, EXISTS (SELECT FROM limits o WHERE o.kind = queue.kind AND o.lane > ''), ARRAY(
      SELECT t.ctid
      FROM (SELECT t.ctid, t.lane FROM turn t
            WHERE t.kind = queue.kind AND t.priority = queue.priority AND t.due BETWEEN queue.first_turn AND at ORDER BY t.due OFFSET 0) t
      WHERE lock_lane(queue.kind, NULL, t.lane) LIMIT jobs)
  INTO most, has_own, turns
  FROM (SELECT) one LEFT JOIN limits_of(ARRAY[queue.kind], '') l ON true
  WHERE l.ordered IS NOT TRUE AND coalesce(l.in_all, l.lane_starts, l.kind_starts) IS NULL;
  IF cardinality(turns) IS DISTINCT FROM jobs THEN
    RETURN NULL;
  END IF;

  -- Each lane has its oldest job, the age of the next one, and its running jobs.
  SELECT array_agg(t.ctid), array_agg(j.ctid), array_agg(cardinality(t.claims)), array_agg(t.claims[1]), array_agg((
      SELECT n.created_at FROM live n
      WHERE n.state = -1 AND n.kind = queue.kind AND n.priority = queue.priority AND n.lane = t.lane AND n.created_at >= t.since AND n.id <> j.id
      ORDER BY n.created_at, n.id LIMIT 1))
  INTO served, taken, runs, first_runs, next_ages
  FROM (
    SELECT t.ctid, t.lane, t.since, CASE WHEN most IS NOT NULL THEN r.claims END AS claims
    FROM turn t, runs_in_own_lane(queue.kind, t.lane, t.running_since) r
    -- After the clock was set back, other turns of the lane need an earlier running_since.
    WHERE t.ctid = ANY (turns) AND greatest(t.checked_at) < at AND NOT t.lane ^@ '/' AND (NOT has_own OR ruling_name(ARRAY[t.kind], t.lane) IS NULL)
      AND (NOT EXISTS (SELECT FROM cooling_lanes(ARRAY[queue.kind], at)) OR cooldown_of(ARRAY[t.kind], t.lane, at) IS NULL)
    OFFSET 0) t
  CROSS JOIN LATERAL (
    SELECT j.ctid, j.id, j.losses FROM live j
    WHERE j.state = -1 AND j.kind = queue.kind AND j.priority = queue.priority AND j.lane = t.lane AND j.created_at BETWEEN t.since AND t.since
    ORDER BY j.created_at, j.id LIMIT 1 FOR NO KEY UPDATE SKIP LOCKED) j
  WHERE j.id <> ALL (claim.skip) AND j.losses < 2;
  IF cardinality(taken) IS DISTINCT FROM jobs OR most <= ANY (runs) THEN
    RETURN NULL;
  END IF;

  UPDATE turn t SET checked_at = at, misses = 0, since = next_ages[array_position(served, t.ctid)],
    running_since = CASE WHEN most IS NULL THEN t.running_since ELSE least(first_runs[array_position(served, t.ctid)], at) END,
    due = CASE WHEN next_ages[array_position(served, t.ctid)] IS NOT NULL AND (most IS NULL OR runs[array_position(served, t.ctid)] + 1 < most)
               THEN at - interval '1 us' * (jobs - array_position(turns, t.ctid)) END
  WHERE t.ctid = ANY (served);
  RETURN taken;
END
$venturi_serve_backlog$;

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

-- What an erasure needs besides deleting jobs. src/features/erasure/ has the order of its work, and origins.sql says which jobs it takes.

-- True if an erasure has cancelled this job. Such a job gets no follow-up, because chance would decide whether that runs before it is erased.
CREATE OR REPLACE FUNCTION {schema}.is_being_erased(job bigint, run int, its_note text) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_being_erased$
DECLARE
  mark CONSTANT text := 'by erase_lane';
BEGIN
  RETURN its_note IS NOT DISTINCT FROM mark OR EXISTS (
    SELECT FROM journal e WHERE e.job_id = job AND e.run_no {hint.no_index} = run AND e.event {hint.no_index} = {event.cancel_requested} AND e.note || '' = mark);
END
$venturi_is_being_erased$;

-- Deletes the limits and cooldowns of a lane, and what claims and requeues remember of it. Returns how many limits and cooldowns were in force.
-- Locks: advisory, on the lane, to the end of the transaction. It waits for claims, which never wait for a lane.
CREATE OR REPLACE FUNCTION {schema}.forget_lane(of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET jit = off
AS $venturi_forget_lane$
DECLARE
  -- No index of these tables but that of `turn` begins with the lane.
  names CONSTANT text[] := ARRAY(
    SELECT n.kind FROM (
      SELECT t.kind FROM turn t WHERE t.lane = of_lane
      UNION SELECT c.kind FROM lane_change c WHERE c.lane = of_lane
      UNION SELECT l.kind FROM limits l WHERE l.lane = of_lane
      UNION SELECT s.kind FROM lane s WHERE s.lane = of_lane
      UNION SELECT r.kind FROM rate_state r WHERE r.lane = of_lane
      UNION SELECT marker.kind FROM requeue_marker marker WHERE marker.lane = of_lane) n
    WHERE kinds IS NULL OR n.kind = ANY (kinds));
  all_names CONSTANT text[] := ARRAY(SELECT DISTINCT unnest(names_of(n.kind)) FROM unnest(names) n (kind) ORDER BY 1);
BEGIN
  PERFORM pg_advisory_xact_lock(lane_key(n.kind, of_lane)) FROM unnest(all_names) n (kind);
  WITH gone AS (DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = of_lane RETURNING 1)
  SELECT count(*) INTO limits_gone FROM gone;
  WITH gone AS (DELETE FROM lane s WHERE s.kind = ANY (all_names) AND s.lane = of_lane RETURNING s.cools_until)
  SELECT count(*) INTO cooldowns_gone FROM gone g WHERE g.cools_until > now();
  DELETE FROM rate_state r WHERE r.kind = ANY (all_names) AND r.lane = of_lane;
  DELETE FROM requeue_marker marker WHERE marker.kind = ANY (all_names) AND marker.lane = of_lane;
  -- A job that has come since the erasure needs its change or its turn. One statement sees the job if it sees the change.
  WITH idle AS MATERIALIZED (
    SELECT WHERE NOT EXISTS (
      SELECT FROM unnest(coalesce(kinds, kinds_with_pending_jobs(NULL))) k (kind), unnest('{0,1,2}'::smallint[]) p (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live j WHERE j.state = {state.ready_in_lane} AND j.kind = k.kind AND j.priority = p.priority AND j.lane = of_lane
        ORDER BY j.created_at LIMIT 1) j)),
  turns AS (
    DELETE FROM turn t WHERE t.lane = of_lane AND t.kind = ANY (all_names) AND EXISTS (TABLE idle))
  -- A sweep only names the lane at which it goes on.
  DELETE FROM lane_change c WHERE c.kind = ANY (all_names) AND c.lane = of_lane AND NOT c.sweeps AND EXISTS (TABLE idle);
END
$venturi_forget_lane$;

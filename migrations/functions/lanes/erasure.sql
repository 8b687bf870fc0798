-- What the erasure of a lane needs besides deleting its jobs.
--
-- An erasure removes all that one lane has left, as when a customer asks to be forgotten. Example:
-- the lane is 'ann@example.com', and its 500 jobs are deleted. The address is then still in the
-- lane's limits, its cooldown, the starts of its rate and the records of claims. And if the erasure
-- has cancelled 2 running jobs, their follow-ups would be new jobs with the customer's data.
--
-- src/features/erasure/ has the order of the work, and origins.sql says which jobs it takes.
--
-- README.md explains the terms and the names that all files of this folder use.

-- True if an erasure has cancelled this run of a job. Such a job gets no follow-up, because chance
-- would decide whether the follow-up runs before it is erased.
--   its_note  the note with which the job ends. A cancel of a running job has its note in `journal`
CREATE OR REPLACE FUNCTION {schema}.is_being_erased(job bigint, run int, its_note text)
RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_being_erased$
DECLARE
  of_erasure CONSTANT text := 'by erase_lane';
BEGIN
  RETURN its_note IS NOT DISTINCT FROM of_erasure
    OR EXISTS (
      SELECT FROM journal entry
      WHERE entry.job_id = job
        AND entry.run_no {hint.no_index} = run
        AND entry.event {hint.no_index} = {event.cancel_requested}
        AND entry.note || '' = of_erasure);  -- `|| ''` hides this from the indexes, too
END
$venturi_is_being_erased$;

-- Deletes the limits and cooldowns of a lane, and what claims and requeues remember of it.
--   kinds                        whose lanes count. NULL: all kinds
--   limits_gone, cooldowns_gone  how many limits and cooldowns were in force
-- Locks: advisory, on the lane, to the end of the transaction. It waits for claims. That can't
-- deadlock, because claims never wait for a lane.
CREATE OR REPLACE FUNCTION {schema}.forget_lane(
  of_lane text, kinds text[], OUT limits_gone bigint, OUT cooldowns_gone bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET jit = off
AS $venturi_forget_lane$
DECLARE
  -- The kinds under which the lane has rows. Only `turn` has an index that begins with the lane, so
  -- this reads all of the other tables. With the kinds, the deletes can use indexes.
  names CONSTANT text[] := ARRAY(
    SELECT stored.kind
    FROM (
      SELECT own_turn.kind FROM turn own_turn WHERE own_turn.lane = of_lane
      UNION SELECT change.kind FROM lane_change change WHERE change.lane = of_lane
      UNION SELECT rule.kind FROM limits rule WHERE rule.lane = of_lane
      UNION SELECT state.kind FROM lane state WHERE state.lane = of_lane
      UNION SELECT counted.kind FROM rate_state counted WHERE counted.lane = of_lane
      UNION SELECT marker.kind FROM requeue_marker marker WHERE marker.lane = of_lane) stored
    WHERE kinds IS NULL OR stored.kind = ANY (kinds));
  -- The same with all names of renamed kinds.
  all_names CONSTANT text[] := ARRAY(
    SELECT DISTINCT unnest(names_of(own.kind)) FROM unnest(names) own (kind) ORDER BY 1);
BEGIN
  PERFORM pg_advisory_xact_lock(lane_key(own.kind, of_lane)) FROM unnest(all_names) own (kind);

  WITH gone AS (
    DELETE FROM limits rule
    WHERE rule.kind = ANY (all_names) AND rule.lane = of_lane
    RETURNING 1)
  SELECT count(*) INTO limits_gone FROM gone;

  WITH gone AS (
    DELETE FROM lane state
    WHERE state.kind = ANY (all_names) AND state.lane = of_lane
    RETURNING state.cools_until)
  SELECT count(*) INTO cooldowns_gone FROM gone cooldown WHERE cooldown.cools_until > now();

  DELETE FROM rate_state counted WHERE counted.kind = ANY (all_names) AND counted.lane = of_lane;
  DELETE FROM requeue_marker marker WHERE marker.kind = ANY (all_names) AND marker.lane = of_lane;

  -- Claims find a ready job only through its lane's turn or change. So these are deleted only if no
  -- job has come since the erasure; `idle` then has a row. It is all one statement, because one
  -- snapshot that sees the change of a new job also sees the job.
  WITH idle AS MATERIALIZED (
    SELECT
    WHERE NOT EXISTS (
      SELECT
      FROM unnest(coalesce(kinds, kinds_with_pending_jobs(most => NULL))) own (kind),
        unnest('{0,1,2}'::smallint[]) level (priority)
      CROSS JOIN LATERAL (
        SELECT FROM live job
        WHERE job.state = {state.ready_in_lane}
          AND job.kind = own.kind AND job.priority = level.priority AND job.lane = of_lane
        ORDER BY job.created_at
        LIMIT 1) job)),
  turns AS (
    DELETE FROM turn own_turn
    WHERE own_turn.lane = of_lane AND own_turn.kind = ANY (all_names) AND EXISTS (TABLE idle))
  DELETE FROM lane_change change
  WHERE change.kind = ANY (all_names) AND change.lane = of_lane
    -- A walk is a change for many other lanes. It only names the lane at which it goes on.
    AND (NOT change.sweeps OR change.since = 'infinity')
    AND EXISTS (TABLE idle);
END
$venturi_forget_lane$;

-- Why a pending job does not run, as `venturi jobs show` and the view `jobs` report it.
--
-- Claims store no reason when they pass over a job. So these functions check the same limits again.
-- They only read, and need no rights on the table `turn`.
--
-- Example: a job has been due for 10 minutes, and its kind has `per_lane = 3`. If 3 jobs of its
-- lane run, it waits for a 'full lane'. If one of those belongs to a killed worker, it waits for an
-- 'abandoned job', until that job's lease ends. If only 2 run, it waits for a 'free worker'.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The next job of an ordered lane, as next_in_order would find it after promotion, which makes due
-- jobs ready. So the answer is right even if no worker runs.
--   reason  'earlier job' if that job is not due yet, or 'dead job'. NULL: it may start
CREATE OR REPLACE FUNCTION {schema}.next_after_promotion(
  names text[], lane text, stops boolean, at timestamptz,
  OUT reason text, OUT created_at timestamptz, OUT id bigint)
LANGUAGE plpgsql STABLE STRICT
AS $venturi_next_after_promotion$
#variable_conflict use_variable
DECLARE
  known  CONSTANT mark := complete_mark();
  is_due boolean;
BEGIN
  SELECT * INTO created_at, id, is_due
  FROM (
    -- The next ready job. Dead jobs are checked below.
    SELECT ready.created_at, ready.id, true
    FROM next_in_order(known, names, lane, stops => false, since => ready_since(names, lane)) ready
    UNION ALL
    -- Retries and postponed jobs (`keeps_place`), which hold up the lane while they are not due.
    SELECT waiting.created_at, waiting.id, waiting.visible_at <= at
    FROM paused_in_lane(known, names, lane) waiting
    UNION ALL
    -- The oldest delayed job that is due.
    SELECT overdue.created_at, overdue.id, true
    FROM overdue_in_lane(known, names, lane, since => '-infinity', at => at) overdue) candidate
  ORDER BY 1, 2
  LIMIT 1;

  IF NOT is_due THEN
    reason := 'earlier job';
  ELSIF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
    -- A job has died since an operator last resumed the lane, and such a death stops it.
    reason := 'dead job';
  END IF;
END
$venturi_next_after_promotion$;

-- The free capacity of a lane. It checks the cooldown, the order, the concurrency limit and the
-- rate, and stops at the first of them that blocks the lane.
--   room              how many more jobs may start now. NULL: any number
--   reason            why none may. NULL: the lane is open
--   free_at           when the cooldown ends, or when the rate allows the next start
--   next_at, next_id  in an ordered lane, `created_at` and the ID of the only job that may start
CREATE OR REPLACE FUNCTION {schema}.room_in_lane(
  names text[], lane text, at timestamptz,
  OUT room int, OUT reason text, OUT free_at timestamptz,
  OUT next_at timestamptz, OUT next_id bigint)
LANGUAGE plpgsql STABLE STRICT
AS $venturi_room_in_lane$
DECLARE
  rules record;
BEGIN
  SELECT * INTO rules FROM rules_of_lane(names, lane);

  free_at := cooldown_of(names, lane, at);
  IF free_at IS NOT NULL THEN
    reason := 'cooldown of lane';
  ELSIF rules.ordered THEN
    SELECT * INTO reason, next_at, next_id
    FROM next_after_promotion(names, lane, rules.stops, at);
  END IF;

  IF reason IS NULL AND rules.most IS NOT NULL THEN
    room := rules.most - (
      SELECT cardinality(runs.claims)
      FROM times_to_read('running', since => '-infinity') times,
        runs_in_lane(names, lane, since => '-infinity', times => times) runs);
    reason := CASE WHEN room <= 0 THEN 'full lane' END;
  END IF;

  IF reason IS NULL AND rules.rate IS NOT NULL THEN
    SELECT least(room, allowed.starts), allowed.opens INTO room, free_at
    FROM room_in_rate(names, lane, rules.rate, since => at, at => at) allowed (starts, opens);
    reason := CASE WHEN room <= 0 THEN 'rate of lane' END;
  END IF;

  room := CASE WHEN reason IS NULL THEN room ELSE 0 END;
END
$venturi_room_in_lane$;

-- Why a pending job does not run yet, and until when if that is known. NULL: it is not pending.
-- docs/operate/troubleshooting.md explains the reasons. They are checked in this order:
--
--   the job    due time, earlier job (with its dedup key)
--   its kind   paused kind, newer worker, cooldown of kind, full kind, rate of kind
--   its lane   cooldown of lane, earlier job (not due), dead job, full lane, rate of lane,
--              earlier job (ready)
--   otherwise  free worker
--
-- 'abandoned job' replaces 'full kind' or 'full lane' if the limit is reached only because of jobs
-- whose workers are no longer live.
CREATE OR REPLACE FUNCTION {schema}.waits_for(job_id bigint, OUT reason text, OUT until timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_waits_for$
#variable_conflict use_variable
DECLARE
  at      CONSTANT timestamptz := clock_timestamp();
  job     live;
  state   record;
  names   text[];
  rule    limits;
  -- The free capacity of its kind and of its lane.
  in_kind record;
  in_lane record;
  lease   timestamptz;
BEGIN
  SELECT * INTO job FROM live asked WHERE asked.id = job_id;
  IF coalesce(job.state, {state.claimed}) = {state.claimed} THEN
    -- It runs, or it is not in `live`.
    RETURN;
  ELSIF job.state = {state.scheduled} AND job.visible_at > at THEN
    reason := 'due time';
    until  := job.visible_at;
    RETURN;
  ELSIF job.state = {state.scheduled} AND job.replaces_earlier THEN
    IF kind_replaces(job.kind)
      AND earlier_run(job.id, with_declared_names(ARRAY[job.kind]), job.dedup_key) IS NOT NULL
    THEN
      reason := 'earlier job';
      RETURN;
    END IF;
  END IF;

  SELECT * INTO state FROM kind_state stored WHERE stored.kind = job.kind;
  names := coalesce(state.names, ARRAY[job.kind]);
  -- The limits of the whole kind are stored under the empty lane.
  SELECT * INTO rule FROM limits_of(names, of_lane => '');

  -- The count for `in_all` only sees jobs that a claim under limits has marked with a lane. While
  -- the kind is `unmarked`, jobs from before its first limits may run, too (limited_kinds.sql). So
  -- they are subtracted from the limit here.
  IF rule.in_all IS NOT NULL
    AND EXISTS (SELECT FROM kind_state stored WHERE stored.kind = ANY (names) AND stored.unmarked)
  THEN
    rule.in_all := rule.in_all - (
      SELECT count(*)
      FROM complete_mark() known, runs_within(known) run
      WHERE run.kind = ANY (names) AND run.lane IS NULL);
  END IF;
  in_kind := room_under_names(names, rule, since => at, at => at);

  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > {needs.limits} THEN
    reason := 'newer worker';
  ELSIF state.cools_until > at THEN
    reason := 'cooldown of kind';
    until  := state.cools_until;
  ELSIF least(in_kind.permits, in_kind.starts) <= 0 THEN
    -- It has no free permit, or its rate allows no start. Only a rate knows when that ends.
    reason := CASE WHEN in_kind.free_at IS NULL THEN 'full kind' ELSE 'rate of kind' END;
    until  := in_kind.free_at;
  ELSIF job.lane > '' THEN
    in_lane := room_in_lane(names, job.lane, at);
    reason  := coalesce(
      in_lane.reason,
      -- An ordered lane may be open, but for another job.
      CASE
        WHEN (in_lane.next_at, in_lane.next_id) < (job.created_at, job.id) THEN 'earlier job'
        WHEN in_lane.next_id IS NOT NULL AND (
          SELECT missing.created_at <= job.created_at OR missing.due_at <= job.visible_at
          FROM first_missing_lanes(complete_mark(), names) missing)
        THEN 'earlier job'
      END);
    until := in_lane.free_at;
  END IF;

  IF reason = 'full kind' THEN
    -- NULL asks for the running jobs of all lanes.
    lease := abandoned_until(counted_runs(names, of_lane => NULL), most => rule.in_all);
  ELSIF reason = 'full lane' THEN
    lease := abandoned_until(
      counted_runs(names, job.lane),
      most => (SELECT own.most FROM rules_of_lane(names, job.lane) own));
  END IF;
  IF lease IS NOT NULL THEN
    reason := 'abandoned job';
    until  := lease;
  END IF;

  reason := coalesce(reason, 'free worker');
END
$venturi_waits_for$;

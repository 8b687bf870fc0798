-- Why a job waits. These functions only read, and need no rights on the turns.

-- Like next_in_order, but jobs that are due count as ready.
CREATE OR REPLACE FUNCTION {schema}.next_after_promotion(
  names text[], lane text, stops boolean, at timestamptz, OUT reason text, OUT created_at timestamptz, OUT id bigint)
LANGUAGE plpgsql STABLE STRICT
AS $venturi_next_after_promotion$
#variable_conflict use_variable
DECLARE
  is_due boolean;
BEGIN
  SELECT * INTO created_at, id, is_due FROM (
    SELECT o.created_at, o.id, true FROM next_in_order(names, lane, false, '-infinity') o
    UNION ALL
    SELECT j.created_at, j.id, j.visible_at <= at FROM live j
    WHERE j.kind = ANY (names) AND j.state > {state.ready} AND j.state = (SELECT {state.scheduled})
      AND j.lane = lane AND (j.run_count > 0 OR j.keeps_place)
    UNION ALL
    SELECT d.created_at, d.id, true FROM overdue_in_lane(names, lane, '-infinity', at) d) j
  ORDER BY 1, 2 LIMIT 1;
  IF NOT is_due THEN
    reason := 'earlier job';
  ELSIF stops AND last_death(names, lane) > resumed_at(names, lane) THEN
    reason := 'dead job';
  END IF;
END
$venturi_next_after_promotion$;

-- How many more jobs may start now in a lane. If none may, the reason. In an ordered lane, `next` is the job that may.
CREATE OR REPLACE FUNCTION {schema}.room_in_lane(
  names text[], lane text, at timestamptz, OUT room int, OUT reason text, OUT free_at timestamptz, OUT next_at timestamptz, OUT next_id bigint)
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
    SELECT * INTO reason, next_at, next_id FROM next_after_promotion(names, lane, rules.stops, at);
  END IF;
  IF reason IS NULL AND rules.most IS NOT NULL THEN
    room   := rules.most - (SELECT cardinality(r.claims) FROM runs_in_lane(names, lane, '-infinity') r);
    reason := CASE WHEN room <= 0 THEN 'full lane' END;
  END IF;
  IF reason IS NULL AND rules.rate IS NOT NULL THEN
    SELECT least(room, r.starts), r.opens INTO room, free_at FROM room_in_rate(names, lane, rules.rate, at, at) r (starts, opens);
    reason := CASE WHEN room <= 0 THEN 'rate of lane' END;
  END IF;
  room := CASE WHEN reason IS NULL THEN room ELSE 0 END;
END
$venturi_room_in_lane$;

-- Why a pending job does not run yet, and until when if that is known. NULL: it is not pending.
--
--   due time, paused kind, newer worker, cooldown of kind, full kind, rate of kind, cooldown of lane, full lane, rate of lane, earlier job,
--   dead job, abandoned job, free worker
CREATE OR REPLACE FUNCTION {schema}.waits_for(job_id bigint, OUT reason text, OUT until timestamptz)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_waits_for$
#variable_conflict use_variable
DECLARE
  at    CONSTANT timestamptz := clock_timestamp();
  job   live;
  state record;
  names text[];
  rule  limits;
  kind  record;
  free  record;
  lease timestamptz;
BEGIN
  SELECT * INTO job FROM live l WHERE l.id = job_id;
  IF coalesce(job.state, {state.claimed}) = {state.claimed} THEN
    RETURN;
  ELSIF job.state = {state.scheduled} AND job.visible_at > at THEN
    reason := 'due time';
    until  := job.visible_at;
    RETURN;
  END IF;
  SELECT * INTO state FROM kind_state s WHERE s.kind = job.kind;
  names := coalesce(state.names, ARRAY[job.kind]);
  SELECT * INTO rule FROM limits_of(names, '');
  -- As in hold_kind.
  IF rule.in_all IS NOT NULL AND EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (names) AND s.unmarked) THEN
    rule.in_all := rule.in_all - (SELECT count(*) FROM live r WHERE r.state = {state.claimed} AND r.kind = ANY (names) AND r.lane IS NULL);
  END IF;
  kind := room_under_names(names, rule, at, at);
  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > {needs.limits} THEN
    reason := 'newer worker';
  ELSIF state.cools_until > at THEN
    reason := 'cooldown of kind';
    until  := state.cools_until;
  ELSIF least(kind.places, kind.starts) <= 0 THEN
    reason := CASE WHEN kind.free_at IS NULL THEN 'full kind' ELSE 'rate of kind' END;
    until  := kind.free_at;
  ELSIF job.lane > '' THEN
    free   := room_in_lane(names, job.lane, at);
    reason := coalesce(free.reason, CASE WHEN (free.next_at, free.next_id) < (job.created_at, job.id) THEN 'earlier job' END);
    until  := free.free_at;
  END IF;
  IF reason = 'full kind' THEN
    lease := abandoned_until(counted_runs(names, NULL), rule.in_all);
  ELSIF reason = 'full lane' THEN
    lease := abandoned_until(counted_runs(names, job.lane), (SELECT own.most FROM rules_of_lane(names, job.lane) own));
  END IF;
  IF lease IS NOT NULL THEN
    reason := 'abandoned job';
    until  := lease;
  END IF;
  reason := coalesce(reason, 'free worker');
END
$venturi_waits_for$;

-- How many jobs a lane or a kind may start, when it opens, and why not.
--
-- A claim, `waits_for`, `demand` and the linger of a batch all ask room_of, so they can't disagree.
-- It only reads. Its answer is binding for a caller that has locked the lane or the kind in an
-- earlier statement, and an estimate for all others.
--
-- Example: a lane has `per_lane(3)` and a rate that allows one more start. If one of its jobs runs,
-- it has 2 permits and 1 start, so one job may start. Afterwards the reason is 'rate of lane'.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The room of a lane, or of a whole kind if `of_lane` is empty. It checks the rules in the order of
-- these reasons, and stops at the first one that applies:
--
--   a kind  paused kind, newer worker, cooldown of kind, full kind, rate of kind
--   a lane  cooldown of lane, full lane, earlier job, dead job, rate of lane
--
--   known, run_times  complete_mark, and its times for running jobs, both read in this snapshot
--   batch             the size and the linger of the kind's batches, as in [100, 0.5], or NULL
--   since             when the first of its jobs has begun to wait
--   most_overdue      as in overdue_in_lane
-- Returns one row:
--   most, rate        its limits
--   permits, starts   how many more jobs may run, and how many may start now. NULL: any number
--   reason            why none may start. NULL: it is open
--   opens_at          when that ends, if it ends by itself
--   next_*            in an ordered lane, the only job that may start, as in next_in_lane
-- The server inlines it, and calls further functions only for the rules that a lane has.
CREATE OR REPLACE FUNCTION {schema}.room_of(
  known {schema}.mark, run_times tstzmultirange, of_kind text, names text[], of_lane text,
  batch json, since timestamptz, at timestamptz, most_overdue int)
RETURNS TABLE (
  most int, rate {schema}.rate, permits int, starts int, reason text, opens_at timestamptz,
  next_kind text, next_priority smallint, next_at timestamptz, next_id bigint)
LANGUAGE sql STABLE
AS $venturi_room_of$
  SELECT rule.most, rule.rate,
    CASE
      -- A cooldown takes the starts, and leaves the permits.
      WHEN rule.reason IS NOT NULL THEN CASE WHEN rule.until IS NULL THEN 0 END
      WHEN rule.ordered AND next.id IS NULL THEN 0
      ELSE counted.permits
    END,
    CASE WHEN rule.until IS NOT NULL THEN 0 ELSE paced.room END,
    CASE
      WHEN rule.reason IS NOT NULL THEN rule.reason
      WHEN counted.permits <= 0 THEN 'full ' || rule.subject
      WHEN next.reason IS NOT NULL THEN next.reason
      WHEN paced.room <= 0 THEN 'rate of ' || rule.subject
    END,
    coalesce(rule.until, paced.free_at),
    next.kind, next.priority, next.created_at, next.id
  FROM (
    SELECT 'lane' AS subject, own.most, rate_for_batches(own.rate, batch) AS rate, own.ordered,
      own.stops, CASE WHEN cooling.until IS NOT NULL THEN 'cooldown of lane' END AS reason,
      cooling.until
    FROM rules_of_lane(names, of_lane) own,
      LATERAL (
        -- A lane of one name needs no call, unless it has a row.
        SELECT CASE
          WHEN of_lane ^@ '/' OR names[2] IS NOT NULL OR EXISTS (
            SELECT FROM lane stored
            WHERE stored.kind = names[1] AND stored.lane = of_lane
            {hint.keep_subquery})
          THEN cooldown_of(names, of_lane, at)
        END
        {hint.keep_subquery}) cooling (until)
    WHERE of_lane > ''
    UNION ALL
    SELECT 'kind', own.most, rate_for_batches(own.rate, batch), false, false, own.reason, own.until
    FROM rules_of_kind(of_kind, names, at) own
    WHERE of_lane = ''
    {hint.keep_subquery}) rule
  CROSS JOIN LATERAL (
    SELECT rule.most - CASE
      WHEN rule.most IS NULL OR rule.reason IS NOT NULL THEN NULL
      WHEN of_lane = '' THEN cardinality(runs_in_kind(names))
      ELSE (
        SELECT cardinality(runs.claims)
        FROM runs_in_lane(names, of_lane, since => '-infinity', times => run_times) runs)
    END
    {hint.keep_subquery}) counted (permits)
  LEFT JOIN LATERAL (
    SELECT *
    FROM next_in_lane(known, names, of_lane, rule.stops, since, at, most_overdue)
    WHERE rule.ordered AND counted.permits > 0
    {hint.keep_subquery}) next ON true
  LEFT JOIN LATERAL (
    SELECT *
    FROM room_in_rate(names, of_lane, rule.rate, since, at)
    WHERE (rule.rate).starts IS NOT NULL
      AND coalesce(rule.reason, next.reason) IS NULL
      AND coalesce(counted.permits > 0, true)
    {hint.keep_subquery}) paced ON true
$venturi_room_of$;

-- The same for a single lane or kind. It reads the mark itself, and returns the same fields.
CREATE OR REPLACE FUNCTION {schema}.room_at(
  of_kind text, of_lane text, at timestamptz,
  since timestamptz DEFAULT NULL, batch json DEFAULT NULL,
  OUT most int, OUT rate {schema}.rate, OUT permits int, OUT starts int, OUT reason text,
  OUT opens_at timestamptz, OUT next_at timestamptz, OUT next_id bigint)
LANGUAGE plpgsql STABLE
AS $venturi_room_at$
DECLARE
  names     CONSTANT text[] := names_of(of_kind);
  known     mark;
  run_times tstzmultirange;
BEGIN
  IF of_lane > '' THEN
    known     := complete_mark();
    run_times := possible_times(known, 'running', '', 0);
  END IF;

  SELECT room.most, room.permits, room.starts, room.reason, room.opens_at, room.next_at,
    room.next_id, (room.rate).*
  INTO most, permits, starts, reason, opens_at, next_at,
    next_id, rate.starts, rate.period, rate.burst, rate.windows
  FROM room_of(
    known, run_times, of_kind, names, of_lane, batch, coalesce(since, at), at,
    most_overdue => 1000) room;
END
$venturi_room_at$;

-- The limits of a whole kind, and what closes one of its names whatever runs.
--   most, rate     its `in_all`, and its rate in all
--   reason, until  as `reason` and `opens_at` of room_of
CREATE OR REPLACE FUNCTION {schema}.rules_of_kind(
  of_kind text, names text[], at timestamptz,
  OUT most int, OUT rate {schema}.rate, OUT reason text, OUT until timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_rules_of_kind$
DECLARE
  rule  limits;
  state kind_state;
BEGIN
  SELECT * INTO rule FROM limits_of(names, of_lane => '');
  most := rule.in_all;
  IF rule.kind_starts IS NOT NULL THEN
    rate := rate_of(rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows);
  END IF;

  SELECT * INTO state FROM kind_state stored WHERE stored.kind = of_kind;
  IF state.paused_at IS NOT NULL THEN
    reason := 'paused kind';
  ELSIF state.needs > {needs.limits} THEN
    reason := 'newer worker';
  ELSIF state.cools_until > at THEN
    reason := 'cooldown of kind';
    until  := state.cools_until;
  END IF;
END
$venturi_rules_of_kind$;

-- Which limits apply to a kind or a lane.
--
-- The table `limits` may have several rows that could apply to one job, and all claims have to pick
-- the same one. These rules choose:
--
--   1. An operator's row overrides those limits that it names. The others come from the declared
--      row, which has those of the workers' code.
--   2. A renamed kind has several names (names.sql). The latest row of an operator applies to all.
--   3. The row of a single lane overrides the `per_lane` or the lane rate of its kind, or both.
--
-- Example: the code of `sync` declares `per_lane = 3, in_all = 40`, and an operator gives the lane
-- '42' a row with `per_lane = 10`. That lane may then run 10 jobs at once, each other lane 3, and
-- all of them together 40.
--
-- running_jobs.sql, rates.sql and order.sql enforce the limits. In all these files, `names` has all
-- names of one kind, the current one first. So `names[2] IS NULL` means that it has only one.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The name whose row in `limits` applies to a lane, or to the whole kind if `lane` is empty.
-- NULL: none of the names has a row.
CREATE OR REPLACE FUNCTION {schema}.ruling_name(names text[], lane text) RETURNS text
LANGUAGE plpgsql STABLE
AS $venturi_ruling_name$
#variable_conflict use_variable
BEGIN
  RETURN (
    SELECT own.kind
    FROM unnest(names) WITH ORDINALITY own (kind, nth)
    CROSS JOIN LATERAL (
      SELECT rule.declared, rule.changed_at
      FROM limits rule
      WHERE rule.kind = own.kind AND rule.lane = lane
      {hint.keep_subquery}) rule
    ORDER BY
      rule.declared,                                              -- an operator's row first,
      CASE WHEN NOT rule.declared THEN rule.changed_at END DESC,  -- of those the latest,
      own.nth                                                     -- or else the first name's
    LIMIT 1);
END
$venturi_ruling_name$;

-- The row of `limits` that takes precedence for one lane, or for the kind if `of_lane` is empty.
-- For a lane without limits of its own, it returns no row.
CREATE OR REPLACE FUNCTION {schema}.ruling_row(names text[], of_lane text)
RETURNS SETOF {schema}.limits
LANGUAGE sql STABLE
AS $venturi_ruling_row$
  SELECT rule.*
  FROM limits rule
  WHERE rule.kind = CASE WHEN names[2] IS NULL THEN names[1] ELSE ruling_name(names, of_lane) END
    AND rule.lane = of_lane
  ORDER BY rule.declared  -- an operator's row first
  LIMIT 1
$venturi_ruling_row$;

-- The row of an operator, with the declared limits in place of those that it does not name. All
-- names of a kind have the same declared row.
CREATE OR REPLACE FUNCTION {schema}.over_declared(of_kind text, of_lane text)
RETURNS {schema}.limits
LANGUAGE plpgsql STABLE
AS $venturi_over_declared$
DECLARE
  stored limits;
  rule   limits;
  -- All its fields stay NULL if the code declares no limits.
  code   limits;
BEGIN
  FOR stored IN SELECT * FROM limits own WHERE own.kind = of_kind AND own.lane = of_lane LOOP
    IF stored.declared THEN
      code := stored;
    ELSE
      rule := stored;
    END IF;
  END LOOP;

  rule.per_lane := coalesce(rule.per_lane, code.per_lane);
  rule.in_all   := coalesce(rule.in_all, code.in_all);
  IF rule.lane_starts IS NULL AND code.lane_starts IS NOT NULL THEN
    rule.lane_starts  := code.lane_starts;
    rule.lane_period  := code.lane_period;
    rule.lane_burst   := code.lane_burst;
    rule.lane_windows := code.lane_windows;
  END IF;
  IF rule.kind_starts IS NULL AND code.kind_starts IS NOT NULL THEN
    rule.kind_starts  := code.kind_starts;
    rule.kind_period  := code.kind_period;
    rule.kind_burst   := code.kind_burst;
    rule.kind_windows := code.kind_windows;
  END IF;

  rule.ordered := rule.ordered OR code.ordered IS TRUE AND NOT rule.unordered;
  rule.stops   := CASE
    WHEN NOT rule.ordered THEN false
    WHEN rule.stops OR rule.goes_on THEN rule.stops
    -- An order that only an operator has set has the default, which is to stop.
    ELSE code.ordered IS NOT TRUE OR code.stops
  END;
  RETURN rule;
END
$venturi_over_declared$;

-- The limits that apply to a kind, if `of_lane` is empty. NULL in this row means no limit.
CREATE OR REPLACE FUNCTION {schema}.limits_of(names text[], of_lane text)
RETURNS SETOF {schema}.limits
LANGUAGE sql STABLE
AS $venturi_limits_of$
  SELECT applied.*
  FROM ruling_row(names, of_lane) rule
  -- Most kinds have no override, and call no function.
  CROSS JOIN LATERAL (
    SELECT rule.* WHERE rule.declared
    UNION ALL
    SELECT * FROM over_declared(rule.kind, of_lane) WHERE NOT rule.declared) applied
$venturi_limits_of$;

-- The limits of a whole kind, for statements. limits_of sets no `search_path`.
CREATE OR REPLACE FUNCTION {schema}.limits_of_kind(of_kind text) RETURNS SETOF {schema}.limits
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_limits_of_kind$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
BEGIN
  RETURN QUERY SELECT * FROM limits_of(names, of_lane => '');
END
$venturi_limits_of_kind$;

-- The limits of a lane: its own, or else those that its kind gives each lane. It always returns one
-- row, in which NULL means no limit.
--   most            how many jobs of the lane may run at once. An ordered lane runs 1 at most
--   rate            how fast they may start
--   ordered, stops  as in `limits`. They always come from the kind
CREATE OR REPLACE FUNCTION {schema}.rules_of_lane(names text[], of_lane text)
RETURNS TABLE (most int, rate {schema}.rate, ordered boolean, stops boolean)
LANGUAGE sql STABLE
AS $venturi_rules_of_lane$
  SELECT
    least(coalesce(own.per_lane, whole_kind.per_lane), CASE WHEN whole_kind.ordered THEN 1 END),
    CASE
      -- `windows` are the further rates of workers that disagree, and no code declares one lane.
      WHEN own.lane_starts IS NOT NULL
        THEN rate_of(own.lane_starts, own.lane_period, own.lane_burst, windows => NULL)
      WHEN whole_kind.lane_starts IS NOT NULL
        THEN rate_of(
          whole_kind.lane_starts, whole_kind.lane_period, whole_kind.lane_burst,
          whole_kind.lane_windows)
    END,
    whole_kind.ordered,
    whole_kind.stops
  FROM (SELECT) one
  LEFT JOIN limits_of(names, of_lane => '') whole_kind ON true
  LEFT JOIN ruling_row(names, of_lane) own ON true
  {hint.keep_subquery}
$venturi_rules_of_lane$;

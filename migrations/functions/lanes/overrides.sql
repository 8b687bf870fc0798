-- How an operator overrides limits, under all names of a renamed kind (names.sql).
--
-- Example: an operator has set `in_all = 40`, and now sets `per_lane = 3`. The row of the kind then
-- has both. limits.sql says how it is combined with the limits in the code.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Stores the limits that are not NULL, for one lane or, if `of_lane` is empty, for the kind.
--   replaces  true: earlier overrides are dropped. Otherwise those stay that this call doesn't name
-- It is a function, because it has to read the earlier override after it has got its locks.
CREATE OR REPLACE FUNCTION {schema}.set_limits(
  of_kind text, of_lane text, replaces boolean, per_lane int, in_all int,
  lane_starts int, lane_period double precision, lane_burst int,
  kind_starts int, kind_period double precision, kind_burst int, ordered boolean, stops boolean)
RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_set_limits$
#variable_conflict use_variable
DECLARE
  names   CONSTANT text[] := hold_joined_names(of_kind);
  earlier limits;
BEGIN
  -- Two calls that name different limits must not undo each other.
  PERFORM pg_advisory_xact_lock(hashtextextended('override ' || of_lane, name_key(names[1])));
  IF NOT replaces THEN
    SELECT * INTO earlier FROM ruling_row(names, of_lane) rule WHERE NOT rule.declared;
  END IF;

  INSERT INTO limits (
    kind, lane, per_lane, in_all, lane_starts, lane_period, lane_burst,
    kind_starts, kind_period, kind_burst, ordered, unordered, stops, goes_on, stops_since)
  SELECT own.kind, of_lane,
    coalesce(per_lane, earlier.per_lane),
    coalesce(in_all, earlier.in_all),
    coalesce(lane_starts, earlier.lane_starts),
    coalesce(lane_period, earlier.lane_period),
    coalesce(lane_burst, earlier.lane_burst, 1),
    coalesce(kind_starts, earlier.kind_starts),
    coalesce(kind_period, earlier.kind_period),
    coalesce(kind_burst, earlier.kind_burst, 1),
    coalesce(ordered, earlier.ordered, false),
    coalesce(NOT ordered, earlier.unordered, false),
    coalesce(stops, earlier.stops, false),
    coalesce(NOT stops, earlier.goes_on, false),
    (SELECT coalesce(stopping_since(names), now()))
  FROM unnest(names) own (kind)
  ON CONFLICT ON CONSTRAINT limits_pkey DO UPDATE
  SET per_lane = excluded.per_lane,
    in_all = excluded.in_all,
    lane_starts = excluded.lane_starts,
    lane_period = excluded.lane_period,
    lane_burst = excluded.lane_burst,
    kind_starts = excluded.kind_starts,
    kind_period = excluded.kind_period,
    kind_burst = excluded.kind_burst,
    ordered = excluded.ordered,
    unordered = excluded.unordered,
    stops = excluded.stops,
    goes_on = excluded.goes_on,
    stops_since = excluded.stops_since,
    changed_at = now();
  RETURN FOUND;
END
$venturi_set_limits$;

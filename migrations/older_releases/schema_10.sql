-- For workers of schema 10. They claim through the same turns as later ones, so limits hold among all.

-- Their claim.
-- Returns a row without a tid, and then one for each job that is chosen and locked. `after` and `hints` have no effect.
CREATE OR REPLACE FUNCTION {schema}.choose_jobs(
  kinds text[], room int[], after text[], floor int, want int, skip bigint[], suspect boolean, hints jsonb)
RETURNS TABLE (tid tid, is_suspect boolean, at timestamptz, free_in double precision, more boolean, limited boolean, served boolean,
               reached text[], slow jsonb)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_choose_jobs$
DECLARE
  -- The triggers of a settlement in the same statement fire only at its end. So another claim has to follow.
  settles CONSTANT boolean := txid_current_if_assigned() IS NOT NULL;
  start   claim_cursor;
BEGIN
  PERFORM older_worker_claims(kinds);
  -- These workers don't remember when jobs without a lane had their turn.
  IF random() < 0.5 THEN
    start.laneless := array_fill('infinity'::double precision, ARRAY[3 * cardinality(kinds)]);
  END IF;
  -- With `limited`, they claim after each run. Another kind may wait in its lane.
  RETURN QUERY
  SELECT p.tid, false, p.at, CASE WHEN settles THEN 0 ELSE p.free_in END, p.more OR p.served, true, p.served, after, '{}'::jsonb
  FROM propose_jobs((kinds, room, floor, want, 4, skip, suspect), start) p;
END
$venturi_choose_jobs$;

-- How many jobs may start in each of these lanes, under the stored limits of `rule.kind`.
CREATE OR REPLACE FUNCTION {schema}.room_in_lanes(
  rule {schema}.limits, has_own boolean, lanes text[], at timestamptz, OUT rooms int[], OUT reasons text[], OUT free_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_room_in_lanes$
BEGIN
  SELECT array_agg(coalesce(r.room, 2147483647) ORDER BY u.nth), array_agg(r.reason ORDER BY u.nth), min(r.free_at)
  INTO rooms, reasons, free_at
  FROM unnest(lanes) WITH ORDINALITY u (lane, nth), room_in_lane(names_of(rule.kind), nullif(u.lane, ''), at) r;
END
$venturi_room_in_lanes$;

-- The seconds between two starts under a rate, as version 10 computes them.
CREATE OR REPLACE FUNCTION {schema}.gap_of_starts(starts int, period double precision, burst int) RETURNS double precision
LANGUAGE sql IMMUTABLE PARALLEL SAFE
RETURN ceil(1000000 * period / (starts - burst + 1)) / 1000000;

-- How many more jobs of a kind may start now, as version 10 asks. `free_at` says when its rate allows the next one.
CREATE OR REPLACE FUNCTION {schema}.room_in_kind(rule {schema}.limits, at timestamptz, OUT room int, OUT free_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_room_in_kind$
BEGIN
  SELECT least(r.places, r.starts, 2147483647), r.free_at INTO room, free_at FROM room_under_names(names_of(rule.kind), rule, at, at) r;
END
$venturi_room_in_kind$;

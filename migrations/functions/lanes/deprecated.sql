-- The functions of earlier versions. Their workers claim through the same turns, so limits hold among old and new ones.

-- The choice of versions 10 and 11.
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

-- Tells the statement `limits_for` of version 31 that each stored rule applies.
CREATE OR REPLACE FUNCTION {schema}.is_undone_copy(kind text, lane text, changed_at timestamptz, cools_until timestamptz) RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_is_undone_copy$ SELECT false $venturi_is_undone_copy$;

-- Does nothing. A reset or a lift that waits for the upgrade from version 31 goes on with its old body, which calls this.
CREATE OR REPLACE FUNCTION {schema}.mark_undone(of_kind text, of_lane text, is_limit boolean) RETURNS void
LANGUAGE plpgsql
AS $venturi_mark_undone$ BEGIN END $venturi_mark_undone$;

-- Does nothing, and exists for the same reason as mark_undone.
CREATE OR REPLACE FUNCTION {schema}.lock_cooldowns(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_lock_cooldowns$ BEGIN END $venturi_lock_cooldowns$;

-- Workers of schema 37 ask this way.
CREATE OR REPLACE FUNCTION {schema}.batch_due(kinds text[], size int, linger double precision, OUT due timestamptz, OUT has_rate boolean)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_batch_due$
BEGIN
  SELECT b.due, b.has_rate INTO due, has_rate FROM next_batch(kinds, size, linger, NULL) b;
END
$venturi_batch_due$;

-- For workers of schema 42. They get no job in a lane, because only a search tells them that
-- another job may wait for its end.
CREATE OR REPLACE FUNCTION {schema}.claim_named(
  worker text, leases double precision[], kinds text[], room int[], want int, ids bigint[],
  skip bigint[], is_beat boolean, unblocked text[])
RETURNS TABLE (
  id bigint, run_count int, kind text, priority smallint, created_at timestamptz,
  visible_at timestamptz, claimed_at timestamptz, too_late boolean, batch_limit int,
  failure_count int, carry json, trace text, lane text, parent bigint, suspect boolean,
  payload json, left_as int, is_untold boolean, outbox_state text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_claim_named$
BEGIN
  RETURN QUERY
  SELECT * FROM claim_named(worker, leases, kinds, room, want, ids, skip, is_beat, unblocked, NULL);
END
$venturi_claim_named$;

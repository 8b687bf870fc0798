-- Which ready jobs wait for a worker, and not for a pause, a limit, a cooldown or their place in a lane. These functions only read.
--
-- A limit that holds jobs back still has room for a moment, between the end of one run and the next claim, or while a rate refills.
-- So jobs under a limit count only if it has room while the workers have none.

-- True if the live workers of a kind have a tenth of their slots free.
CREATE OR REPLACE FUNCTION {schema}.has_free_slots(names text[]) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_free_slots$
DECLARE
  workers text[];
  slots   bigint;
BEGIN
  SELECT array_agg(w.name), coalesce(sum(w.slots), 0) INTO workers, slots
  FROM (SELECT w.* FROM worker w ORDER BY w.name) w WHERE w.kinds && names AND w.expires_at > now();
  RETURN 0.9 * slots > (
    SELECT count(*) FROM (
      SELECT FROM live j, {hint.in_index_order}
      WHERE j.state = {state.claimed} AND j.claimed_by = ANY (workers) ORDER BY j.claim_expires_at LIMIT slots) j);
END
$venturi_has_free_slots$;

-- The lanes of a kind that have due jobs, and since when the first one is due. Jobs without a lane have an empty one.
-- It reads `most` lanes, and as many jobs that no worker has made ready yet.
CREATE OR REPLACE FUNCTION {schema}.due_lanes(of_kind text, most int) RETURNS TABLE (lane text, since timestamptz)
LANGUAGE sql STABLE
AS $venturi_due_lanes$
  SELECT d.lane COLLATE "default", min(d.since) FROM (
    SELECT '' COLLATE "C", j.visible_at FROM unnest('{0,1,2}'::smallint[]) p (priority) CROSS JOIN LATERAL (
      SELECT j.visible_at FROM live j WHERE j.state = {state.ready} AND j.kind = of_kind AND j.priority = p.priority
      ORDER BY j.created_at LIMIT most) j
    UNION ALL
    SELECT l.lane COLLATE "C", j.visible_at
    FROM (SELECT l.lane FROM lanes_with_ready_jobs(of_kind) l LIMIT most) l, unnest('{0,1,2}'::smallint[]) p (priority)
    CROSS JOIN LATERAL (
      SELECT j.visible_at FROM live j WHERE j.state = {state.ready_in_lane} AND j.kind = of_kind AND j.priority = p.priority AND j.lane = l.lane
      ORDER BY j.created_at LIMIT 1) j
    UNION ALL
    (SELECT coalesce(j.lane, ''), j.visible_at FROM live j
     WHERE j.state = {state.scheduled} AND j.kind = of_kind AND j.visible_at <= now() ORDER BY j.visible_at LIMIT most)) d (lane, since)
  GROUP BY d.lane
$venturi_due_lanes$;

-- Since when the longest waiting job of a kind has been due, among those that only need a worker. NULL means that there is none.
-- `oldest` is that time among all its ready jobs.
CREATE OR REPLACE FUNCTION {schema}.needs_worker_since(of_kind text, oldest timestamptz) RETURNS timestamptz
LANGUAGE plpgsql STABLE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $venturi_needs_worker_since$
DECLARE
  most_lanes CONSTANT int := 200;
  at         CONSTANT timestamptz := clock_timestamp();
  names      CONSTANT text[] := names_of(of_kind);
  rule       limits;
  is_served  boolean;
  due        record;
BEGIN
  IF EXISTS (SELECT FROM kind_state s WHERE s.kind = of_kind AND (s.paused_at IS NOT NULL OR s.cools_until > at)) THEN
    RETURN NULL;
  ELSIF NOT EXISTS (SELECT FROM limits l WHERE l.kind = ANY (names)) AND NOT EXISTS (SELECT FROM cooling_lanes(names || ''::text, at)) THEN
    RETURN oldest;
  END IF;
  SELECT * INTO rule FROM limits_of(names, '');
  is_served := has_free_slots(names);
  IF coalesce(rule.in_all, rule.kind_starts) IS NOT NULL
     AND (is_served OR (SELECT least(r.places, r.starts) <= 0 FROM room_under_names(names, rule, at, at) r)) THEN
    RETURN NULL;
  END IF;
  FOR due IN SELECT d.lane, d.since FROM due_lanes(of_kind, most_lanes) d ORDER BY d.since LOOP
    CONTINUE WHEN due.lane > '' AND (
      is_served AND (SELECT num_nonnulls(r.most, r.rate) > 0 FROM rules_of_lane(names, due.lane) r)
      OR (room_in_lane(names, due.lane, at)).reason IS NOT NULL);
    RETURN due.since;
  END LOOP;
  RETURN NULL;
END
$venturi_needs_worker_since$;

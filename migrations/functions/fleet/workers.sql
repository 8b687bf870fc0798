-- The functions for live workers and their declarations.
--
-- A transaction locks the row of a worker before it changes its declarations. Then it calls apply_declarations.
--
-- The setting `venturi.declaring` tells the triggers whose write it is: 'derived' in store_strictest_limits, 'inherited' in
-- move_rules, 'older' in the statement of a worker of schema 10.

-- The strictest of all declarations for these names, field by field.
CREATE OR REPLACE FUNCTION {schema}.strictest_limits(all_names text[]) RETURNS record
LANGUAGE plpgsql
AS $venturi_strictest_limits$
DECLARE
  rule record;
BEGIN
  SELECT d.per_lane, d.in_all, l.starts AS lane_starts, l.period AS lane_period, l.burst AS lane_burst,
         k.starts AS kind_starts, k.period AS kind_period, k.burst AS kind_burst, d.ordered, d.stops,
         l.windows AS lane_windows, k.windows AS kind_windows
    INTO rule
    FROM (
      SELECT min(d.per_lane) AS per_lane, min(d.in_all) AS in_all, bool_or(d.ordered) AS ordered, bool_or(d.stops) AS stops,
             array_agg((d.lane_starts, d.lane_period, d.lane_burst, NULL)::rate) AS lane_rates,
             array_agg((d.kind_starts, d.kind_period, d.kind_burst, NULL)::rate) AS kind_rates
      FROM declaration d
      WHERE d.kind = ANY (all_names) AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)) d,
      strictest_rate(d.lane_rates) l, strictest_rate(d.kind_rates) k;
  RETURN rule;
END
$venturi_strictest_limits$;

-- Stores the strictest limits for each name. It neither writes nor locks a row that is right, because each write wakes the workers.
CREATE OR REPLACE FUNCTION {schema}.store_strictest_limits(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_store_strictest_limits$
DECLARE
  r     CONSTANT record := strictest_limits(all_names);
  since CONSTANT timestamptz :=
    coalesce(CASE WHEN r.stops THEN stopping_since(all_names) END, now());
BEGIN
  PERFORM set_config('venturi.declaring', 'derived', true);
  IF coalesce(r.per_lane, r.in_all, r.lane_starts, r.kind_starts) IS NULL AND NOT r.ordered THEN
    DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = '' AND l.declared;
  ELSE
    INSERT INTO limits (kind, declared, per_lane, in_all, lane_starts, lane_period, lane_burst,
                        kind_starts, kind_period, kind_burst, ordered, stops,
                        lane_windows, kind_windows, stops_since)
    SELECT n.name, true, r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst,
           r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops,
           r.lane_windows, r.kind_windows, since
    FROM unnest(all_names) n (name)
    WHERE NOT EXISTS (
      SELECT FROM limits l WHERE l.kind = n.name AND l.lane = '' AND l.declared
        AND (l.per_lane, l.in_all, l.lane_starts, l.lane_period, l.lane_burst, l.kind_starts, l.kind_period, l.kind_burst, l.ordered, l.stops)
          IS NOT DISTINCT FROM
            (r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst, r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops)
        AND (l.lane_windows, l.kind_windows) IS NOT DISTINCT FROM (r.lane_windows, r.kind_windows)
      OFFSET 0)
    ON CONFLICT (kind, lane, declared) DO UPDATE
    SET per_lane = r.per_lane, in_all = r.in_all, lane_starts = r.lane_starts, lane_period = r.lane_period, lane_burst = r.lane_burst,
        kind_starts = r.kind_starts, kind_period = r.kind_period, kind_burst = r.kind_burst, ordered = r.ordered, stops = r.stops,
        lane_windows = r.lane_windows, kind_windows = r.kind_windows, changed_at = now(),
        stops_since = since;
  END IF;
  PERFORM set_config('venturi.declaring', '', true);
END
$venturi_store_strictest_limits$;

-- Derives the limits, policies and names of kinds from their declarations. A kind without any declaration keeps what it has.
-- Locks: advisory, to the end of the transaction. All kinds share it, because a declaration may join any two of them. Kinds without
-- limits, former names and a policy of their own don't need it.
CREATE OR REPLACE FUNCTION {schema}.apply_declarations(kinds text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_apply_declarations$
DECLARE
  single record;
BEGIN
  kinds := ARRAY(
    SELECT k.kind FROM (SELECT DISTINCT unnest(kinds)) k (kind)
    WHERE EXISTS (SELECT FROM limits l WHERE l.kind = k.kind AND l.lane = '' AND l.declared OFFSET 0)
       OR EXISTS (SELECT FROM kind_state s WHERE s.kind = k.kind AND s.names IS NOT NULL OFFSET 0)
       OR EXISTS (SELECT FROM policy p WHERE p.kind = k.kind OFFSET 0)
       OR EXISTS (SELECT FROM declaration d WHERE d.kind = k.kind AND (
            d.delays IS NOT NULL OR coalesce(d.per_lane, d.in_all, d.lane_starts, d.kind_starts) IS NOT NULL OR d.ordered OR cardinality(d.names) > 1) OFFSET 0));
  IF kinds = '{}' THEN
    RETURN;
  END IF;
  PERFORM pg_advisory_xact_lock(hashtextextended('venturi declarations ' || (current_schemas(false))[2], 0));

  -- Most kinds have never had another name. To compile and plan the functions that find the names
  -- of a kind would be most of what it costs to start their worker.
  IF NOT EXISTS (SELECT FROM kind_state s WHERE s.kind = ANY (kinds) AND s.names IS NOT NULL)
    AND NOT EXISTS (
      SELECT FROM declaration d WHERE d.kind = ANY (kinds) AND cardinality(d.names) > 1)
  THEN
    FOR single IN
      SELECT ARRAY[d.kind] AS names,
        bool_or(coalesce(d.per_lane, d.in_all, d.lane_starts, d.kind_starts) IS NOT NULL)
          OR bool_or(d.ordered)
          -- Limits that the code no longer has must be deleted.
          OR EXISTS (
            SELECT FROM limits l WHERE l.kind = d.kind AND l.lane = '' AND l.declared OFFSET 0)
          AS has_limits
      FROM declaration d
      WHERE d.kind = ANY (kinds) AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker OFFSET 0)
      GROUP BY d.kind
      ORDER BY d.kind
    LOOP
      IF single.has_limits THEN
        PERFORM store_strictest_limits(single.names);
      END IF;
      PERFORM store_policy(single.names);
    END LOOP;
    RETURN;
  END IF;

  kinds := current_names_of(ARRAY(
    SELECT unnest(kinds)
    UNION
    SELECT unnest(s.names) FROM kind_state s WHERE s.kind = ANY (kinds)));
  PERFORM derive_names(kinds);
  PERFORM store_strictest_limits(g.names)
  FROM (SELECT DISTINCT names_of(n.kind) FROM unnest(kinds) k (kind), unnest(declared_names(k.kind)) n (kind) ORDER BY 1) g (names);
  PERFORM store_policy(wanted_names(k.kind)) FROM unnest(kinds) k (kind);
END
$venturi_apply_declarations$;

-- Removes the workers whose grace period is over. If it meets a lock, it leaves them to a later call.
CREATE OR REPLACE FUNCTION {schema}.remove_workers() RETURNS void
LANGUAGE plpgsql
AS $venturi_remove_workers$
DECLARE
  gone    record;
  changed text[];
BEGIN
  FOR gone IN
    SELECT w.name, w.version, w.kinds, w.schedules <> '{}' AS has_schedules
    FROM worker w
    WHERE w.remove_at <= now()
    ORDER BY w.name
    FOR UPDATE SKIP LOCKED
  LOOP
    IF gone.version <> 'schema 10' THEN
      DELETE FROM declaration d WHERE d.kind = ANY (gone.kinds) AND d.worker = gone.name;
    -- A worker of version 10 makes no claims while its slots are taken.
    ELSIF EXISTS (SELECT FROM live j WHERE j.state = {state.claimed} AND j.claim_expires_at > now() AND j.kind = ANY (gone.kinds)
                    AND NOT EXISTS (SELECT FROM worker w WHERE w.name = j.claimed_by COLLATE "C" OFFSET 0)) THEN
      PERFORM renew_older_worker(gone.name, gone.kinds[1], NULL);
      CONTINUE;
    END IF;
    DELETE FROM worker w WHERE w.name = gone.name;
    changed := changed || gone.kinds;
    -- Other workers may have waited for this one to replace or retire its schedules.
    IF gone.has_schedules THEN
      PERFORM pg_notify((current_schemas(false))[2], 'v1;*;3153600000000;schedules');
    END IF;
  END LOOP;
  PERFORM apply_declarations(changed);
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$venturi_remove_workers$;

-- The work of each heartbeat: removes workers that have stopped or stay silent, confirms policies and continues renames.
-- After an outage or a jump of the clock, the rows of live workers have expired, too. So an expired row first gets a grace period.
-- It is long enough to connect again, or to hear of the jump. A caller that comes `after_outage` starts all of them again.
-- Returns the seconds until the next grace period ends, or 0 while names part. NULL: there is neither.
CREATE OR REPLACE FUNCTION {schema}.expire_workers(after_outage boolean) RETURNS double precision
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET jit = off
AS $venturi_expire_workers$
DECLARE
  grace   CONSTANT interval := '45 seconds';
  expired CONSTANT text[] := ARRAY(SELECT w.name FROM worker w WHERE w.expires_at <= now() ORDER BY w.name);
  -- This is seldom true, so most workers start and stop without compiling the functions for it.
  has_doubts_or_names CONSTANT boolean := EXISTS (
    SELECT
    FROM worker w, unnest(w.kinds) own (kind)
    WHERE w.seen_at = now()
      AND (EXISTS (SELECT FROM policy p WHERE p.kind = own.kind AND p.is_in_doubt OFFSET 0)
        OR EXISTS (
          SELECT FROM kind_state s WHERE s.kind = own.kind AND s.names IS NOT NULL OFFSET 0)));
BEGIN
  IF has_doubts_or_names THEN
    PERFORM confirm_policies();
  END IF;
  IF expired <> '{}' THEN
    UPDATE worker u SET remove_at = now() + grace WHERE u.name = ANY (ARRAY(
      SELECT w.name FROM worker w
      WHERE w.name = ANY (expired) AND w.expires_at <= now() AND (w.remove_at IS NULL OR after_outage AND isfinite(w.remove_at))
      FOR UPDATE SKIP LOCKED));
    PERFORM remove_workers();
  END IF;
  IF has_doubts_or_names THEN
    IF continue_moves(kinds_of_caller()) THEN
      RETURN 0;
    END IF;
  END IF;
  IF expired = '{}' THEN
    RETURN NULL;
  END IF;
  RETURN (SELECT min(extract(epoch FROM greatest(w.remove_at, now()) - now())) FROM worker w WHERE w.name = ANY (expired));
END
$venturi_expire_workers$;

-- The functions for live workers and their declarations. `migrate` runs this file after functions.sql, under the same rules.
--
--   apply_declarations     derives the limits, policies and names of kinds from their declarations
--   expire_workers         removes workers that have stopped or stay silent, confirms policies and continues walks
--   older_worker_declares  a trigger, which turns a write to `limits` into a declaration
--   older_worker_declared  a trigger, which applies these declarations
--   older_worker_claims    the heartbeat of workers of version 10
--
-- A transaction locks the row of a worker before it changes its declarations. Then it calls apply_declarations.
--
-- Workers of versions 10 and 11 have no rows. Placeholders stand for them:
--   schema 11: KIND HASH   one for each set of limits. These workers write their limits every 30 seconds, which renews it
--   schema 10: KIND        the last other write. Claims renew it. Its declaration stays after it has expired, so a claim can revive it
--
-- The setting `venturi.declaring` tells the triggers whose write it is: 'derived' in store_strictest_limits, 'inherited' in
-- lanes/copies.sql, 'older' in the statement of such a worker.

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

-- Stores them for each name. It neither writes nor locks a row that is right, because each write wakes the workers.
CREATE OR REPLACE FUNCTION {schema}.store_strictest_limits(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_store_strictest_limits$
DECLARE
  r CONSTANT record := strictest_limits(all_names);
BEGIN
  PERFORM set_config('venturi.declaring', 'derived', true);
  IF coalesce(r.per_lane, r.in_all, r.lane_starts, r.kind_starts) IS NULL AND NOT r.ordered THEN
    DELETE FROM limits l WHERE l.kind = ANY (all_names) AND l.lane = '' AND l.declared;
  ELSE
    INSERT INTO limits (kind, declared, per_lane, in_all, lane_starts, lane_period, lane_burst,
                        kind_starts, kind_period, kind_burst, ordered, stops, lane_windows, kind_windows)
    SELECT n.name, true, r.per_lane, r.in_all, r.lane_starts, r.lane_period, r.lane_burst,
           r.kind_starts, r.kind_period, r.kind_burst, r.ordered, r.stops, r.lane_windows, r.kind_windows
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
        lane_windows = r.lane_windows, kind_windows = r.kind_windows, changed_at = now();
  END IF;
  PERFORM set_config('venturi.declaring', '', true);
END
$venturi_store_strictest_limits$;

-- For kinds whose declarations have changed. A kind without any keeps its limits, policy and names.
-- Locks: advisory, to the end of the transaction. All kinds share it, because a declaration may join any two of them. Kinds without
-- limits, former names and a policy of their own don't need it.
CREATE OR REPLACE FUNCTION {schema}.apply_declarations(kinds text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_apply_declarations$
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
  kinds := ARRAY(
    SELECT DISTINCT declared[1]
    FROM (SELECT unnest(kinds) UNION SELECT unnest(s.names) FROM kind_state s WHERE s.kind = ANY (kinds)) k (kind), declared_names(k.kind) declared
    WHERE declared IS NOT NULL ORDER BY 1);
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
  used    text[];
  starts  timestamptz[];
BEGIN
  FOR gone IN SELECT w.name, w.version, w.kinds, w.started_at FROM worker w WHERE w.remove_at <= now() ORDER BY w.name FOR UPDATE SKIP LOCKED LOOP
    IF gone.version <> 'schema 10' THEN
      WITH removed AS (DELETE FROM declaration d WHERE d.kind = ANY (gone.kinds) AND d.worker = gone.name RETURNING d.kind, d.names)
      SELECT used || array_agg(r.kind), starts || array_agg(gone.started_at) INTO used, starts FROM removed r WHERE r.kind = r.names[1];
    -- A worker of version 10 makes no claims while its slots are taken.
    ELSIF EXISTS (SELECT FROM live j WHERE j.state = 2 AND j.claim_expires_at > now() AND j.kind = ANY (gone.kinds)
                    AND NOT EXISTS (SELECT FROM worker w WHERE w.name = j.claimed_by COLLATE "C" OFFSET 0)) THEN
      PERFORM renew_older_worker(gone.name, gone.kinds[1], NULL);
      CONTINUE;
    END IF;
    DELETE FROM worker w WHERE w.name = gone.name;
    changed := changed || gone.kinds;
  END LOOP;
  PERFORM apply_declarations(changed);
  UPDATE kind_state s SET used_at = greatest(s.used_at, (SELECT max(u.at) FROM unnest(used, starts) u (kind, at) WHERE u.kind = s.kind))
  WHERE s.kind = ANY (used) AND num_nonnulls(s.names, s.used_at) > 0;
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$venturi_remove_workers$;

-- After an outage or a jump of the clock, the rows of live workers have expired, too. So an expired row first gets a grace period.
-- It is long enough to connect again, or to hear of the jump. A caller that comes `after_outage` starts all of them again.
-- Returns the seconds until the next grace period ends, or 0 during a walk. NULL: there is neither.
CREATE OR REPLACE FUNCTION {schema}.expire_workers(after_outage boolean) RETURNS double precision
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET jit = off
AS $venturi_expire_workers$
DECLARE
  grace   CONSTANT interval := '45 seconds';
  expired CONSTANT text[] := ARRAY(SELECT w.name FROM worker w WHERE w.expires_at <= now() ORDER BY w.name);
BEGIN
  PERFORM confirm_policies();
  IF expired <> '{}' THEN
    UPDATE worker u SET remove_at = now() + grace WHERE u.name = ANY (ARRAY(
      SELECT w.name FROM worker w
      WHERE w.name = ANY (expired) AND w.expires_at <= now() AND (w.remove_at IS NULL OR after_outage AND isfinite(w.remove_at))
      FOR UPDATE SKIP LOCKED));
    PERFORM remove_workers();
  END IF;
  IF continue_walks(kinds_of_caller()) THEN
    RETURN 0;
  END IF;
  RETURN (SELECT min(extract(epoch FROM greatest(w.remove_at, now()) - now())) FROM worker w WHERE w.name = ANY (expired));
END
$venturi_expire_workers$;

-- Stores or renews a placeholder. Only workers of version 11 give `held_until`. The others get as much time as those.
CREATE OR REPLACE FUNCTION {schema}.renew_older_worker(who text, kind text, held_until timestamptz) RETURNS void
LANGUAGE plpgsql
AS $venturi_renew_older_worker$
BEGIN
  INSERT INTO worker (name, version, kinds, expires_at)
  VALUES (who, CASE WHEN held_until IS NULL THEN 'schema 10' ELSE 'schema 11' END, ARRAY[kind],
          coalesce(held_until, now() + interval '90 seconds'))
  ON CONFLICT (name) DO UPDATE SET seen_at = now(), expires_at = excluded.expires_at, remove_at = NULL;
END
$venturi_renew_older_worker$;

-- Stores a declaration instead of the write. A DELETE declares that the kind has no limits: all fields of NEW are NULL.
CREATE OR REPLACE FUNCTION {schema}.older_worker_declares() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_older_worker_declares$
DECLARE
  of_kind CONSTANT text := coalesce(NEW.kind, OLD.kind);
  who     text;
BEGIN
  IF NOT coalesce(NEW.declared, OLD.declared) OR NEW.lane <> '' OR current_setting('venturi.declaring', true) = 'derived'
      OR is_restored(NEW.changed_at) THEN
    RETURN coalesce(NEW, OLD);
  END IF;
  who := CASE WHEN NEW.held_until IS NULL THEN 'schema 10: ' || of_kind
              ELSE format('schema 11: %s %s', of_kind, to_hex(jsonb_hash(to_jsonb(NEW) - '{changed_at,held_until,lane_windows,kind_windows}'::text[]))) END;
  PERFORM renew_older_worker(who, of_kind, NEW.held_until);
  DELETE FROM declaration d WHERE d.kind = of_kind AND d.worker = who;
  INSERT INTO declaration VALUES (
    of_kind, who, ARRAY[of_kind], NEW.per_lane, NEW.in_all, NEW.lane_starts, NEW.lane_period, coalesce(NEW.lane_burst, 1),
    NEW.kind_starts, NEW.kind_period, coalesce(NEW.kind_burst, 1), NEW.ordered IS TRUE, NEW.stops IS TRUE);
  PERFORM set_config('venturi.declaring', 'older', true);
  RETURN NULL;
END
$venturi_older_worker_declares$;

-- It runs after the statement, because a trigger must not change rows that its statement has yet to reach.
CREATE OR REPLACE FUNCTION {schema}.older_worker_declared() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_older_worker_declared$
BEGIN
  IF current_setting('venturi.declaring', true) = 'older' THEN
    PERFORM set_config('venturi.declaring', '', true);
    PERFORM apply_declarations(ARRAY(SELECT w.kinds[1] FROM worker w WHERE w.slots IS NULL AND w.seen_at = now() ORDER BY w.name));
    PERFORM expire_workers(false);
  END IF;
  RETURN NULL;
END
$venturi_older_worker_declared$;

-- Renews or revives the declarations of version 10 for these kinds, at most every 30 seconds. Call it before the limits are read.
-- Locks: it gives up on any lock after the shortest time-out there is. The next claim then tries again.
CREATE OR REPLACE FUNCTION {schema}.older_worker_claims(kinds text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET lock_timeout = 1
AS $venturi_older_worker_claims$
#variable_conflict use_variable
BEGIN
  kinds := ARRAY(
    SELECT k.kind FROM unnest(kinds) k (kind)
    WHERE EXISTS (
      SELECT FROM declaration d WHERE d.kind = k.kind AND d.worker = 'schema 10: ' || k.kind
        AND NOT EXISTS (SELECT FROM worker w WHERE w.name = d.worker AND w.seen_at > now() - interval '30 seconds' OFFSET 0)
      OFFSET 0));
  IF kinds <> '{}' THEN
    PERFORM renew_older_worker('schema 10: ' || k.kind, k.kind, NULL) FROM unnest(kinds) k (kind);
    PERFORM apply_declarations(kinds);
    PERFORM expire_workers(false);
  END IF;
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$venturi_older_worker_claims$;

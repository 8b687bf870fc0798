-- Derives the limits of each kind from what its live workers declare, and removes dead workers.
--
-- Limits are written in the workers' code, but the server enforces them. During a deployment, old
-- workers may say `in_all(10)` and new ones `in_all(40)`. If the last one to start decided, a
-- restart of an old worker would flip the limit. So each worker stores a *declaration* for each of
-- its kinds, and the strictest applies: 10 until the last old worker has gone, and then 40.
--
-- A worker that stops says so (src/features/fleet/queries/leave.sql). One that is killed only stops
-- sending heartbeats, and the heartbeats of the others remove it.
--
-- A transaction locks the row of a worker before it changes that worker's declarations. Then it
-- calls apply_declarations. schema/fleet.sql describes the tables.

-- All rows of `worker`. An old snapshot keeps a version for each heartbeat. So this steps from name
-- to name, and from the end, where it mostly finds each row before its old versions.
CREATE OR REPLACE FUNCTION {schema}.listed_workers() RETURNS SETOF {schema}.worker
LANGUAGE plpgsql STABLE ROWS 10
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $venturi_listed_workers$
DECLARE
  member worker;
BEGIN
  SELECT own.* INTO member FROM worker own ORDER BY own.name DESC LIMIT 1;
  WHILE FOUND LOOP
    RETURN NEXT member;
    SELECT own.* INTO member
    FROM worker own
    WHERE own.name < member.name
    ORDER BY own.name DESC
    LIMIT 1;
  END LOOP;
END
$venturi_listed_workers$;

-- The strictest of the declarations of live workers, field by field.
--   all_names  the names of one kind. Only a renamed kind has several
CREATE OR REPLACE FUNCTION {schema}.strictest_limits(all_names text[]) RETURNS record
LANGUAGE plpgsql
AS $venturi_strictest_limits$
DECLARE
  rule record;
BEGIN
  SELECT fleet.per_lane, fleet.in_all, fleet.ordered, fleet.stops,
    of_lane.starts AS lane_starts, of_lane.period AS lane_period,
    of_lane.burst AS lane_burst, of_lane.windows AS lane_windows,
    of_kind.starts AS kind_starts, of_kind.period AS kind_period,
    of_kind.burst AS kind_burst, of_kind.windows AS kind_windows
  INTO rule
  FROM (
    SELECT min(said.per_lane) AS per_lane, min(said.in_all) AS in_all,
      bool_or(said.ordered) AS ordered, bool_or(said.stops) AS stops,
      array_agg((said.lane_starts, said.lane_period, said.lane_burst, NULL)::rate) AS lane_rates,
      array_agg((said.kind_starts, said.kind_period, said.kind_burst, NULL)::rate) AS kind_rates
    FROM declaration said
    WHERE said.kind = ANY (all_names)
      AND EXISTS (SELECT FROM worker member WHERE member.name = said.worker {hint.keep_subquery})
    ) fleet,
    strictest_rate(fleet.lane_rates) of_lane,
    strictest_rate(fleet.kind_rates) of_kind;
  RETURN rule;
END
$venturi_strictest_limits$;

-- Stores the strictest limits under each name of a kind, or deletes them if there are none.
CREATE OR REPLACE FUNCTION {schema}.store_strictest_limits(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_store_strictest_limits$
DECLARE
  rule  CONSTANT record := strictest_limits(all_names);
  -- Only jobs that die from then on stop their lanes. A kind that stops already keeps its time.
  since CONSTANT timestamptz :=
    coalesce(CASE WHEN rule.stops THEN stopping_since(all_names) END, now());
BEGIN
  IF coalesce(rule.per_lane, rule.in_all, rule.lane_starts, rule.kind_starts) IS NULL
    AND NOT rule.ordered
  THEN
    DELETE FROM limits stored
    WHERE stored.kind = ANY (all_names) AND stored.lane = '' AND stored.declared;
  ELSE
    INSERT INTO limits (
      kind, declared, per_lane, in_all, ordered, stops, stops_since,
      lane_starts, lane_period, lane_burst, lane_windows,
      kind_starts, kind_period, kind_burst, kind_windows)
    SELECT known.name, true, rule.per_lane, rule.in_all, rule.ordered, rule.stops, since,
      rule.lane_starts, rule.lane_period, rule.lane_burst, rule.lane_windows,
      rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows
    FROM unnest(all_names) known (name)
    -- Each write wakes the workers, so a row that is right is left alone. A condition in ON
    -- CONFLICT would still lock it.
    WHERE NOT EXISTS (
      SELECT FROM limits stored
      WHERE stored.kind = known.name AND stored.lane = '' AND stored.declared
        AND (stored.per_lane, stored.in_all, stored.ordered, stored.stops,
            stored.lane_starts, stored.lane_period, stored.lane_burst, stored.lane_windows,
            stored.kind_starts, stored.kind_period, stored.kind_burst, stored.kind_windows)
          IS NOT DISTINCT FROM (rule.per_lane, rule.in_all, rule.ordered, rule.stops,
            rule.lane_starts, rule.lane_period, rule.lane_burst, rule.lane_windows,
            rule.kind_starts, rule.kind_period, rule.kind_burst, rule.kind_windows)
      {hint.keep_subquery})
    ON CONFLICT (kind, lane, declared) DO UPDATE
    SET per_lane = rule.per_lane, in_all = rule.in_all,
      ordered = rule.ordered, stops = rule.stops, stops_since = since,
      lane_starts = rule.lane_starts, lane_period = rule.lane_period,
      lane_burst = rule.lane_burst, lane_windows = rule.lane_windows,
      kind_starts = rule.kind_starts, kind_period = rule.kind_period,
      kind_burst = rule.kind_burst, kind_windows = rule.kind_windows,
      changed_at = now();
    -- The trigger marks only the kinds whose rows were written, but the marks alone may be lost.
    IF EXISTS (
      SELECT FROM unnest(all_names) known (name)
      WHERE NOT EXISTS (
        SELECT FROM kind_state own
        WHERE own.kind = known.name AND own.needs >= {needs.limits} {hint.keep_subquery}))
    THEN
      PERFORM mark_limited(all_names);
    END IF;
  END IF;
END
$venturi_store_strictest_limits$;

-- Derives the limits, policies and names of kinds from their declarations. A kind without any
-- declaration keeps what it has, so that its limits still apply between two deployments.
-- Locks: advisory, to the end of the transaction. All kinds share it, because a declaration may
--   join any two of them as the old and the new name of one kind.
CREATE OR REPLACE FUNCTION {schema}.apply_declarations(kinds text[]) RETURNS void
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_apply_declarations$
DECLARE
  single record;
BEGIN
  -- A kind without limits, former names and a policy of its own has nothing to derive, so its
  -- workers start without the lock.
  kinds := ARRAY(
    SELECT asked.kind
    FROM (SELECT DISTINCT unnest(kinds)) asked (kind)
    WHERE EXISTS (
        SELECT FROM limits stored
        WHERE stored.kind = asked.kind AND stored.lane = '' AND stored.declared
        {hint.keep_subquery})
      OR EXISTS (
        SELECT FROM kind_state own
        WHERE own.kind = asked.kind AND own.names IS NOT NULL {hint.keep_subquery})
      OR EXISTS (SELECT FROM policy stored WHERE stored.kind = asked.kind {hint.keep_subquery})
      OR EXISTS (
        SELECT FROM declaration said
        WHERE said.kind = asked.kind
          AND (said.delays IS NOT NULL
            OR coalesce(said.per_lane, said.in_all, said.lane_starts, said.kind_starts) IS NOT NULL
            OR said.ordered
            OR cardinality(said.names) > 1)
        {hint.keep_subquery}));
  IF kinds = '{}' THEN
    RETURN;
  END IF;
  PERFORM pg_advisory_xact_lock(
    hashtextextended('venturi declarations ' || (current_schemas(false))[2], 0));

  -- Most kinds have never had another name. To compile and plan the functions that find the names
  -- of a kind would be most of what it costs to start their worker.
  IF NOT EXISTS (SELECT FROM kind_state own WHERE own.kind = ANY (kinds) AND own.names IS NOT NULL)
    AND NOT EXISTS (
      SELECT FROM declaration said WHERE said.kind = ANY (kinds) AND cardinality(said.names) > 1)
  THEN
    FOR single IN
      SELECT ARRAY[said.kind] AS names,
        bool_or(
          coalesce(said.per_lane, said.in_all, said.lane_starts, said.kind_starts) IS NOT NULL)
          OR bool_or(said.ordered)
          -- Limits that the code no longer has must be deleted.
          OR EXISTS (
            SELECT FROM limits stored
            WHERE stored.kind = said.kind AND stored.lane = '' AND stored.declared
            {hint.keep_subquery})
          AS has_limits
      FROM declaration said
      WHERE said.kind = ANY (kinds)
        AND EXISTS (SELECT FROM worker member WHERE member.name = said.worker {hint.keep_subquery})
      GROUP BY said.kind
      ORDER BY said.kind
    LOOP
      IF single.has_limits THEN
        PERFORM store_strictest_limits(single.names);
      END IF;
      PERFORM store_policy(single.names);
    END LOOP;
    RETURN;
  END IF;

  -- The names come first, because the limits of a renamed kind are the strictest of all its names.
  kinds := current_names_of(ARRAY(
    SELECT unnest(kinds)
    UNION
    SELECT unnest(own.names) FROM kind_state own WHERE own.kind = ANY (kinds)));
  PERFORM derive_names(kinds);
  PERFORM store_strictest_limits(joined.names)
  FROM (
    SELECT DISTINCT names_of(known.name)
    FROM unnest(kinds) asked (kind), unnest(declared_names(asked.kind)) known (name)
    ORDER BY 1) joined (names);
  PERFORM store_policy(wanted_names(asked.kind)) FROM unnest(kinds) asked (kind);
END
$venturi_apply_declarations$;

-- Removes the workers that have stopped or whose grace period is over, with their declarations.
-- If it meets a lock, it undoes that and leaves them to a later call, so that the caller's
-- heartbeat is still stored.
CREATE OR REPLACE FUNCTION {schema}.remove_workers() RETURNS void
LANGUAGE plpgsql
AS $venturi_remove_workers$
DECLARE
  gone    record;
  changed text[];
BEGIN
  FOR gone IN
    SELECT member.name, member.kinds, member.schedules <> '{}' AS has_schedules
    FROM worker member
    WHERE member.remove_at <= now()
    ORDER BY member.name
    FOR UPDATE SKIP LOCKED
  LOOP
    DELETE FROM declaration said WHERE said.kind = ANY (gone.kinds) AND said.worker = gone.name;
    DELETE FROM worker member WHERE member.name = gone.name;
    changed := changed || gone.kinds;
    -- Other workers may have waited for this one to replace or retire its schedules.
    IF gone.has_schedules THEN
      PERFORM pg_notify((current_schemas(false))[2], 'v1;*;{notification.never};schedules');
    END IF;
  END LOOP;
  PERFORM apply_declarations(changed);
EXCEPTION WHEN lock_not_available THEN
  RETURN;
END
$venturi_remove_workers$;

-- The work of each heartbeat: removes workers that have stopped or stay silent, confirms policies,
-- continues renames, and follows the server's clock.
--
-- After an outage or a jump of the clock, the rows of live workers have expired, too. If the first
-- worker that is back removed them, their limits would be lifted while they run. So an expired row
-- first gets a grace period, which is long enough to connect again, or to hear of the jump.
--   after_outage  the caller was cut off itself, so all grace periods begin again
-- Returns the seconds until the next grace period ends, or 0 while a rename has rules left to move,
-- or jobs may have times from a wrong clock. NULL: there is none of this.
CREATE OR REPLACE FUNCTION {schema}.expire_workers(after_outage boolean) RETURNS double precision
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET jit = off
AS $venturi_expire_workers$
DECLARE
  grace   CONSTANT interval := '45 seconds';
  goes_on boolean := follow_clock();
  expired CONSTANT text[] := ARRAY(
    SELECT member.name
    FROM listed_workers() member
    WHERE member.expires_at <= now()
    ORDER BY member.name);
  -- This is seldom true, so most workers start and stop without compiling the functions for it.
  has_doubts_or_names CONSTANT boolean := EXISTS (
    SELECT
    FROM listed_workers() caller, unnest(caller.kinds) served (kind)
    -- The caller's statement has just written its row, and now() is the same in a transaction.
    WHERE caller.seen_at = now()
      AND (EXISTS (
          SELECT FROM policy stored
          WHERE stored.kind = served.kind AND stored.is_in_doubt {hint.keep_subquery})
        OR EXISTS (
          SELECT FROM kind_state own
          WHERE own.kind = served.kind AND own.names IS NOT NULL {hint.keep_subquery})));
BEGIN
  IF has_doubts_or_names THEN
    PERFORM confirm_policies();
  END IF;

  IF expired <> '{}' THEN
    UPDATE worker silent
    SET remove_at = now() + grace
    WHERE silent.name = ANY (ARRAY(
      SELECT member.name
      FROM worker member
      WHERE member.name = ANY (expired) AND member.expires_at <= now()
        -- A worker that has stopped has -infinity there, and needs no grace.
        AND (member.remove_at IS NULL OR after_outage AND isfinite(member.remove_at))
      FOR UPDATE SKIP LOCKED));
    PERFORM remove_workers();
  END IF;

  IF has_doubts_or_names THEN
    goes_on := continue_moves(kinds_of_caller()) OR goes_on;
  END IF;

  IF goes_on THEN
    RETURN 0;
  ELSIF expired = '{}' THEN
    RETURN NULL;
  END IF;
  RETURN (
    SELECT min(extract(epoch FROM greatest(member.remove_at, now()) - now()))
    FROM worker member
    WHERE member.name = ANY (expired));
END
$venturi_expire_workers$;

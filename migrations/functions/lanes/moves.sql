-- Withdraws a former name from a renamed kind, without losing the rules that are stored under it.
--
-- Rules are the limits that operators have set, cooldowns, and the recent starts under a rate. They
-- apply to all joined names of a kind (names.sql), whichever name stores them, and so do once keys.
-- So before the names part, all of them have to move to a name that stays. A million lanes may have
-- rules of their own, so each heartbeat moves some.
--
-- Example: `send_email` drops its former name `mail`, under which 1,200 lanes have limits. Three
-- heartbeats move 500, 500 and 200 of them, and the third also parts the names. Until then the
-- names are joined, so claims see no difference.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Moves up to 500 rules from the withdrawn name `former` to `heir`, the name that stays. Returns
-- true if none is left.
CREATE OR REPLACE FUNCTION {schema}.move_rules(former text, heir text) RETURNS boolean
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan
SET enable_bitmapscan = off
AS $venturi_move_rules$
DECLARE
  -- Only so many, because operators wait for the lock on the names meanwhile.
  most  CONSTANT int := 500;
  moved int := 0;
  rule  record;
  loser text;
BEGIN
  -- This tells the triggers to do nothing. The names are still joined, so the same rules apply.
  PERFORM set_config('venturi.declaring', 'inherited', true);

  -- The limits of operators. Declared limits don't move, because they are derived for each name.
  FOR rule IN
    SELECT own.lane
    FROM limits own
    WHERE own.kind = former AND NOT own.declared
    ORDER BY own.lane
    LIMIT most
  LOOP
    -- If both names have a row for the lane, only the row that applies is kept.
    loser := CASE ruling_name(ARRAY[heir, former], rule.lane) WHEN heir THEN former ELSE heir END;
    DELETE FROM limits own
    WHERE own.kind = loser AND own.lane = rule.lane AND NOT own.declared;
    UPDATE limits own
    SET kind = heir
    WHERE own.kind = former AND own.lane = rule.lane AND NOT own.declared;
    moved := moved + 1;
  END LOOP;

  -- The cooldowns of lanes. A worker may extend one without the lock on the names. FOR UPDATE then
  -- returns the later end.
  FOR rule IN
    SELECT cooldown.lane, cooldown.cools_until
    FROM lane cooldown
    WHERE cooldown.kind = former AND cooldown.cools_until > now()
    ORDER BY cooldown.cools_until
    LIMIT most - moved
    FOR UPDATE
  LOOP
    INSERT INTO lane AS cooldown (kind, lane, cools_until, next_start)
    VALUES (heir, rule.lane, rule.cools_until, rule.cools_until)
    ON CONFLICT (kind, lane) DO UPDATE
    SET cools_until = greatest(cooldown.cools_until, rule.cools_until),
      next_start = greatest(cooldown.next_start, rule.cools_until);
    UPDATE lane cooldown
    SET cools_until = NULL, next_start = NULL
    WHERE cooldown.kind = former AND cooldown.lane = rule.lane;
    moved := moved + 1;
  END LOOP;

  -- The recent starts. Each name keeps its own, so those of the two are merged.
  FOR rule IN
    DELETE FROM rate_state own
    WHERE own.ctid = ANY (ARRAY(
      SELECT next.ctid FROM rate_state next WHERE next.kind = former
      ORDER BY next.lane, next.version
      LIMIT most - moved))
    RETURNING own.*
  LOOP
    UPDATE rate_state own
    SET (times, starts) = (
        SELECT array_agg(bucket.last ORDER BY bucket.last DESC, bucket.jobs),
          array_agg(bucket.jobs ORDER BY bucket.last DESC, bucket.jobs)
        FROM unnest(own.times || rule.times, own.starts || rule.starts) bucket (last, jobs)),
      debt = CASE WHEN rule.times[1] > own.times[1] THEN rule.debt ELSE own.debt END,
      memory = greatest(own.memory, rule.memory),
      expires_at = greatest(own.expires_at, rule.expires_at)
    WHERE own.kind = heir AND own.lane = rule.lane;
    IF NOT FOUND THEN
      INSERT INTO rate_state (version, expires_at, debt, memory, kind, lane, times, starts)
      VALUES (
        rule.version, rule.expires_at, rule.debt, rule.memory, heir, rule.lane, rule.times,
        rule.starts);
    END IF;
    moved := moved + 1;
  END LOOP;

  PERFORM set_config('venturi.declaring', '', true);
  RETURN moved < most;
END
$venturi_move_rules$;

-- Moves once keys, and the IDs of signals that are kept under them, as move_rules does with rules.
CREATE OR REPLACE FUNCTION {schema}.move_keys(former text, heir text) RETURNS boolean
LANGUAGE plpgsql
SET enable_bitmapscan = off
AS $venturi_move_keys$
DECLARE
  -- One statement moves them all, in about the time that move_rules takes.
  most CONSTANT int := 5000;
  keys bigint;
  ids  bigint;
BEGIN
  WITH gone AS (
    DELETE FROM once call
    WHERE call.ctid = ANY (ARRAY(
      SELECT next.ctid
      FROM once next
      WHERE next.kind = former
        -- A job that is left under the withdrawn name may never run. It keeps its key, which would
        -- otherwise drop the tasks of the heir.
        AND NOT EXISTS (
          SELECT FROM live job
          WHERE job.id = next.job_id AND (job.kind = former) IS TRUE
          {hint.keep_subquery})
      ORDER BY next.key
      LIMIT most
      FOR UPDATE OF next))
    RETURNING call.*),
  stored AS (
    INSERT INTO once AS call (kind, key, job_id, expires_at, is_over, lane, former_jobs)
    SELECT heir, gone.key, gone.job_id, gone.expires_at, gone.is_over, gone.lane, gone.former_jobs
    FROM gone
    -- If both names have the key, it keeps the heir's job, and the period that ends last.
    ON CONFLICT (kind, key) DO UPDATE
    SET expires_at = excluded.expires_at, is_over = NULL
    WHERE excluded.is_over IS NULL AND (call.is_over OR call.expires_at < excluded.expires_at))
  SELECT count(*) INTO keys FROM gone;

  WITH gone AS (
    DELETE FROM kept_signal_id kept
    WHERE kept.ctid = ANY (ARRAY(
      SELECT next.ctid FROM kept_signal_id next WHERE next.kind = former
      ORDER BY next.digest
      LIMIT most - keys
      FOR UPDATE))
    RETURNING kept.*),
  stored AS (
    INSERT INTO kept_signal_id AS kept (kind, digest, binds_next_job, expires_at)
    SELECT heir, gone.digest, gone.binds_next_job, gone.expires_at FROM gone
    ON CONFLICT (kind, digest) DO UPDATE
    SET binds_next_job = kept.binds_next_job OR excluded.binds_next_job,
      expires_at = greatest(kept.expires_at, excluded.expires_at))
  SELECT count(*) INTO ids FROM gone;
  RETURN keys + ids < most;
END
$venturi_move_keys$;

-- True if the names must stay joined, because a worker of another version of the code runs under a
-- withdrawn name. That worker needs the rules, too.
--   kept  those of the joined names that stay
CREATE OR REPLACE FUNCTION {schema}.has_other_version(joined text[], kept text[]) RETURNS boolean
LANGUAGE plpgsql
AS $venturi_has_other_version$
BEGIN
  RETURN
    -- No new name waits to join one of these. Such a name must not have to wait for that worker.
    NOT EXISTS (SELECT FROM unnest(joined) own (name) WHERE NOT declared_names(own.name) <@ joined)
    AND EXISTS (
      SELECT FROM worker other
      WHERE other.expires_at > now()
        AND other.kinds && joined
        -- A worker that also has a name that stays uses the withdrawn name for another kind.
        AND NOT other.kinds && kept);
END
$venturi_has_other_version$;

-- Moves the next rules of the withdrawn names among `joined`, and parts the names if none is left.
--   kinds_of_worker  the names that the calling worker has
-- Only a worker of a name that stays may do this, because other workers that are listed may be
-- dead. After a rollback, a killed worker of the newer name would otherwise cause the rules to be
-- taken away from the workers that run.
CREATE OR REPLACE FUNCTION {schema}.part_names(joined text[], kinds_of_worker text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_part_names$
DECLARE
  kept text[];
BEGIN
  PERFORM lock_names(joined);
  kept := kept_names(joined);
  IF names_of(joined[1]) <> joined  -- the names have changed before this call got the lock
    OR NOT kept && kinds_of_worker
    OR has_other_version(joined, kept)
  THEN
    RETURN;
  END IF;

  -- If any name has rules or keys left, the next heartbeat continues.
  IF NOT (
    SELECT bool_and(move_rules(former => withdrawn.name, heir => kept[1]))
      AND bool_and(move_keys(former => withdrawn.name, heir => kept[1]))
    FROM unnest(joined) withdrawn (name)
    WHERE withdrawn.name <> ALL (kept))
  THEN
    RETURN;
  END IF;

  -- Part the names. The cooldown of the whole kind needs no move, because each name has it already.
  UPDATE kind_state state
  SET is_parting = false,
    names = CASE WHEN state.kind = ANY (kept) AND cardinality(kept) > 1 THEN kept END,
    cools_until = CASE WHEN state.kind = ANY (kept) THEN state.cools_until END
  WHERE state.kind = ANY (joined);

  -- This joins the new names that have waited, and the withdrawn names that leave together.
  PERFORM apply_declarations(joined);
END
$venturi_part_names$;

-- The part of a heartbeat that calls part_names for each parting kind of the worker. Returns true
-- if work is left, so that the next heartbeat comes soon.
-- Locks: it gives up on a kind after 25 ms, which is before the server looks for a deadlock.
CREATE OR REPLACE FUNCTION {schema}.continue_moves(kinds text[]) RETURNS boolean
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = 25
AS $venturi_continue_moves$
DECLARE
  -- Many kinds must not make the heartbeat time out.
  deadline CONSTANT timestamptz := clock_timestamp() + interval '500 ms';
  joined   text[];
BEGIN
  FOR joined IN
    SELECT DISTINCT state.names
    FROM kind_state state
    WHERE state.kind = ANY (kinds) AND state.is_parting
    ORDER BY 1
  LOOP
    BEGIN
      PERFORM part_names(joined, kinds_of_worker => kinds);
    EXCEPTION WHEN lock_not_available THEN
      -- The heartbeat itself must not fail. The next one tries again.
      NULL;
    END;
    EXIT WHEN clock_timestamp() > deadline;
  END LOOP;

  -- FOUND: the loop has met a parting kind. One that waits for another version is no work for now.
  RETURN FOUND AND EXISTS (
    SELECT
    FROM (
      SELECT state.names
      FROM kind_state state
      WHERE state.kind = ANY (kinds) AND state.is_parting
      {hint.keep_subquery}) parting
    WHERE NOT has_other_version(parting.names, kept_names(parting.names)));
END
$venturi_continue_moves$;

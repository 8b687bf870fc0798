-- What happens when a kind gets or loses its limits.
--
-- A kind without limits and cooldowns has nothing to count, so any number of claims may serve one
-- of its lanes at once. A trigger marks all other kinds in `kind_state.needs`, whoever writes their
-- limits.
--
-- Example: 25 jobs of a kind without limits are running when an operator sets `in_all = 10`.
--
--   1. The kind gets the mark, so claims lock and count before they start more of its jobs.
--   2. The 25 jobs go on, and count for the limit.
--   3. The next job starts when only 9 are left.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Gives the empty lane to the running jobs that workers of schema 51 have started, so that ordered
-- lanes find them (missing_lanes.sql). Returns how many it had to skip, because they are locked.
CREATE OR REPLACE FUNCTION {schema}.mark_runs(names text[]) RETURNS int
LANGUAGE plpgsql VOLATILE
AS $venturi_mark_runs$
DECLARE
  runs   CONSTANT bigint[] := ARRAY(
    SELECT run.id
    FROM complete_mark() known, runs_within(known) run
    WHERE run.kind = ANY (names) AND run.lane IS NULL);
  marked int;
BEGIN
  UPDATE live job
  SET lane = ''
  WHERE job.id = ANY (ARRAY(
    SELECT run.id
    FROM live run
    -- An empty array implies the condition of any partial index, which the server might read whole.
    WHERE runs <> '{}' AND run.id = ANY (runs)
      AND num_nulls(run.lane) = 1  -- IS NULL, hidden from the indexes
    FOR NO KEY UPDATE SKIP LOCKED));
  GET DIAGNOSTICS marked = ROW_COUNT;

  RETURN cardinality(runs) - marked;
END
$venturi_mark_runs$;

-- Marks the names of a kind if it has limits or a cooldown, and otherwise removes their marks.
-- It also wakes their workers, because there may be more capacity now.
CREATE OR REPLACE FUNCTION {schema}.mark_limited(names text[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_mark_limited$
DECLARE
  name text;
BEGIN
  FOREACH name IN ARRAY names LOOP
    -- Lock first, and check afterwards. Otherwise the end of a cooldown might remove the mark for
    -- limits that another transaction is just storing.
    PERFORM FROM kind_state state WHERE state.kind = name FOR NO KEY UPDATE;

    IF EXISTS (SELECT FROM limits rule WHERE rule.kind = ANY (names))
      OR EXISTS (
        SELECT FROM kind_state state WHERE state.kind = name AND state.cools_until IS NOT NULL)
    THEN
      -- Workers of schema 51 may start more jobs until this transaction commits. So `unmarked` asks
      -- them to call mark_runs again. A higher `needs` is that of a newer release.
      INSERT INTO kind_state AS state (kind, needs, unmarked)
      VALUES (name, {needs.limits}, true)
      ON CONFLICT ON CONSTRAINT kind_state_pkey DO UPDATE
      SET needs = {needs.limits}, unmarked = true
      WHERE state.needs < {needs.limits};
      IF FOUND THEN
        PERFORM mark_runs(ARRAY[name]);
      END IF;
    ELSE
      UPDATE kind_state state
      SET needs = {needs.nothing}
      WHERE state.kind = name AND state.needs = {needs.limits};
    END IF;

    PERFORM wake_workers(name);
  END LOOP;
END
$venturi_mark_limited$;

-- Notifies the workers of a kind when the transaction commits. '*' stands for all kinds.
CREATE OR REPLACE FUNCTION {schema}.wake_workers(kind text) RETURNS void
LANGUAGE sql VOLATILE
AS $venturi_wake_workers$
  SELECT pg_notify(
    -- The channel has the name of the schema, which is second in the caller's `search_path`.
    (current_schemas(false))[2],
    -- Commas and semicolons are the separators of the message, so it can't name a kind with those.
    format('v1;%s;0', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END))
$venturi_wake_workers$;

-- A trigger on `limits` and `kind_state`. The limits or the cooldown of a kind have changed, so it
-- calls mark_limited. It fires for each row, and once more at the end of a DELETE of limits.
CREATE OR REPLACE FUNCTION {schema}.limits_changed() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_limits_changed$
DECLARE
  -- The kinds that this DELETE has already handled. It handles each kind once, because each further
  -- call of mark_limited would read all deleted rows again.
  marked CONSTANT text[] := nullif(current_setting(setting_of_schema('marked'), true), '')::text[];
  name   text;
  names  text[];
BEGIN
  IF TG_LEVEL = 'STATEMENT' THEN
    -- The DELETE has ended.
    PERFORM set_config(setting_of_schema('marked'), '', true);
    RETURN NULL;
  -- 'inherited': move_rules moves a row between the names of one kind, which changes no limit.
  ELSIF current_setting('venturi.declaring', true) = 'inherited'
    OR TG_OP = 'DELETE' AND OLD.kind = ANY (marked)
  THEN
    RETURN NULL;
  ELSIF TG_OP = 'INSERT'
    AND is_loading_dump()
    -- Through JSON, because a row of `kind_state` has no such column.
    AND is_restored((to_jsonb(NEW) ->> 'changed_at')::timestamptz)
  THEN
    -- A dump has the marks, too, and its rows would collide with new ones. An old `changed_at`
    -- alone is not enough to tell, because old limits that are inserted by hand need their marks.
    RETURN NULL;
  ELSIF TG_OP = 'DELETE' THEN
    PERFORM set_config(setting_of_schema('marked'), array_append(marked, OLD.kind)::text, true);
  END IF;

  FOREACH name IN ARRAY array_remove(ARRAY[OLD.kind, NEW.kind], NULL) LOOP
    -- mark_limited may have waited for a deployment that adds a name, and that has not seen this
    -- row. So repeat it until the names stay the same.
    WHILE names IS DISTINCT FROM names_of(name) LOOP
      names := names_of(name);
      PERFORM mark_limited(names);
    END LOOP;
  END LOOP;
  RETURN NULL;
END
$venturi_limits_changed$;

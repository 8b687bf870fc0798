-- Keeps changes of limits and cooldowns apart from changes of a kind's names (names.sql).
--
-- A renamed kind has several names, which are *joined*: they share their limits. When the code
-- drops a former name, workers move its limits to the current name, a few with each heartbeat
-- (moves.sql). The names are *parting* meanwhile, and then the former one is a kind of its own.
--
-- Example: `send_email` drops its former name `mail`, and the last limit has just been moved. If an
-- operator stored `in_all = 5` under `mail` before the two names part, the call would succeed, but
-- the limit would be lost to the kind a moment later.
--
-- So each name has a readers-writer lock. Calls that change limits or cooldowns share it
-- (hold_names). Joining names, moving their rules and parting them take it exclusively
-- (lock_names). They lock all names of the kind, so the shared lock of any one keeps them out.
-- Only a new cooldown of a lane takes no such lock. If it is left behind under the former name, the
-- lane's next job merely gets its own 429.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The key of the advisory lock of a name. It includes the schema, which is second in the caller's
-- `search_path`, because all schemas of a database share the advisory locks.
CREATE OR REPLACE FUNCTION {schema}.name_key(kind text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_name_key$
  SELECT hashtextextended(format('venturi name %L %L', (current_schemas(false))[2], kind), 0)
$venturi_name_key$;

-- Takes the shared lock, and so waits until a change of the kind's names has committed. Returns the
-- names, which stay the same to the end of the transaction.
CREATE OR REPLACE FUNCTION {schema}.hold_names(kind text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_hold_names$
BEGIN
  PERFORM pg_advisory_xact_lock_shared(name_key(kind));
  RETURN names_of(kind);
END
$venturi_hold_names$;

-- The same for the call of an operator, but it fails under a new name that still waits to join its
-- former name. Such a call would miss the limits and cooldowns of the former name.
-- Example: `send_email` is renamed to `notify` while it is still parting from `mail`. Until that is
-- done, a call for `notify` fails, and names a parting name of the kind that works instead.
-- `declaration` has a row for each worker and name, with all names that its code has for the kind.
CREATE OR REPLACE FUNCTION {schema}.hold_joined_names(kind text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_hold_joined_names$
#variable_conflict use_variable
DECLARE
  own    CONSTANT text[] := hold_names(kind);
  former text;
BEGIN
  SELECT min(parting.kind) INTO former
  FROM declaration declared
  LEFT JOIN LATERAL (
    SELECT state.kind
    FROM kind_state state
    WHERE state.kind = ANY (declared.names) AND state.is_parting
    {hint.keep_subquery}) parting ON true
  WHERE declared.kind = kind
    AND EXISTS (
      SELECT FROM worker declarer
      WHERE declarer.name = declared.worker AND declarer.expires_at > now()
      {hint.keep_subquery})
  -- The name waits if each of its live workers declares a parting name, and none of those names is
  -- joined with it.
  HAVING bool_and(coalesce(parting.kind <> ALL (own), false));

  IF former IS NOT NULL THEN
    -- No client retries this error. Its caller may have read the limits under the new name, found
    -- none, and based the new ones on that.
    RAISE invalid_parameter_value USING MESSAGE = format(
      'the name "%s" has not joined "%s" yet; use that name, or try again later', kind, former);
  END IF;
  RETURN own;
END
$venturi_hold_joined_names$;

-- Takes the exclusive locks of these names. It waits for all transactions that change their limits
-- or cooldowns, and keeps out new ones.
CREATE OR REPLACE FUNCTION {schema}.lock_names(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_lock_names$
BEGIN
  PERFORM pg_advisory_xact_lock(name_key(unnest(all_names)));

  -- A change by hand does not call hold_names, but its trigger locks these rows (mark_limited).
  PERFORM
  FROM unnest(all_names) own (kind),
    LATERAL (SELECT FROM kind_state state WHERE state.kind = own.kind FOR NO KEY UPDATE) locked;
END
$venturi_lock_names$;

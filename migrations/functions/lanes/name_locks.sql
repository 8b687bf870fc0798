-- Keeps changes of limits and cooldowns apart from changes of names.

-- The advisory lock of a name. hold_names shares it, and lock_names takes it alone.
CREATE OR REPLACE FUNCTION {schema}.name_key(kind text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_name_key$
  SELECT hashtextextended(format('venturi name %L %L', (current_schemas(false))[2], kind), 0)
$venturi_name_key$;

-- Waits until a change of the kind's names has committed, and returns them. They stay the same to the end of the transaction.
CREATE OR REPLACE FUNCTION {schema}.hold_names(kind text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_hold_names$
BEGIN
  PERFORM pg_advisory_xact_lock_shared(name_key(kind));
  RETURN names_of(kind);
END
$venturi_hold_names$;

-- The same for a call of an operator. Under a new name that waits for its join, it would miss the rules of the former one.
CREATE OR REPLACE FUNCTION {schema}.hold_joined_names(kind text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_hold_joined_names$
#variable_conflict use_variable
DECLARE
  own    CONSTANT text[] := hold_names(kind);
  former text;
BEGIN
  SELECT min(s.kind) INTO former FROM declaration d
  LEFT JOIN LATERAL (SELECT s.kind FROM kind_state s WHERE s.kind = ANY (d.names) AND s.is_parting {hint.keep_subquery}) s ON true
  WHERE d.kind = kind AND EXISTS (SELECT FROM worker w WHERE w.name = d.worker AND w.expires_at > now() {hint.keep_subquery})
  HAVING bool_and(coalesce(s.kind <> ALL (own), false));
  IF former IS NOT NULL THEN
    -- The client must not retry by itself, because its values may come from the wrong limits.
    RAISE invalid_parameter_value USING MESSAGE = format('the name "%s" has not joined "%s" yet; use that name, or try again later', kind, former);
  END IF;
  RETURN own;
END
$venturi_hold_joined_names$;

-- Waits for all that change the limits or the cooldown of these names, and keeps them out.
CREATE OR REPLACE FUNCTION {schema}.lock_names(all_names text[]) RETURNS void
LANGUAGE plpgsql
AS $venturi_lock_names$
BEGIN
  PERFORM pg_advisory_xact_lock(name_key(unnest(all_names)));
  -- A change by hand calls no hold_names, but its trigger locks these rows.
  PERFORM FROM unnest(all_names) n (kind), LATERAL (SELECT FROM kind_state s WHERE s.kind = n.kind FOR NO KEY UPDATE) s;
END
$venturi_lock_names$;

-- The room of whole kinds, in a claim.
--
-- A kind with `in_all(10)` has 9 running jobs. Two claims that count at the same time would both
-- start a tenth. So a claim locks such a kind, and counts in a later statement. It does so only for
-- the kinds that have a job for it.

-- The room of those of the kinds that the worker has capacity for.
--   kinds, ages  a kind, and at the same index the age of a job that waits. Kinds may repeat
CREATE OR REPLACE FUNCTION {schema}.lock_kinds(
  claim {schema}.claim_terms, kinds text[], ages timestamptz[]) RETURNS {schema}.kind_room[]
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_kinds$
BEGIN
  RETURN ARRAY(
    SELECT (
      asked.kind, coalesce(state.names, ARRAY[asked.kind]), asked.cap, claim.capacities[asked.cap],
      (held).permits, (held).starts, (held).free_at, (held).rate)::kind_room
    FROM (
      SELECT given.kind, min(given.age) AS age,
        place_of_room(claim.capacities, array_position(claim.kinds, given.kind)) AS cap
      FROM unnest(kinds, ages) given (kind, age)
      GROUP BY given.kind
      {hint.keep_subquery}) asked
    LEFT JOIN LATERAL (
      SELECT * FROM kind_state stored WHERE stored.kind = asked.kind {hint.keep_subquery}
    ) state ON true
    CROSS JOIN LATERAL (
      SELECT CASE
        WHEN state.kind IS NULL OR (claim.capacities[asked.cap] > 0) IS NOT TRUE THEN NULL
        -- Most kinds have only limits for their lanes, and need no call.
        WHEN num_nonnulls(state.paused_at, state.cools_until, state.names) > 0
          OR state.needs > {needs.limits}
          OR EXISTS (
            SELECT FROM limits rule
            WHERE rule.kind = asked.kind AND rule.lane = ''
              AND num_nonnulls(rule.in_all, rule.kind_starts) > 0
            {hint.keep_subquery})
        THEN lock_kind(asked.kind, since => asked.age, batch => claim.lingers -> asked.kind)
      END
      {hint.keep_subquery}) own (held)
    WHERE claim.capacities[asked.cap] > 0);
END
$venturi_lock_kinds$;

-- Locks a kind if it has a limit or a rate in all, and then asks for its room. If another claim has
-- the lock, the kind has no start, and no time to wait for. The arguments are those of room_at.
CREATE OR REPLACE FUNCTION {schema}.lock_kind(
  of_kind text, since timestamptz, batch json, OUT held {schema}.held_kind)
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_kind$
DECLARE
  names CONSTANT text[] := names_of(of_kind);
  rule  CONSTANT record := rules_of_kind(of_kind, names, clock_timestamp());
  room  record;
BEGIN
  held.names := names;
  IF num_nonnulls(rule.most, (rule.rate).starts) > 0 THEN
    -- The second schema in the search path is venturi's own.
    held.key := hashtextextended(
      format('venturi limits %s %s', (current_schemas(false))[2], names[1]), 0);
    IF NOT pg_try_advisory_xact_lock(held.key) THEN
      held.starts := 0;
      RETURN;
    END IF;
  END IF;

  room := room_at(of_kind, of_lane => '', at => clock_timestamp(), since => since, batch => batch);
  held := (names, held.key, room.permits, room.starts, room.opens_at, room.rate);
END
$venturi_lock_kind$;

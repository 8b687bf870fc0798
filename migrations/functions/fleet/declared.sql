-- No job starts unless the database has the rules of its kind.
--
-- A worker declares its kinds when it starts. The database can lose them at any time, while the
-- worker's connections stay open: its tables are truncated or made anew, a pooler switches to a
-- standby that is behind, or other workers remove this one while it is frozen. So each claim checks
-- in its own transaction. When the check fails, the worker declares its kinds again.

-- Fails unless the worker has its row, these kinds have its declarations, and the rows exist that
-- apply_declarations derives from those. Otherwise it returns true.
CREATE OR REPLACE FUNCTION {schema}.require_declarations(of_worker text, kinds text[])
RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_require_declarations$
DECLARE
  of_kind text;
BEGIN
  FOREACH of_kind IN ARRAY kinds LOOP
    PERFORM FROM declaration said
    WHERE said.kind = of_kind AND said.worker = of_worker
      -- From the end, as in listed_workers, because an old snapshot keeps each heartbeat.
      AND of_worker = (
        SELECT member.name
        FROM worker member
        WHERE member.name <= of_worker
        ORDER BY member.name DESC
        LIMIT 1)
      AND (
        coalesce(said.per_lane, said.in_all, said.lane_starts, said.kind_starts) IS NULL
          AND NOT said.ordered
        OR EXISTS (
            SELECT FROM limits stored
            WHERE stored.kind = of_kind AND stored.lane = '' AND stored.declared)
          AND EXISTS (
            SELECT FROM kind_state own WHERE own.kind = of_kind AND own.needs >= {needs.limits}))
      AND (said.delays IS NULL OR EXISTS (SELECT FROM policy stored WHERE stored.kind = of_kind))
      AND (cardinality(said.names) = 1 OR said.names <@ names_of(of_kind));
    IF NOT FOUND THEN
      RAISE EXCEPTION 'venturi: the database has lost the rules of the kind %',
        quote_literal(of_kind)
        USING ERRCODE = 'VT003', HINT = 'The worker declares them again by itself.';
    END IF;
  END LOOP;
  RETURN true;
END
$venturi_require_declarations$;

-- Lanes that have room, but no job that a claim could take. Their jobs are locked, or they are suspects and the worker runs one already.

-- When to try a lane again whose jobs could not be taken. The end of a row lock is no change, so nothing else would bring it back.
-- The wait grows to a second. The times are rounded, so that one claim tries many lanes.
CREATE OR REPLACE FUNCTION {schema}.retry_at(misses int, at timestamptz) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_retry_at$
DECLARE
  wait CONSTANT interval := interval '4 ms' * 4 ^ least(misses, 4);
BEGIN
  RETURN CASE WHEN misses = 0 THEN at ELSE date_bin(wait, at + wait, 'epoch') END;
END
$venturi_retry_at$;

-- Gives passed lanes their places back, for a claim that may take a suspect. Its cursor then begins there.
-- Otherwise a less urgent suspect would start while these lanes back off, again and again. It recalls several, because some may be locked.
CREATE OR REPLACE FUNCTION {schema}.recall_passed_lanes(INOUT reached {schema}.claim_cursor, claim {schema}.claim_request)
LANGUAGE plpgsql VOLATILE
AS $venturi_recall_passed_lanes$
DECLARE
  passed record;
BEGIN
  FOR passed IN
    SELECT 3 * k.nth::int - 2 + t.priority AS place, t.* FROM unnest(claim.kinds) WITH ORDINALITY k (kind, nth), LATERAL (
      SELECT t.ctid AS tid, t.kind, t.lane, t.priority, t.passed_at FROM turn t
      WHERE t.kind = k.kind AND t.priority >= claim.floor AND t.passed_at IS NOT NULL ORDER BY t.priority, t.passed_at LIMIT 4) t
    WHERE claim.room[k.nth] <> 0
  LOOP
    CONTINUE WHEN NOT lock_lane(passed.kind, names_of(passed.kind), passed.lane);
    UPDATE turn t SET due = t.passed_at, passed_at = NULL WHERE t.ctid = passed.tid;
    IF reached.turns[passed.place] >= date_part('epoch', passed.passed_at) THEN
      reached.turns[passed.place] := date_part('epoch', passed.passed_at);
    END IF;
  END LOOP;
END
$venturi_recall_passed_lanes$;

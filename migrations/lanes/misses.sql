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

-- In each queue, moves a lane that waits with a suspect to the front of the round: the one that was passed most often.
-- Otherwise a less urgent suspect would start while that lane backs off, again and again. Returns true if it has moved any.
CREATE OR REPLACE FUNCTION {schema}.recall_suspects(kinds text[], at timestamptz) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_recall_suspects$
BEGIN
  UPDATE turn t SET due = least(greatest(t.since, 'epoch'), t.checked_at) WHERE t.ctid = ANY (ARRAY(
    SELECT t.ctid FROM unnest(kinds) k (kind), unnest('{0,1,2}'::smallint[]) p (priority), LATERAL (
      SELECT t.ctid, t.lane FROM (
        SELECT t.ctid, t.lane, t.misses, t.since, t.job_ids[1] AS id FROM turn t
        WHERE t.kind = k.kind AND t.priority = p.priority AND t.due BETWEEN at AND at + interval '1024 ms' ORDER BY t.due LIMIT 500) t
      WHERE t.misses > 0 AND (SELECT j.losses > 1 FROM live j WHERE j.id = t.id)
      ORDER BY t.misses DESC, t.since LIMIT 1) t
    WHERE lock_lane(k.kind, names_of(k.kind), t.lane)));
  RETURN FOUND;
END
$venturi_recall_suspects$;

-- Lanes that have capacity and ready jobs, of which a claim can take none. That is a miss.
--
-- Either other transactions have locked the jobs, or they are suspected poison jobs (lost with
-- their worker twice in a row), and the worker runs such a job already.
--
-- Say that a transaction locks the only job of a lane for 10 seconds. If the lane stayed at the
-- front of the round-robin, each claim would try it in vain. If it left the round, nothing would
-- bring it back, because the end of a row lock fires no trigger. So its turn (its entry in the
-- round-robin) moves into the future, with exponential backoff. The lane is tried again at once,
-- then within 16, 64 and 256 ms, and from then on every 1,024 ms.
--
-- README.md explains the terms and the names that all files of this folder use.

-- When to try a lane again after a miss. The time is the next multiple of the wait, so that many
-- lanes become due together, and one claim tries them all.
--   misses  how many misses in a row came before this one
CREATE OR REPLACE FUNCTION {schema}.retry_at(misses int, at timestamptz) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_retry_at$
DECLARE
  wait CONSTANT interval := interval '4 ms' * 4 ^ least(misses, 4);
BEGIN
  RETURN CASE WHEN misses = 0 THEN at ELSE date_bin(wait, at + wait, 'epoch') END;
END
$venturi_retry_at$;

-- Ends the backoff of some lanes, for a claim that may take a suspected poison job. They are the
-- lanes that were missed by a claim which could take no such job. Each gets back its position in
-- the round, which `passed_at` has kept. Otherwise a less urgent suspected job would start while
-- these lanes back off, again and again.
CREATE OR REPLACE FUNCTION {schema}.recall_passed_lanes(claim {schema}.claim_request) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_recall_passed_lanes$
DECLARE
  -- A lane that was missed before this has long been due again, and has its turn soon enough.
  recent CONSTANT timestamptz := clock_timestamp() - interval '1 min';
  passed record;
BEGIN
  FOR passed IN
    SELECT waiting.*
    FROM unnest(claim.kinds) WITH ORDINALITY asked (kind, nth),
      LATERAL (
        SELECT *
        FROM (
          SELECT own.ctid AS tid, own.kind, own.lane, own.priority, own.passed_at
          FROM turn own, {hint.in_index_order}
          WHERE own.kind = asked.kind AND own.checked_at > recent AND own.passed_at IS NOT NULL
            AND own.priority {hint.no_index} >= claim.floor
          ORDER BY own.checked_at DESC
          LIMIT 500) own
        ORDER BY own.priority, own.passed_at
        -- The claim takes only one such job, but some of these lanes or jobs may be locked.
        LIMIT 4) waiting
    -- A negative value is no capacity, but refers to that of another name. See place_of_room.
    WHERE claim.room[asked.nth] <> 0
  LOOP
    CONTINUE WHEN NOT lock_lane(passed.kind, names_of(passed.kind), passed.lane);

    UPDATE turn own
    SET due = own.passed_at, passed_at = NULL
    WHERE own.ctid = passed.tid;
  END LOOP;
END
$venturi_recall_passed_lanes$;

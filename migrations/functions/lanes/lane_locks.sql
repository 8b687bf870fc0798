-- The advisory lock of a lane, which keeps concurrent claims within the lane's limits.
--
-- A lane with `per_lane(2)` has one running job. Two claims that count at the same time would both
-- find one permit free, and three jobs would run. So a claim locks the lane, takes its changes (its
-- rows of `lane_change`), and then counts in a later statement. That count sees what the last
-- holder of the lock has committed, and each write whose change the claim has taken.
--
-- The lock lasts until the commit. A claim never waits for it, but takes another lane.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The key of a lane's lock. A shared lane, whose name begins with a slash, has the same key for all
-- kinds. '0' is the character after '/'. The seed is the OID of the table `turn`, so that two
-- schemas in one database have different keys.
CREATE OR REPLACE FUNCTION {schema}.lane_key(kind text, lane text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_lane_key$
  SELECT hashtextextended(lane, hashtextextended(
    CASE WHEN lane >= '/' COLLATE "C" AND lane < '0' COLLATE "C" THEN '' ELSE kind END,
    'turn'::regclass::oid::bigint))
$venturi_lane_key$;

-- Tries to lock a lane, and never waits. Returns true if this transaction has the lock.
--   names  all names of a renamed kind. NULL: the kind has only one
CREATE OR REPLACE FUNCTION {schema}.lock_lane(kind text, names text[], lane text) RETURNS boolean
LANGUAGE sql VOLATILE
AS $venturi_lock_lane$
  SELECT CASE
    WHEN names IS NULL THEN pg_try_advisory_xact_lock(lane_key(kind, lane))
    ELSE lock_under_names(names, lane)
  END
$venturi_lock_lane$;

-- Tries to lock a lane under each name of its kind, and returns true if it gets all these locks.
-- It is a function of its own, because its subquery would keep the server from inlining lock_lane.
CREATE OR REPLACE FUNCTION {schema}.lock_under_names(names text[], lane text) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_lock_under_names$
BEGIN
  RETURN NOT EXISTS (
    SELECT FROM unnest(names) name (kind)
    WHERE NOT pg_try_advisory_xact_lock(lane_key(name.kind, lane)));
END
$venturi_lock_under_names$;

-- What the terms of a claim mean for a single kind or job. The server inlines all these functions.

-- The index in `room` that has the worker's capacity for its nth name. The names of a kind with a
-- cap share one capacity, and a value of -n refers to that of the nth name. In {5, 8, -1}, the
-- first and the third name may take 5 jobs together.
CREATE OR REPLACE FUNCTION {schema}.place_of_room(room int[], nth int) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_place_of_room$
  SELECT CASE WHEN room[nth] < 0 THEN -room[nth] ELSE nth END
$venturi_place_of_room$;

-- The priority by which a claim sorts a job that was created at `age`. Lower comes first. A job
-- with a priority boost gets -2 or -1, so it comes before the priorities 0 to 2.
CREATE OR REPLACE FUNCTION {schema}.urgency_in(
  claim {schema}.claim_terms, priority smallint, age timestamptz) RETURNS int
LANGUAGE sql IMMUTABLE
AS $venturi_urgency_in$
  SELECT CASE
    WHEN claim.boost_floor BETWEEN 1 AND priority AND age < claim.passed_at THEN priority - 3
    ELSE priority
  END
$venturi_urgency_in$;

-- The lot that a kind has drawn in this claim. The lowest goes first. The draw 0 gives all kinds
-- the same lot, so a worker begins with the kind that has waited longest.
CREATE OR REPLACE FUNCTION {schema}.lot_of(claim {schema}.claim_terms, name text) RETURNS bigint
LANGUAGE sql IMMUTABLE
AS $venturi_lot_of$
  SELECT CASE WHEN claim.draw = 0 THEN 0 ELSE hashtextextended(name, claim.draw) END
$venturi_lot_of$;

-- False if the claim has to leave a ready job alone. The other arguments are columns of that job.
CREATE OR REPLACE FUNCTION {schema}.may_take(
  claim {schema}.claim_terms, id bigint, kind text, losses smallint, visible_at timestamptz,
  unreadable_since timestamptz, unreadable_by text[], unreadable_until timestamptz)
RETURNS boolean
LANGUAGE sql STABLE
AS $venturi_may_take$
  SELECT id <> ALL (claim.skip)
    AND (claim.takes_suspect OR losses < {losses.of_suspect})
    AND ((visible_at = unreadable_since) IS NOT TRUE
      OR NOT leaves_to_others(claim.worker, kind, unreadable_by, unreadable_until))
$venturi_may_take$;

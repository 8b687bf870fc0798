-- The round-robin of lanes, which keeps a lane with many jobs from holding up the others.
--
-- Each queue (the jobs of one kind and priority) has its own round. A turn, a row of the table
-- `turn`, is the entry of a lane in that round. Claims take the turns in the order of `due`:
--
--   in the past    the lane may start a job. The earliest turn goes first
--   in the future  the lane waits for its rate, cools down, or backs off (../claim/turns.sql)
--   NULL           the lane is full or empty. No claim reads it until a change comes (changes.sql)
--
-- Lanes A, B and C are due at 10:00:01, 10:00:02 and 10:00:03. A claim for two jobs at 10:00:05
-- takes one of A and one of B, and makes both due at 10:00:05. So C is next, however many old jobs
-- A has. If that job has filled A, its turn gets NULL instead. So 10,000 full lanes cost a claim
-- nothing, where a walk from lane to lane would have to count each of them.
--
-- Only the holder of a lane's lock writes its turns (lane_locks.sql). A lane has one turn for each
-- kind and priority. Lookups still say `ORDER BY checked_at DESC LIMIT 1`, so that they find the
-- current row before the deleted versions that an old snapshot keeps.
--
-- README.md explains the terms and the names that all files of this folder use.

-- The turn of a lane for one priority, if it has one.
CREATE OR REPLACE FUNCTION {schema}.turn_of(of_kind text, of_lane text, of_priority smallint)
RETURNS TABLE (tid tid, due timestamptz, since timestamptz, next_by timestamptz, misses smallint)
LANGUAGE sql STABLE
AS $venturi_turn_of$
  SELECT own.ctid, own.due, own.since, own.next_by, own.misses
  FROM turn own
  WHERE own.lane = of_lane AND own.kind = of_kind AND own.priority = of_priority
  ORDER BY own.checked_at DESC
  LIMIT 1
$venturi_turn_of$;

-- The kinds that have turns in a shared lane. It is a loose index scan, with one lookup for each
-- kind, where DISTINCT would read all entries of the lane.
CREATE OR REPLACE FUNCTION {schema}.kinds_in_lane(lane text) RETURNS text[]
LANGUAGE plpgsql STABLE
AS $venturi_kinds_in_lane$
#variable_conflict use_variable
BEGIN
  RETURN ARRAY(
    WITH RECURSIVE sharers (kind) AS (
      (SELECT own.kind FROM turn own WHERE own.lane = lane ORDER BY own.kind DESC LIMIT 1)
      UNION ALL
      SELECT next.kind
      FROM sharers previous,
        LATERAL (
          SELECT own.kind
          FROM turn own
          WHERE own.lane = lane AND own.kind < previous.kind
          ORDER BY own.kind DESC
          LIMIT 1) next)
    SELECT sharer.kind FROM sharers sharer);
END
$venturi_kinds_in_lane$;

-- The turns of a lane for all priorities. If its name begins with a slash, all kinds share the
-- lane, and it returns the turns of all of them.
CREATE OR REPLACE FUNCTION {schema}.turns_in_lane(of_kind text, of_lane text)
RETURNS TABLE (
  tid tid, kind text, priority smallint, due timestamptz, since timestamptz,
  running_since timestamptz, rules_hash bigint)
LANGUAGE sql STABLE
AS $venturi_turns_in_lane$
  SELECT latest.*
  FROM (
    SELECT sharer.kind, unnest('{0,1,2}'::smallint[]) AS priority
    FROM (
      SELECT unnest(CASE WHEN of_lane ^@ '/' THEN kinds_in_lane(of_lane) ELSE ARRAY[of_kind] END)
    ) sharer (kind)) queue
  CROSS JOIN LATERAL (
    SELECT own.ctid, own.kind, own.priority, own.due, own.since, own.running_since, own.rules_hash
    FROM turn own
    WHERE own.lane = of_lane AND own.kind = queue.kind AND own.priority = queue.priority
    ORDER BY own.checked_at DESC
    LIMIT 1) latest
$venturi_turns_in_lane$;

-- The `rules_hash` of a turn: a hash of the names of its kind, and of whether its lanes are
-- ordered. NULL: one name, and no order. A turn's `running_since`, the lower bound for counts, is
-- only valid while this hash is the same, because under other rules it did not cover the same jobs.
CREATE OR REPLACE FUNCTION {schema}.hash_of_rules(names text[], ordered boolean) RETURNS bigint
LANGUAGE sql IMMUTABLE
AS $venturi_hash_of_rules$
  SELECT CASE
    WHEN ordered OR names[2] IS NOT NULL THEN hash_array_extended(names, (ordered IS TRUE)::int)
  END
$venturi_hash_of_rules$;

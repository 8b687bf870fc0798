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
CREATE OR REPLACE FUNCTION {schema}.latest_turn(of_kind text, of_lane text, of_priority smallint)
RETURNS TABLE (due timestamptz, since timestamptz)
LANGUAGE sql STABLE
AS $venturi_latest_turn$
  SELECT own.due, own.since
  FROM turn own
  WHERE own.lane = of_lane AND own.kind = of_kind AND own.priority = of_priority
  ORDER BY own.checked_at DESC
  LIMIT 1
$venturi_latest_turn$;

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

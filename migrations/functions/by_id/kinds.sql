-- The limits of a whole kind, in a claim by ID.
--
-- A kind may run 10 jobs in all, 8 are running, and 3 new ones are announced. The claim may start 2
-- of them, but only under the lock of the kind, or two workers would each take those 2 permits. And
-- if older jobs wait for a permit, it starts none, because the new ones would overtake them.

-- How much capacity a kind has for announced jobs. It never waits for the lock of the kind.
--   is_unblocked   the worker knows of no waiting job. Otherwise any capacity under a limit or a
--                  rate in all belongs to those that wait
CREATE OR REPLACE FUNCTION {schema}.room_for_named(job {schema}.named_job, is_unblocked boolean)
RETURNS {schema}.held_kind
LANGUAGE plpgsql VOLATILE
AS $venturi_room_for_named$
DECLARE
  held held_kind;
BEGIN
  IF is_unblocked THEN
    RETURN lock_kind(job.kind, since => job.created_at, batch => NULL);
  END IF;

  -- Without such a rule, `permits` stays NULL: any number.
  held.names := ARRAY[job.kind];
  SELECT 0 INTO held.permits
  FROM limits_of(held.names, of_lane => '') rule
  WHERE coalesce(rule.in_all, rule.kind_starts) IS NOT NULL;
  RETURN held;
END
$venturi_room_for_named$;

-- Counts jobs that are about to start for the rates of their kinds. Returns the time at which they
-- start.
--   held   from lock_kind, in the order of `kinds`
CREATE OR REPLACE FUNCTION {schema}.count_named(
  ids bigint[], kinds text[], held {schema}.held_kind[], OUT at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_count_named$
DECLARE
  jobs record;
  kind held_kind;
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  -- The caller has the locks of the kinds, so starts are counted in the order of their times.
  at := clock_timestamp();

  FOR jobs IN
    SELECT job.kind, array_agg(job.id) AS ids, min(job.created_at) AS since
    FROM live job
    WHERE job.id = ANY (ids)
    GROUP BY job.kind
    ORDER BY job.kind
  LOOP
    kind := held[array_position(kinds, jobs.kind)];
    IF kind.starts IS NOT NULL THEN
      ignored := count_starts(
        kind.names, lane => '', rate => kind.rate, jobs => cardinality(jobs.ids),
        since => jobs.since, at => at);
    END IF;
  END LOOP;
END
$venturi_count_named$;

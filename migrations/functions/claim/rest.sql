-- Step 9 of a claim: what it has left.
--
-- A worker asks for 10 jobs and gets 3. Perhaps no job is left. Perhaps a rate allows the next
-- start in 200 ms, or the claim has only checked some of the lanes. No notification will announce
-- such jobs again, so without an answer the worker would have to claim in a loop.

-- Sorts the queues by what their work waits for.
--   unsure       only the queues of these kinds count
--   rooms        the room that the kinds had before this claim
--   taken        its jobs
-- Returns their kinds, with NULL for an empty list:
--   ready_kinds  they have changes that no claim has taken, or jobs that may start now. The empty
--                kind stands for the shared lanes
--   full_kinds   their jobs wait for the end of a run
--   timed_kinds  they wait for a rate or a cooldown, or a lane backs off. For each of them:
--     opens_in   the seconds until that ends
--     gaps       the seconds between two starts, if it is the rate of the whole kind
CREATE OR REPLACE FUNCTION {schema}.find_rest(
  queues {schema}.queue_head[], unsure text[], rooms {schema}.kind_room[], taken {schema}.offer[],
  at timestamptz,
  OUT ready_kinds text[], OUT full_kinds text[], OUT timed_kinds text[],
  OUT opens_in double precision[], OUT gaps double precision[])
LANGUAGE plpgsql VOLATILE
AS $venturi_find_rest$
BEGIN
  SELECT
    array_agg(head.kind) FILTER (
      WHERE head.first_change IS NOT NULL
        OR own.has_job AND NOT own.is_full AND kind.opens_at IS NULL),
    array_agg(head.kind) FILTER (WHERE own.has_job AND own.is_full),
    array_agg(head.kind) FILTER (WHERE next.at IS NOT NULL),
    -- Subtracted as numbers, because the time may be infinite.
    array_agg(date_part('epoch', next.at) - date_part('epoch', clock_timestamp()))
      FILTER (WHERE next.at IS NOT NULL),
    array_agg(
      CASE WHEN next.at = kind.opens_at THEN (room.rate).period / nullif((room.rate).starts, 0) END)
      FILTER (WHERE next.at IS NOT NULL)
  INTO ready_kinds, full_kinds, timed_kinds, opens_in, gaps
  FROM unnest(queues) head
  LEFT JOIN unnest(rooms) room ON room.kind = head.kind
  CROSS JOIN LATERAL (
    SELECT count(*)
    FROM unnest(taken) job
    WHERE num_nonnulls(room.permits, room.starts) > 0 AND job.name = room.names[1]) started (jobs)
  CROSS JOIN LATERAL (
    SELECT
      -- A job that has come during this claim will be announced. If it counted here, a steady
      -- stream would never let the claims end.
      head.is_open AND (
        head.due_until IS NOT NULL
        OR (head.first_job NOT BETWEEN statement_timestamp() AND clock_timestamp()) IS TRUE),
      (room.permits <= started.jobs) IS TRUE
  ) own (has_job, is_full)
  CROSS JOIN LATERAL (
    SELECT CASE
      WHEN room.starts IS NULL OR started.jobs = 0 THEN room.opens_at
      WHEN NOT own.is_full THEN
        (room_in_rate(room.names, lane => '', rate => room.rate, since => at, at => at)).free_at
    END
    {hint.keep_subquery}) kind (opens_at)
  CROSS JOIN LATERAL (
    SELECT CASE
      WHEN own.has_job THEN kind.opens_at
      WHEN head.first_turn IS NOT NULL AND head.due_until IS NULL
        THEN greatest(kind.opens_at, head.first_turn)
    END) next (at)
  WHERE head.kind = ANY (unsure);
END
$venturi_find_rest$;

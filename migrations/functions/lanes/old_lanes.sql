-- Which queue a claim through lanes serves first. A queue is the jobs of one kind and priority.
--
-- Among queues of one priority, the one with the oldest job that may start goes first. But a claim
-- reads only the first turn of each queue (the lane at the front of its round-robin), and the
-- oldest job may be in a lane further back.
--
-- Kind A has a lane with jobs from 9:00, and ahead of it in the round 8 lanes with jobs from 9:10.
-- Kind B has a backlog from 9:05. By its first turn, A looks younger than B. So its round would
-- stand still, and the jobs from 9:00 would wait for all of B's backlog.
--
-- No index has the turns by age. So find_old_lanes reads ahead in the rounds, and keeps what it
-- finds in the worker's cursor. rank_queues then counts A as from 9:00, until that lane is served.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Looks for the oldest lane of each queue in the next 500 due turns, which the queues share evenly.
-- If that lane is older than the head of its queue, the cursor gets its age and its due time.
--   want  the worker's free slots
--
-- The cost is amortized. `unpaid` grows by the turns that a search has read, and each slot of a
-- claim pays for 10 turns. The next search waits until the last one is paid. So rounds of up to 10
-- lanes are searched by each claim, and long ones once in 50 slots.
CREATE OR REPLACE FUNCTION {schema}.find_old_lanes(
  INOUT reached {schema}.claim_cursor, queues {schema}.claim_queue[], want int, at timestamptz)
LANGUAGE plpgsql STABLE
AS $venturi_find_old_lanes$
DECLARE
  oldest record;
BEGIN
  IF coalesce(reached.unpaid, 0) <= 0 THEN
    reached.unpaid    := 0;
    reached.old_ages  := NULL;
    reached.old_turns := NULL;

    FOR oldest IN
      SELECT queue.queue_index, queue.age, best.*
      FROM unnest(queues) queue,
        LATERAL (
          SELECT ahead.since, ahead.due, count(*) OVER () AS turns
          FROM (
            SELECT own.since, own.due
            FROM due_turns(queue.kind, queue.priority, queue.first_turn, at) own
            LIMIT 500 / cardinality(queues)) ahead
          -- Of lanes with the same age, take the last. The age then applies until all are served.
          ORDER BY ahead.since, ahead.due DESC
          LIMIT 1) best
      WHERE queue.age IS NOT NULL
    LOOP
      reached.unpaid := reached.unpaid + oldest.turns;
      IF oldest.since < oldest.age THEN
        reached.old_ages[oldest.queue_index]  := date_part('epoch', oldest.since);
        reached.old_turns[oldest.queue_index] := date_part('epoch', oldest.due);
      END IF;
    END LOOP;
  END IF;

  -- 50 slots pay for the longest search. choose_by_turns corrects this for slots that get no job.
  reached.unpaid := reached.unpaid - 10 * least(want, 50);
END
$venturi_find_old_lanes$;

-- Returns the queues that have a job to start, by priority and then by their oldest known job. That
-- job's age replaces the `age` of each queue.
--   favour  the less urgent jobs that get a priority boost in this claim
CREATE OR REPLACE FUNCTION {schema}.rank_queues(
  favour {schema}.claim_favour, queues {schema}.claim_queue[], reached {schema}.claim_cursor,
  at timestamptz)
RETURNS {schema}.claim_queue[]
LANGUAGE plpgsql STABLE
AS $venturi_rank_queues$
BEGIN
  RETURN ARRAY(
    SELECT (
      aged.queue_index, aged.kind, aged.priority, aged.names, aged.limited,
      aged.first_change, aged.first_turn, aged.first_job,
      aged.oldest  -- age
    )::claim_queue
    FROM (
      SELECT queue.*,
        -- The names of a renamed kind have one round. So each gets the oldest age of all those that
        -- have a due turn, and then the earlier turn decides between them.
        least(
          queue.age,
          min(least(queue.age, old_lane.since)) FILTER (WHERE queue.first_turn <= at) OVER kind
        ) AS oldest
      FROM unnest(queues) queue,
        LATERAL (
          -- The lane that find_old_lanes has found counts until the round has passed its turn.
          SELECT CASE
            WHEN queue.first_turn <= to_timestamp(reached.old_turns[queue.queue_index])
            THEN to_timestamp(reached.old_ages[queue.queue_index])
          END) old_lane (since)
      WHERE queue.age IS NOT NULL
      WINDOW kind AS (PARTITION BY queue.priority, coalesce(queue.names[1], queue.kind))) aged
    ORDER BY urgency(favour, aged.priority, aged.oldest), aged.oldest, aged.first_turn);
END
$venturi_rank_queues$;

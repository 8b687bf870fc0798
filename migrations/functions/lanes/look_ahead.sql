-- What a claim through lanes tells its worker when it could not fill all slots.
--
-- A worker asks for 10 jobs and gets 3. Perhaps no job is left. Perhaps a rate allows the next
-- start in 200 ms, or the claim has only checked some of the lanes. No notification will announce
-- such jobs again. Without an answer, the worker would have to claim in a loop, or leave them until
-- its next poll. A queue is the jobs of one kind and priority.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Finds out what work a partial claim has left behind.
--   queues, room  as survey_queues returns them
--   kinds         the capacity of each kind before this claim, from hold_kind
--   taken         the jobs of this claim
-- Returns
--   has_rest      there are changes that no claim has taken, or jobs that may start now
--   free_at       when a rate allows the next start, or a lane or a locked kind is tried again
CREATE OR REPLACE FUNCTION {schema}.look_ahead(
  claim {schema}.claim_request, queues {schema}.claim_queue[], room int[],
  kinds {schema}.held_kind[], taken {schema}.claim_offer[], at timestamptz,
  OUT has_rest boolean, OUT free_at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_look_ahead$
DECLARE
  queue claim_queue;
  kind  held_kind;
  jobs  int;
  opens timestamptz;
BEGIN
  has_rest := false;
  FOREACH queue IN ARRAY queues LOOP
    has_rest := has_rest OR queue.first_change IS NOT NULL;

    -- Skip a queue that has no turn, and either no job or one that has come during this claim. That
    -- job will be announced. If it counted here, a steady stream would never let the searches end.
    CONTINUE WHEN queue.first_turn IS NULL
      AND (queue.first_job NOT BETWEEN statement_timestamp() AND clock_timestamp()) IS NOT TRUE;

    -- `(queue_index + 2) / 3` is the index of a queue's kind. Count the jobs that use the same
    -- capacity of the worker: those of all priorities, and of all names that share a cap.
    kind := kinds[(queue.queue_index + 2) / 3];
    jobs := (
      SELECT count(*)
      FROM unnest(taken) offer
      WHERE place_of_room(claim.room, (offer.queue_index + 2) / 3)
        = place_of_room(claim.room, (queue.queue_index + 2) / 3));

    IF least(room[queue.queue_index], kind.permits) <= jobs THEN
      -- The worker or the kind is full, so another claim would get nothing of this queue now.
      free_at := least(free_at, kind.free_at);
    ELSE
      -- When the rate of the whole kind allows a start. NULL: it does now, or there is no rate.
      opens := CASE
        WHEN kind.starts IS NOT NULL THEN
          (room_in_rate(kind.names, lane => '', rate => kind.rate, since => at, at => at)).free_at
      END;
      has_rest := has_rest OR opens IS NULL AND queue.age IS NOT NULL;
      -- A lane waits for both that rate and its turn. Without an age, the turn was not due when the
      -- queues were read. It may be due by now, so it counts even if it is in the past.
      free_at := least(free_at, greatest(opens, CASE
        WHEN queue.age IS NULL OR opens IS NULL AND queue.first_turn > at THEN queue.first_turn
      END));
    END IF;
  END LOOP;
END
$venturi_look_ahead$;

-- The kinds in which a claim has left work, so that the worker tries only those again. An empty
-- name stands for the shared lanes.
--   start  not used. The statements of released workers pass it
CREATE OR REPLACE FUNCTION {schema}.waiting_kinds(
  claim {schema}.claim_request, start text) RETURNS text[]
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_waiting_kinds$
BEGIN
  RETURN ARRAY(
    SELECT queue.kind
    FROM survey_queues(claim, clock_timestamp()) heads,
      unnest(heads.queues) queue);
END
$venturi_waiting_kinds$;

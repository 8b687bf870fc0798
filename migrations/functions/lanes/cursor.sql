-- The cursor of a worker: where its next claim through lanes can begin to read the indexes.
--
-- A claim reads changes, turns and jobs from the oldest on, and those are the rows that claims
-- delete. While an old snapshot is open, such as that of pg_dump, the indexes keep their entries.
-- After 10 minutes at 1,000 jobs a second, each claim would step over 600,000 entries before the
-- first current one. So a claim returns a lower bound for each scan, and the worker passes these
-- to its next claim, as in keyset pagination.
--
-- A row may commit late, with a key below its bound. A change (a note that a lane needs a check)
-- is never missed that way, because its key is its transaction ID, and the cursor accounts for all
-- open transactions. A turn or a job can be missed, because its key is a time. So the worker makes
-- a claim without the cursor from time to time.
--
-- README.md explains the terms and the names that all files of this folder use.

-- Moves the cursor up to the heads of the queues that survey_queues has found.
--   queue_count  how many queues the claim has, with the empty ones
--   before       a snapshot from before that read. It has the transactions that the read may have
--                missed
--   at           when that read began
CREATE OR REPLACE FUNCTION {schema}.advance_cursor(
  INOUT reached {schema}.claim_cursor, queue_count int, queues {schema}.claim_queue[],
  before txid_snapshot, at timestamptz)
LANGUAGE plpgsql VOLATILE
AS $venturi_advance_cursor$
DECLARE
  -- The cursor lists the three oldest open transactions, so that a long one, such as an import,
  -- does not hold the bound back. Each costs a lookup in each queue. The bound stops at the fourth.
  open    CONSTANT bigint[] := ARRAY(SELECT txid_snapshot_xip(before) LIMIT 4);
  -- This transaction may store changes, too, and its own snapshot does not list it as open.
  horizon CONSTANT bigint := least(open[4], txid_snapshot_xmax(before), txid_current_if_assigned());
  -- Most transactions commit within 50 ms.
  recent  CONSTANT double precision := date_part('epoch', at) - 0.05;
  -- The bounds of an empty queue.
  changes bigint[]           := array_fill(horizon, ARRAY[queue_count]);
  turns   double precision[] := array_fill(recent, ARRAY[queue_count]);
  jobs    double precision[] := turns;
  queue   claim_queue;
BEGIN
  FOREACH queue IN ARRAY queues LOOP
    changes[queue.queue_index] := least(horizon, queue.first_change);
    turns[queue.queue_index]   := least(recent, date_part('epoch', queue.first_turn));
    jobs[queue.queue_index]    := least(recent, date_part('epoch', queue.first_job));
  END LOOP;

  reached := (
    changes, open[:3], turns, jobs,
    reached.laneless, reached.old_ages, reached.old_turns, reached.unpaid);
END
$venturi_advance_cursor$;

-- settle: store the results of any number of finished runs, and say what became of each. It may be sent again.
--   $1 worker text  $2 ids bigint[] ascending  $3 runs int[] (run_count as claimed)
--   $4 outcomes smallint[]  3 completed 4 dead 5 cancelled | 6 retried 7 paused 8 released
--   $5 delays float8[]      seconds until it may run again (6, 7; 0: ready at once)
--   $6 notes text[]  $7 attachments json[]  $8 carries json[] (stored by 4, 6, 7; NULL: keep the stored one)
--   $9 discard bool         delete completed jobs, with payload and journal, instead of keeping them in finished
--   $10 unstarted bool[]    the handler never began, so the job keeps its deadline
--   $11 waits json[]        what a paused job waits for
--   $12 suspects bool[]     the job becomes a suspect, as claim.sql has them
--   $13 deferred bool[]     its error has named the delay, so no duplicate ends it
--   $14 batch_limits int[]  the most jobs in its next batch (6, 7; NULL: any number)
--   $15 spared bool[]       the retry does not count as a failure
--   $16 resets bool[]       the earlier failures no longer count (6, 7, 8)
--   $17 next_kinds text[]  $18 next_payloads json[]  $19 next_lanes text[]   the successor of a completed job (NULL: none).
--     None of its children may be in the input.
-- A job that someone asked to cancel ends as cancelled, unless its run has completed without a successor.
-- Rows: one per run of the input: job, run, successor (if this statement has stored one), unread (of all completed jobs, as parts/unread.sql),
--   freed_kinds (the kinds whose jobs may wait in the lanes of any of these runs), answer
--   0 accepted
--   1 refused: the claim is not this worker's any more, and its result was never stored
--   2 busy: this worker still has the claim, but another transaction holds the row; try again later
--   3 landed: an earlier attempt, whose reply was lost, has stored exactly this result
--   4 completed: the run has completed its job itself, in a transaction of its handler. That stands.
--   5 cancelled: instead of 0 or 3, when the job has ended as cancelled
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input; never waits, so it forms no cycles with renew and recover.
-- Index: live_pkey, then TIDs; finished_pkey and journal_run only for what was not accepted.
-- Writes finished (the row is the last journal entry) or journal (earlier runs).
-- Trap: OFFSET 0 keeps the planner of PostgreSQL 18 from answering EXISTS by hashing all of a table.
-- Trap: a renewal may change a row between snapshot and lock. The row then has a newer ctid, which this statement cannot see. It
--   stays locked, unchanged, and busy. hand_over would see it, and store a successor for each attempt.
-- Rows that were written by hand may have more failures than runs, an entry for the run already, or an id that is in finished as
-- well. Such a job fails no other, because of least(), greatest() and ON CONFLICT. The older entry stays. If finished has the id
-- already, the result goes to the journal.
WITH result AS MATERIALIZED (
  SELECT r.*, r.outcome > 3 OR r.next_kind IS NOT NULL AS obeys_cancel
  FROM unnest($2::bigint[], $3::int[], $4::smallint[], $5::float8[], $6::text[], $7::json[], $8::json[], $10::bool[],
              $11::json[], $12::bool[], $13::bool[], $14::int[], $15::bool[], $16::bool[], $17::text[], $18::json[], $19::text[])
    r (id, run_count, outcome, delay, note, attachment, carry, unstarted, waits, suspect, deferred, batch_limit, spared, resets, next_kind,
       next_payload, next_lane)),
locked AS MATERIALIZED (
  SELECT l.ctid AS tid, r.*,
         (r.outcome = 6 AND NOT r.spared)::int AS failed,
         CASE WHEN r.obeys_cancel AND l.cancel_requested_at IS NOT NULL THEN 5 ELSE r.outcome END AS event
  FROM result r
  CROSS JOIN LATERAL (
    SELECT l.ctid, l.* FROM "venturi".live l
    WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = 2
    FOR UPDATE SKIP LOCKED) l),
handed AS MATERIALIZED (
  SELECT l.*, l.next_kind IS NOT NULL AND l.event = 3 AS continues,
    CASE WHEN l.next_kind IS NOT NULL AND l.event = 3
        AND l.tid = (SELECT seen.ctid FROM "venturi".live seen WHERE seen.id = l.id)
      THEN "venturi".hand_over(l.id, l.next_kind, l.next_payload, $9::bool, l.next_lane) END AS successor
  FROM locked l),
held AS MATERIALIZED (SELECT h.* FROM handed h WHERE h.successor IS NOT NULL OR NOT h.continues),
gone AS (
  DELETE FROM "venturi".live j USING held h WHERE h.event <= 5 AND j.ctid = h.tid
  RETURNING j.*, h.event AS status, h.event AS outcome, (h.event = 4)::int AS failed,
    CASE h.event WHEN 4 THEN h.carry END AS new_carry, coalesce(h.note, 'continued as job ' || h.successor) AS note, h.attachment,
    h.continues),
stored AS (
  -- Stores the jobs that `gone` has taken out of live. Beside their columns it has these:
  --   status, outcome      as in finished
  --   failed int           1 if this end is a failure
  --   new_carry json       NULL: the carry stays
  --   note, attachment     of the last run
  -- kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows are the columns that a job takes along as they are, from live to finished and back.
  -- Rows that were written by hand may have more failures than runs, or values that no CHECK lets in. Such a job fails no other,
  -- because of least(), greatest() and coalesce().
  -- It takes statement_timestamp(), because in a long transaction of the caller now() would be its beginning.
  INSERT INTO "venturi".finished (id, created_at, visible_at, finished_at, run_count, failure_count,
    priority, status, outcome, claimed_by, claimed_at, carry, note, attachment, is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows)
  SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, failed),
    greatest(least(failure_count, run_count - failed), 0) + failed,
    greatest(least(priority, 2), 0), status, outcome, claimed_by, claimed_at, coalesce(new_carry, carry), note, attachment,
    is_cancelled_alone, kind, dedup_key, payload, trace, lane, parent, unique_key, origins, follows
  FROM gone
  WHERE status > 3 OR NOT $9::bool
  ON CONFLICT DO NOTHING
  RETURNING id),
bodies AS (
  DELETE FROM "venturi".payload p WHERE $9::bool AND p.job_id = ANY (ARRAY(SELECT g.id FROM gone g WHERE g.status = 3))),
entries AS (
  DELETE FROM "venturi".journal e
  WHERE $9::bool AND e.job_id = ANY (ARRAY(SELECT g.id FROM gone g WHERE g.status = 3 AND NOT g.continues))),
back AS (
  UPDATE "venturi".live j SET
    state            = CASE WHEN h.event < 8 AND h.delay > 0 THEN 1 ELSE CASE WHEN lane > '' THEN -1 ELSE 0 END END,
    visible_at       = clock_timestamp() + make_interval(secs => CASE WHEN h.event < 8 THEN h.delay ELSE 0 END),
    failure_count    = CASE WHEN h.resets THEN 0 ELSE greatest(least(j.failure_count, j.run_count - h.failed), 0) END + h.failed,
    carry            = CASE WHEN h.event < 8 THEN coalesce(h.carry, j.carry) ELSE j.carry END,
    losses           = CASE WHEN h.suspect THEN greatest(j.losses, 2) WHEN h.event < 8 THEN 0 ELSE j.losses END,
    deferred_run     = CASE WHEN h.deferred THEN j.run_count END,
    batch_limit      = CASE WHEN h.event < 8 THEN h.batch_limit ELSE j.batch_limit END,
    start_by         = CASE WHEN h.unstarted THEN j.start_by END,
    claimed_by       = NULL,
    claim_expires_at = NULL
  FROM held h
  WHERE h.event >= 6 AND j.ctid = h.tid
  RETURNING j.id, j.run_count, j.claimed_at, h.event, h.note, h.attachment, h.waits),
noted AS (
  INSERT INTO "venturi".journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment, waits)
  SELECT id, greatest(run_count, 0), event, $1::text, claimed_at, note, attachment, waits::jsonb FROM back
  UNION ALL
  SELECT id, greatest(run_count, 0), status, $1::text, claimed_at, note, attachment, NULL FROM gone
  WHERE (status > 3 OR NOT $9::bool) AND id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING),
answered AS MATERIALIZED (
  SELECT r.id, r.run_count, r.outcome, r.next_kind IS NOT NULL AS continues, coalesce(
    CASE WHEN (r.id, r.run_count) IN (SELECT id, run_count FROM gone WHERE status = 5) THEN 5
         WHEN (r.id, r.run_count) IN (SELECT id, run_count FROM gone UNION ALL SELECT id, run_count FROM back) THEN 0
         WHEN EXISTS (
           SELECT 1 FROM "venturi".live l
           WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text AND l.state + 0 = 2 OFFSET 0) THEN 2
    END,
    (SELECT CASE WHEN f.outcome = 5 AND r.obeys_cancel THEN 5
                 WHEN f.outcome = r.outcome THEN 3
                 WHEN f.outcome = 3 THEN 4 END
     FROM "venturi".finished f WHERE f.id = r.id AND f.run_count = r.run_count AND f.claimed_by = $1::text),
    (SELECT CASE WHEN e.event = 5 AND r.obeys_cancel THEN 5
                 WHEN e.event = r.outcome THEN 3
                 WHEN e.event = 3 THEN 4 END
     FROM "venturi".journal e WHERE e.job_id = r.id AND e.run_no = r.run_count AND e.claimed_by = $1::text),
    -- Nothing is left of a job that was discarded.
    CASE WHEN $9::bool AND r.outcome = 3 AND NOT EXISTS (SELECT 1 FROM "venturi".live l WHERE l.id = r.id OFFSET 0)
           AND NOT EXISTS (SELECT 1 FROM "venturi".finished f WHERE f.id = r.id OFFSET 0) THEN 3 END,
    1)::smallint AS answer
  FROM result r)
SELECT a.id AS job, a.run_count AS run, a.answer,
  CASE WHEN a.continues THEN (SELECT h.successor FROM held h WHERE h.id = a.id LIMIT 1) END AS successor, (
  SELECT
    -- An aggregate over the completed jobs `done`: bigint[], as the function conclude_signals has it. It has to be read before their journals
    -- are deleted. Plain jobs have no journal, so one probe for the range of their IDs mostly spares them the call.
    CASE WHEN EXISTS (SELECT 1 FROM "venturi".journal e WHERE e.job_id BETWEEN min(done.id) AND max(done.id) OFFSET 0)
         THEN "venturi".conclude_signals(array_agg(done.id)) END
  FROM answered done
  WHERE done.answer = 4 OR done.outcome = 3 AND done.answer IN (0, 3)) AS unread, (
  SELECT "venturi".leave_lanes(array_agg(job.kind), array_agg(job.lane))
  FROM answered done
  CROSS JOIN LATERAL (
    SELECT pending.kind, pending.lane FROM "venturi".live pending WHERE pending.id = done.id
    UNION ALL
    SELECT ended.kind, ended.lane FROM "venturi".finished ended WHERE ended.id = done.id
    LIMIT 1) job
  WHERE done.answer NOT IN (1, 2) AND job.lane > '') AS freed_kinds
FROM answered a

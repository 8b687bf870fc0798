-- settle: store the results of any number of finished runs, and say what became of each. It may be sent again.
--   $1 worker text  $2 ids bigint[] ascending  $3 runs int[] (run_count as claimed)
--   $4 outcomes smallint[]  3 completed 4 dead 5 cancelled | 6 retried 7 paused 8 released
--   $5 delays float8[]      seconds until it may run again (6, 7; 0: ready at once)
--   $6 notes text[]  $7 attachments json[]  $8 carries json[] (stored by 4, 6, 7; NULL: keep the stored one)
--   $9 discard bool         delete completed jobs, with payload and journal, instead of keeping them in finished
--   $10 unstarted bool[]    the handler never began, so the job keeps its deadline
--   $11 waits json[]        what a paused job waits for
--   $12 suspects bool[]     the job becomes a suspect
--   $13 deferred bool[]     its error has named the delay, so no duplicate ends it
--   $14 batch_limits int[]  the most jobs in its next batch (6, 7; NULL: any number)
--   $15 spared bool[]       the retry does not count as a failure
--   $16 resets bool[]       the earlier failures no longer count (6, 7, 8)
--   $17 next_kinds text[]  $18 next_payloads json[]  $19 next_lanes text[]   the successor of a completed job (NULL: none).
--     None of its children may be in the input. A released job gets its entry of $19 as its lane.
--   $20 slot_waits float8[] seconds from the claim to the start, from which the stored run counts.
--     NULL: no job was fetched ahead
--   $21 failed_steps text[] the step whose error has ended the run (4, 6; NULL: none)
--   $22 reader_timeouts float8[]  this worker can't read the job, so others may try it before its
--     delay is over (6, 7). A retried job is dead once it has been unreadable for so many seconds.
--     NULL: it was readable
--   $23 next_jobs json[]    what a completed job enqueues (enqueue/next_jobs.sql). NULL: none
-- A job that someone asked to cancel ends as cancelled, unless its run has completed without a
-- successor or next jobs.
-- Rows: one per run of the input: job, run, successor (if this statement has stored one), unread (of all completed jobs, as parts/unread.sql),
--   freed_kinds (the kinds whose jobs may wait in the lanes of any of these runs), answer
--   0 accepted
--   1 refused: the claim is not this worker's any more, and its result was never stored
--   2 busy: this worker still has the claim, but another transaction holds the row
--     or a key of its next jobs; try again later
--   3 landed: an earlier attempt, whose reply was lost, has stored exactly this result
--   4 completed: the run has completed its job itself, in a transaction of its handler. That stands.
--   5 cancelled: instead of 0 or 3, when the job has ended as cancelled
--   6 dead: instead of 0 or 3, when the job has been unreadable for too long
-- Locks: FOR UPDATE SKIP LOCKED in the order of the input; never waits, so it forms no cycles with renew and recover.
-- Index: live_pkey, then TIDs; finished_pkey and journal_run only for what was not accepted;
--   worker_pkey for unreadable jobs; policy_pkey for jobs that become pending.
-- Writes finished (the row is the last journal entry) or journal (earlier runs); wanted_lock for a
--   busy row; rate_state and lane_change for an unreadable job that gives its start back.
-- Trap: OFFSET 0 keeps the planner of PostgreSQL 18 from answering EXISTS by hashing all of a table.
-- Trap: a renewal may change a row between snapshot and lock. The row then has a newer ctid, which this statement cannot see. It
--   stays locked, unchanged, and busy. A function would see it, and store a successor
--   or the next jobs for each attempt.
-- Rows that were written by hand may have more failures than runs, an entry for the run already, or an id that is in finished as
-- well. Such a job fails no other, because of least(), greatest() and ON CONFLICT. The older entry stays. If finished has the id
-- already, the result goes to the journal.
WITH result AS MATERIALIZED (
  SELECT r.*, r.outcome > {event.completed} OR r.next_kind IS NOT NULL
    OR r.next_jobs IS NOT NULL AS obeys_cancel
  FROM unnest($2::bigint[], $3::int[], $4::smallint[], $5::float8[], $6::text[], $7::json[], $8::json[], $10::bool[],
              $11::json[], $12::bool[], $13::bool[], $14::int[], $15::bool[], $16::bool[], $17::text[], $18::json[], $19::text[],
              $20::float8[], $21::text[], $22::float8[], $23::json[])
    r (id, run_count, outcome, delay, note, attachment, carry, unstarted, waits, suspect, deferred, batch_limit, spared, resets, next_kind,
       next_payload, next_lane, slot_wait, failed_step, reader_timeout, next_jobs)),
locked AS MATERIALIZED (
  SELECT l.ctid AS tid, r.*,
         CASE WHEN r.unstarted AND l.ahead_run = l.run_count THEN now()
              ELSE l.claimed_at + make_interval(secs => coalesce(r.slot_wait, 0)) END AS began_at,
         (r.outcome = {event.retried} AND NOT r.spared)::int AS failed,
         l.was_unreadable,
         CASE WHEN r.obeys_cancel AND l.cancel_requested_at IS NOT NULL THEN {event.cancelled}
              WHEN l.was_unreadable
                AND extract(epoch FROM now() - l.unreadable_since) >= r.reader_timeout
                THEN {event.dead}
              ELSE r.outcome END AS event,
         clock_timestamp() + make_interval(secs => r.delay) AS due
  FROM result r
  CROSS JOIN LATERAL (
    -- An unreadable job has become ready at its due time, or earlier by promote.sql. With any other
    -- time, it may have got another payload since.
    SELECT l.ctid, l.*, l.visible_at IN (l.unreadable_until, l.unreadable_since) AS was_unreadable
    FROM {schema}.live l
    WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text
      AND l.state {hint.no_index} = {state.claimed}
    FOR UPDATE SKIP LOCKED) l),
unblocked AS MATERIALIZED (
  SELECT l.*, l.next_kind IS NOT NULL AND l.event = {event.completed} AS continues
  FROM locked l
  WHERE CASE
    WHEN l.event <> {event.completed} OR l.next_kind IS NULL AND l.next_jobs IS NULL THEN true
    WHEN l.tid IS DISTINCT FROM (SELECT seen.ctid FROM {schema}.live seen WHERE seen.id = l.id)
      THEN false
    WHEN l.next_jobs IS NULL THEN true
    ELSE {schema}.lock_next_jobs(l.id, l.next_jobs, wait => false)
  END),
handed AS MATERIALIZED (
  SELECT u.*,
    CASE WHEN u.continues
      THEN {schema}.hand_over(u.id, u.next_kind, u.next_payload, $9::bool, u.next_lane)
    END AS successor
  FROM unblocked u),
held AS MATERIALIZED (
  SELECT h.*,
    CASE WHEN h.event = {event.completed} AND h.next_jobs IS NOT NULL
      THEN {schema}.store_next_jobs(h.id, h.next_jobs, wait => false)
    END AS enqueued
  FROM handed h
  WHERE h.successor IS NOT NULL OR NOT h.continues),
gone AS (
  DELETE FROM {schema}.live j USING held h WHERE h.event <= {event.cancelled} AND j.ctid = h.tid
  RETURNING j.id, j.created_at, j.visible_at, j.run_count, j.failure_count, j.priority,
    j.claimed_by, h.began_at AS claimed_at, j.carry, j.is_cancelled_alone, j.start_by,
    {kept_columns},
    h.event AS status, h.event AS outcome, (h.event = {event.dead})::int AS failed,
    CASE h.event WHEN {event.dead} THEN h.carry END AS new_carry, coalesce(h.note, 'continued as job ' || h.successor) AS note, h.attachment,
    h.failed_step, h.continues),
stored AS (
  {finish}
  WHERE status > {status.completed} OR NOT $9::bool
  ON CONFLICT DO NOTHING
  RETURNING id),
bodies AS (
  DELETE FROM {schema}.payload p WHERE $9::bool AND p.job_id = ANY (ARRAY(SELECT g.id FROM gone g WHERE g.status = {status.completed}))),
entries AS (
  DELETE FROM {schema}.journal e
  WHERE $9::bool AND e.job_id = ANY (ARRAY(SELECT g.id FROM gone g WHERE g.status = {status.completed} AND NOT g.continues))),
back AS (
  UPDATE {schema}.live j SET
    state            = CASE WHEN h.event < {event.released} AND h.delay > 0 THEN {state.scheduled}
                            WHEN h.next_lane IS NOT NULL THEN {state.ready_in_lane}
                            ELSE {ready} END,
    lane             = coalesce({schema}.give_keys_lane(j.id, h.next_lane), j.lane),
    visible_at       = CASE WHEN h.event < {event.released} THEN h.due ELSE clock_timestamp() END,
    failure_count    = CASE WHEN h.resets THEN 0 ELSE greatest(least(j.failure_count, j.run_count - h.failed), 0) END + h.failed,
    carry            = CASE WHEN h.event < {event.released} THEN coalesce(h.carry, j.carry) ELSE j.carry END,
    losses           = CASE WHEN h.suspect THEN greatest(j.losses, 2) WHEN h.event < {event.released} THEN 0 ELSE j.losses END,
    deferred_run     = CASE WHEN h.deferred THEN j.run_count END,
    batch_limit      = CASE WHEN h.event < {event.released} THEN h.batch_limit ELSE j.batch_limit END,
    start_by         = {schema}.next_deadline(
      j.kind, j.start_by, j.visible_at, has_begun => NOT h.unstarted),
    ahead_run        = CASE WHEN h.unstarted THEN j.ahead_run END,
    -- Workers that are gone leave the list, so it stays as short as the fleet.
    unreadable_by    = CASE WHEN h.reader_timeout IS NOT NULL THEN $1::text || ARRAY(
                         SELECT other.name FROM {schema}.worker other
                         WHERE h.was_unreadable AND other.name = ANY (j.unreadable_by)
                           AND other.name <> $1::text) END,
    -- A paused job goes on waiting for another signal, so that time does not count.
    unreadable_since = CASE WHEN h.reader_timeout IS NULL THEN NULL
                            WHEN h.was_unreadable AND h.event = {event.retried}
                              THEN j.unreadable_since
                            ELSE now() END,
    unreadable_at    = CASE WHEN h.reader_timeout IS NOT NULL THEN now() END,
    unreadable_until = CASE WHEN h.reader_timeout IS NOT NULL THEN h.due END,
    claimed_by       = NULL,
    claim_expires_at = NULL
  FROM held h
  WHERE h.event >= {event.retried} AND j.ctid = h.tid
  RETURNING j.id, j.run_count, h.began_at AS claimed_at, h.event, h.note, h.attachment, h.waits,
    h.failed_step,
    CASE WHEN h.unstarted AND h.reader_timeout IS NOT NULL AND j.lane > ''
      THEN {schema}.return_start(j.kind, j.lane, j.claimed_at) END AS has_returned_start),
noted AS (
  INSERT INTO {schema}.journal (job_id, run_no, event, claimed_by, claimed_at, note, attachment,
    failed_step, waits)
  SELECT id, greatest(run_count, 0), event, $1::text, claimed_at, note, attachment,
    failed_step, waits::jsonb
  FROM back
  UNION ALL
  SELECT id, greatest(run_count, 0), status, $1::text, claimed_at, note, attachment,
    failed_step, NULL
  FROM gone
  WHERE (status > {status.completed} OR NOT $9::bool) AND id NOT IN (SELECT id FROM stored)
  ON CONFLICT DO NOTHING),
answered AS MATERIALIZED (
  SELECT r.id, r.run_count, r.outcome, r.next_kind IS NOT NULL AS continues, coalesce(
    CASE WHEN (r.id, r.run_count) IN (SELECT id, run_count FROM gone WHERE status = {status.cancelled}) THEN {settle.cancelled}
         WHEN r.reader_timeout IS NOT NULL AND r.id IN (SELECT id FROM gone) THEN {settle.dead}
         WHEN (r.id, r.run_count) IN (SELECT id, run_count FROM gone UNION ALL SELECT id, run_count FROM back) THEN {settle.accepted}
         WHEN EXISTS (
           SELECT 1 FROM {schema}.live l
           WHERE l.id = r.id AND l.run_count = r.run_count AND l.claimed_by = $1::text
             AND l.state {hint.no_index} = {state.claimed} {hint.keep_subquery})
           THEN {schema}.want_job(r.id, {settle.busy})
    END,
    (SELECT CASE WHEN f.outcome = {event.cancelled} AND r.obeys_cancel THEN {settle.cancelled}
                 WHEN f.outcome = r.outcome THEN {settle.landed}
                 WHEN f.outcome = {event.dead} AND r.reader_timeout IS NOT NULL THEN {settle.dead}
                 WHEN f.outcome = {event.completed} THEN {settle.completed} END
     FROM {schema}.finished f WHERE f.id = r.id AND f.run_count = r.run_count AND f.claimed_by = $1::text),
    (SELECT CASE WHEN e.event = {event.cancelled} AND r.obeys_cancel THEN {settle.cancelled}
                 WHEN e.event = r.outcome THEN {settle.landed}
                 WHEN e.event = {event.completed} THEN {settle.completed} END
     FROM {schema}.journal e WHERE e.job_id = r.id AND e.run_no = r.run_count AND e.claimed_by = $1::text),
    -- Nothing is left of a job that was discarded.
    CASE WHEN $9::bool AND r.outcome = {event.completed}
           AND NOT EXISTS (SELECT 1 FROM {schema}.live l WHERE l.id = r.id {hint.keep_subquery})
           AND NOT EXISTS (SELECT 1 FROM {schema}.finished f WHERE f.id = r.id {hint.keep_subquery})
         THEN {settle.landed} END,
    {settle.refused})::smallint AS answer
  FROM result r)
SELECT a.id AS job, a.run_count AS run, a.answer,
  CASE WHEN a.continues THEN (SELECT h.successor FROM held h WHERE h.id = a.id LIMIT 1) END AS successor, (
  SELECT
    {unread}
  FROM answered done
  WHERE done.answer = {settle.completed} OR done.outcome = {event.completed} AND done.answer IN ({settle.accepted}, {settle.landed})) AS unread, (
  SELECT {schema}.leave_lanes(array_agg(job.kind), array_agg(job.lane))
  FROM answered done
  CROSS JOIN LATERAL (
    SELECT pending.kind, pending.lane FROM {schema}.live pending WHERE pending.id = done.id
    UNION ALL
    SELECT ended.kind, ended.lane FROM {schema}.finished ended WHERE ended.id = done.id
    LIMIT 1) job
  WHERE done.answer NOT IN ({settle.refused}, {settle.busy}) AND job.lane > '') AS freed_kinds
FROM answered a

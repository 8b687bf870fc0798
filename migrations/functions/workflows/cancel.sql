-- Cancelling jobs with their descendants. These functions wait for no lock of an unfinished job.
--
-- A cancel is also recorded on each dead job that it reaches, because retention may delete the
-- cancelled ancestor first. The statement that requeues checks that under the job's lock.

-- Ends pending jobs, and asks the runs of claimed jobs to end.
--   pending, claimed  which of the two it may touch
--   answer            as in src/features/admin/queries/cancel.sql
--   held_up           the kind of a cancelled job that may have held up its lane, or '*' if that
--                     kind has several names
--   parent            the parent of a cancelled job
CREATE OR REPLACE FUNCTION {schema}.cancel_rows(
  ids bigint[], pending boolean, claimed boolean, by_user text)
RETURNS TABLE (job bigint, answer int, held_up text, parent bigint)
LANGUAGE plpgsql VOLATILE
AS $venturi_cancel_rows$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH asked AS MATERIALIZED (
    SELECT DISTINCT given.id
    FROM unnest(ids) given (id)
    ORDER BY given.id),

  gone AS (
    DELETE FROM live target
    WHERE target.id = ANY (ARRAY(
      SELECT locked.id
      FROM asked
      CROSS JOIN LATERAL (
        SELECT candidate.id
        FROM live candidate
        WHERE candidate.id = asked.id
          AND pending
          AND candidate.state {hint.no_index} < {state.claimed}
        FOR UPDATE SKIP LOCKED) locked))
    RETURNING target.*),

  -- A row that was written by hand may have invalid values. As in src/sql/parts/finish.sql, they
  -- are corrected here, so that the row does not make the cancel of the other jobs fail.
  stored AS (
    INSERT INTO finished (
      id, created_at, visible_at, finished_at,
      run_count, failure_count,
      priority, status, outcome,
      claimed_by, carry, note, start_by, {kept_columns})
    SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(),
      greatest(run_count, 0), greatest(least(failure_count, run_count), 0),
      greatest(least(priority, 2), 0), {status.cancelled}, {event.cancelled},
      claimed_by, carry, 'by ' || by_user, start_by, {kept_columns}
    FROM gone
    ON CONFLICT DO NOTHING
    RETURNING id),

  -- A claimed row gets the weaker lock, so the open transaction of a step is not in the way.
  running AS MATERIALIZED (
    SELECT locked.id
    FROM asked
    CROSS JOIN LATERAL (
      SELECT candidate.id
      FROM live candidate
      WHERE candidate.id = asked.id
        AND claimed
        AND candidate.state {hint.no_index} = {state.claimed}
      FOR NO KEY UPDATE SKIP LOCKED) locked),

  -- Trap: a job may be claimed between the snapshot and the lock. The UPDATE first checks the
  -- constraint `live_valid` on the version in the snapshot, so what it sets has to be valid for
  -- both versions. That is the reason for the CASE.
  noted AS (
    UPDATE live target
    SET cancel_requested_at = CASE target.state WHEN {state.claimed} THEN clock_timestamp() END
    WHERE target.id = ANY (ARRAY(SELECT running.id FROM running))
      AND target.cancel_requested_at IS NULL
    RETURNING target.id, target.run_count),

  entered AS (
    INSERT INTO journal (job_id, run_no, event, note)
    SELECT gone.id, greatest(gone.run_count, 0), {event.cancelled}, NULL
    FROM gone
    WHERE gone.id NOT IN (SELECT stored.id FROM stored)
    UNION ALL
    SELECT noted.id, noted.run_count, {event.cancel_requested}, 'by ' || by_user
    FROM noted)

  SELECT gone.id, {cancel.cancelled},
    CASE
      WHEN gone.lane > '' AND (names_of(gone.kind))[2] IS NOT NULL THEN '*'
      WHEN gone.lane > ''
        AND (gone.state = {state.ready_in_lane} OR gone.run_count > 0 OR gone.keeps_place)
        THEN gone.kind
    END COLLATE "default",
    gone.parent
  FROM gone
  UNION ALL
  SELECT running.id, {cancel.requested}, NULL, NULL
  FROM running
  UNION ALL
  -- Trap: a job may move to `finished` between the snapshot and the lock. The snapshot still shows
  -- its old row in `live`, so the answer is `busy`.
  SELECT untouched.id,
    coalesce(
      (SELECT
         CASE
           WHEN CASE unfinished.state WHEN {state.claimed} THEN claimed ELSE pending END
             THEN {cancel.busy}
           ELSE {cancel.other_status}
         END
       FROM live unfinished
       WHERE unfinished.id = untouched.id),
      (SELECT {cancel.already_finished} FROM finished ended WHERE ended.id = untouched.id),
      {cancel.not_found}),
    NULL, NULL
  FROM (
    SELECT asked.id FROM asked
    EXCEPT
    SELECT gone.id FROM gone
    EXCEPT
    SELECT running.id FROM running) untouched;
END
$venturi_cancel_rows$;

-- Records the cancel of a finished job, if it is dead. Returns false if there is nothing to record.
-- NULL means that the job is busy, or has just been requeued.
CREATE OR REPLACE FUNCTION {schema}.cancel_dead_job(job bigint, by_user text) RETURNS boolean
LANGUAGE plpgsql VOLATILE
AS $venturi_cancel_dead_job$
DECLARE
  dead record;
BEGIN
  SELECT ended.kind, ended.run_count INTO dead
  FROM finished ended
  WHERE ended.id = job
    AND ended.status {hint.no_index} = {status.dead}
    AND ended.cancel_requested_at IS NULL
  FOR UPDATE SKIP LOCKED;

  IF NOT FOUND THEN
    -- The job is in `live` if it was requeued, and still dead if its row was skipped as locked.
    PERFORM
    FROM live requeued
    WHERE requeued.id = job
    UNION ALL
    SELECT
    FROM finished ended
    WHERE ended.id = job
      AND ended.status {hint.no_index} = {status.dead}
      AND ended.cancel_requested_at IS NULL;
    RETURN nullif(FOUND, true);
  END IF;

  UPDATE finished ended
  SET cancel_requested_at = clock_timestamp()
  WHERE ended.id = job;
  INSERT INTO journal (job_id, run_no, event, at, note)
  VALUES (job, dead.run_count, {event.cancel_requested}, clock_timestamp(), 'by ' || by_user);
  PERFORM report_unread(job, dead.kind, dead.run_count, its_note => NULL);
  RETURN true;
END
$venturi_cancel_dead_job$;

-- Cancels these jobs as `cancel_rows` and `cancel_dead_job` do, and then each generation of their
-- descendants, whatever its state. A generation is read after its parents are locked, so no child
-- is missed.
--
-- What this call can't do gets a row in `wake`, and one of these answers:
--   busy_descendant       for a descendant that is busy
--   has_descendants_left  for the parents of the jobs that are left, when the call has reached its
--                         limit on descendants or on time
--
-- With `are_descendants`, the given jobs are treated as descendants, too. The caller then asks
-- again for the jobs with those two answers, so no worker is notified.
-- A given job that was not cancelled may come again as a descendant, with a higher `generation`.
CREATE OR REPLACE FUNCTION {schema}.cancel_jobs(
  ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean)
RETURNS TABLE (job bigint, answer int, held_up text, parent bigint, generation int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_cancel_jobs$
#variable_conflict use_column
DECLARE
  -- Each job has one parent, so a cycle that was written by hand leads back to one of these.
  roots          bigint[];
  -- The jobs whose children are read next.
  parents        bigint[] := '{}';
  parents_of_ids bigint[];
  is_descendant  boolean := are_descendants;
  -- How many more descendants this call takes. 20,000 take about a second.
  remaining      int := 20000;
  -- A slow server takes fewer, but at least one chunk. If it ran into the statement's timeout
  -- instead, it would have cancelled none.
  chunk          CONSTANT int := 100;
  size           int;
  began          timestamptz;
  has_cancelled  boolean := false;
  is_recorded    boolean;
BEGIN
  generation := 0;
  <<generations>>
  LOOP
    -- Cancel this generation, which is in `ids`.
    WHILE ids <> '{}' LOOP
      IF has_cancelled AND clock_timestamp() > began + interval '3 s' THEN
        parents := ARRAY(SELECT DISTINCT unnest(parents || parents_of_ids));
        EXIT generations;
      END IF;

      size := CASE generation WHEN 0 THEN cardinality(ids) ELSE chunk END;
      FOR job, answer, held_up, parent IN
        SELECT *
        FROM cancel_rows(ids[:size], pending OR is_descendant, claimed OR is_descendant, by_user)
      LOOP
        is_recorded := CASE answer
          WHEN {cancel.already_finished} THEN cancel_dead_job(job, by_user)
          ELSE false
        END;
        IF is_recorded IS NULL THEN
          answer := {cancel.busy};
        END IF;

        IF answer = {cancel.busy} THEN
          PERFORM want_job(job);
        END IF;
        IF answer = {cancel.busy} AND is_descendant THEN
          answer := {cancel.busy_descendant};
          PERFORM note_wake(job, cancels => true, cancelled_by => by_user),
            CASE WHEN NOT are_descendants THEN announce_wake(kind => '*', job => job) END;
        END IF;

        -- A job that has ended or is deleted may have left descendants, too.
        IF answer <= {cancel.not_found} OR is_descendant THEN
          parents := parents || job;
        END IF;
        -- Running and busy jobs are no progress, because the next call meets them again.
        has_cancelled := has_cancelled
          OR generation > 0 AND (answer = {cancel.cancelled} OR is_recorded IS TRUE);
        RETURN NEXT;
      END LOOP;
      ids := ids[size + 1:];
    END LOOP;

    IF generation = 0 THEN
      parents := parents || open_families(parents);
    END IF;
    -- The clock starts only here, so that the wait for a table's lock does not count.
    began          := coalesce(began, clock_timestamp());
    roots          := coalesce(roots, parents);
    parents_of_ids := parents;
    EXIT WHEN remaining < 0;

    -- Read the next generation: the children that are unfinished, or dead and not yet cancelled.
    -- BETWEEN, unlike =, keeps `parent` in the order, and so selects the index that has this order.
    ids := ARRAY(
      SELECT children.id
      FROM unnest(parents) elder (id)
      CROSS JOIN LATERAL (
        (SELECT child.id
         FROM live child, {hint.in_index_order}
         WHERE child.parent BETWEEN elder.id AND elder.id
         ORDER BY child.parent, child.id
         LIMIT {hint.all_rows})
        UNION ALL
        -- These are the expressions of the index `finished_dead_children`.
        (SELECT child.id
         FROM finished child, {hint.in_index_order}
         WHERE child.parent {hint.expression_index} BETWEEN elder.id AND elder.id
           AND child.parent {hint.expression_index} IS NOT NULL
           AND child.status {hint.expression_index} = {status.dead}
           AND child.cancel_requested_at IS NULL
         ORDER BY child.parent {hint.expression_index}, child.id
         LIMIT {hint.all_rows})) children
      WHERE children.id NOT IN (SELECT unnest(roots))
      LIMIT remaining + 1);
    remaining := remaining - cardinality(ids);

    -- If the limit has cut the generation short, `parents` stays, so that they get rows in `wake`.
    IF remaining >= 0 THEN
      -- A child that has ended may have left children.
      parents := ARRAY(
        SELECT children.id
        FROM unnest(parents) elder (id)
        CROSS JOIN LATERAL (
          SELECT child.id
          FROM finished child, {hint.in_index_order}
          WHERE child.parent BETWEEN elder.id AND elder.id
            AND child.run_count > 0
          ORDER BY child.parent, child.id
          LIMIT {hint.all_rows}) children
        WHERE children.id NOT IN (SELECT unnest(roots || ids)));
    END IF;
    EXIT WHEN ids = '{}' AND parents = '{}';

    generation    := generation + 1;
    is_descendant := true;
  END LOOP;

  -- Jobs are left in `parents` only if the call has reached one of its limits.
  FOR job, answer, held_up, parent IN
    SELECT elder.id, {cancel.has_descendants_left}, NULL, NULL
    FROM unnest(parents) elder (id)
    WHERE EXISTS (
      SELECT FROM journal entry
      WHERE entry.job_id = elder.id AND entry.event = {event.children}
      {hint.keep_subquery})
  LOOP
    PERFORM note_wake(job, cancels => true, cancelled_by => by_user),
      CASE WHEN NOT are_descendants THEN announce_wake(kind => '*', job => job) END;
    RETURN NEXT;
  END LOOP;
END
$venturi_cancel_jobs$;

-- Cancels the current jobs of these chains, as `cancel_jobs` does. The rows name the current jobs.
--   are_alone  their parents are not cancelled with them, so a retry of such a parent does not
--              bring them back
CREATE OR REPLACE FUNCTION {schema}.cancel_chains(
  ids bigint[], pending boolean, claimed boolean, by_user text, are_alone boolean)
RETURNS TABLE (job bigint, answer int, held_up text, parent bigint, generation int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_cancel_chains$
#variable_conflict use_column
DECLARE
  latest    bigint;
  moved_on  bigint[];
  cancelled bigint[] := '{}';
BEGIN
  WHILE ids <> '{}' LOOP
    moved_on := '{}';
    FOR job, answer, held_up, parent, generation IN
      SELECT * FROM cancel_jobs(ids, pending, claimed, by_user, are_descendants => false)
    LOOP
      -- If the job has handed over, the next round cancels the current job of its chain.
      IF generation = 0 AND answer IN ({cancel.already_finished}, {cancel.not_found}) THEN
        latest := current_job(job);
        IF latest <> job THEN
          moved_on := moved_on || latest;
          CONTINUE;
        END IF;
      END IF;

      IF generation = 0 AND answer <= {cancel.already_finished} THEN
        cancelled := cancelled || job;
      END IF;
      RETURN NEXT;
    END LOOP;
    ids := moved_on;
  END LOOP;

  PERFORM mark_newest_tasks(cancelled);
  IF NOT are_alone THEN
    RETURN;
  END IF;

  -- `num_nonnulls` says IS NOT NULL in a way that hides it from the indexes on `parent`.
  UPDATE live child
  SET is_cancelled_alone = true
  WHERE child.id = ANY (cancelled)
    AND num_nonnulls(child.parent, child.cancel_requested_at) = 2;

  UPDATE finished child
  SET is_cancelled_alone = true
  WHERE child.id = ANY (cancelled)
    AND num_nonnulls(child.parent) = 1
    AND (child.cancel_requested_at IS NOT NULL
      OR child.status {hint.no_index} = {status.cancelled});
END
$venturi_cancel_chains$;

-- True if this job is a follow-up, or a descendant of one. A cancel of many jobs passes over those,
-- because they may be what an earlier cancel has caused, such as refunds.
CREATE OR REPLACE FUNCTION {schema}.serves_follow_up(job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_serves_follow_up$
DECLARE
  seen     bigint[] := '{}';
  followed bigint;
  elder    bigint;
BEGIN
  -- `job` moves upwards, and is NULL at the top. Rows that were written by hand may form a cycle.
  WHILE job <> ALL (seen) AND followed IS NULL LOOP
    seen := seen || job;
    SELECT own.follows, own.parent INTO followed, elder FROM live own WHERE own.id = job;
    IF NOT FOUND THEN
      SELECT own.follows, own.parent INTO followed, elder FROM finished own WHERE own.id = job;
    END IF;
    job := elder;
  END LOOP;
  RETURN followed IS NOT NULL;
END
$venturi_serves_follow_up$;

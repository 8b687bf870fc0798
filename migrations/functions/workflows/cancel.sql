-- Cancelling jobs with their descendants. They wait for no lock of an unfinished job.

-- Ends pending jobs, and asks the runs of claimed ones to end. The flags `pending` and `claimed` say which it may touch.
-- A cancelled job comes with its `parent`. If it may have held up its lane, `held_up` is its kind, or '*' if that has several names.
-- src/features/admin/queries/cancel.sql explains the answers.
-- A claimed row gets the weaker lock, so the open transaction of a step is not in the way.
-- Trap: a job may move to finished between snapshot and lock. Its old row still shows in live, hence busy.
-- Trap: a job may be claimed between snapshot and lock. The UPDATE checks live_valid on the version in the snapshot first, so what it
--   sets has to be valid for both.
-- Rows that were written by hand fail no others, as in src/sql/parts/finish.sql.
CREATE OR REPLACE FUNCTION {schema}.cancel_rows(ids bigint[], pending boolean, claimed boolean, by_user text)
RETURNS TABLE (job bigint, answer int, held_up text, parent bigint)
LANGUAGE plpgsql VOLATILE
AS $venturi_cancel_rows$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH asked AS MATERIALIZED (SELECT DISTINCT i.id FROM unnest(ids) i (id) ORDER BY i.id),
  gone AS (
    DELETE FROM live j WHERE j.id = ANY (ARRAY(
      SELECT l.id FROM asked a
      CROSS JOIN LATERAL (SELECT l.id FROM live l WHERE l.id = a.id AND pending AND l.state {hint.no_index} < {state.claimed} FOR UPDATE SKIP LOCKED) l))
    RETURNING j.*),
  stored AS (
    INSERT INTO finished (id, created_at, visible_at, finished_at, run_count, failure_count, priority, status, outcome, claimed_by, carry,
                          note, kind, dedup_key, payload, trace, lane, parent, unique_key, origins)
    SELECT id, coalesce(created_at, now()), coalesce(visible_at, now()), statement_timestamp(), greatest(run_count, 0),
      greatest(least(failure_count, run_count), 0), greatest(least(priority, 2), 0), {status.cancelled}, {event.cancelled}, claimed_by, carry,
      'by ' || by_user, kind, dedup_key, payload, trace, lane, parent, unique_key, origins
    FROM gone
    ON CONFLICT DO NOTHING
    RETURNING id),
  running AS MATERIALIZED (
    SELECT l.id FROM asked a
    CROSS JOIN LATERAL (SELECT l.id FROM live l WHERE l.id = a.id AND claimed AND l.state {hint.no_index} = {state.claimed} FOR NO KEY UPDATE SKIP LOCKED) l),
  noted AS (
    UPDATE live j SET cancel_requested_at = CASE j.state WHEN {state.claimed} THEN clock_timestamp() END
    WHERE j.id = ANY (ARRAY(SELECT r.id FROM running r)) AND j.cancel_requested_at IS NULL
    RETURNING j.id, j.run_count),
  entered AS (
    INSERT INTO journal (job_id, run_no, event, note)
    SELECT g.id, greatest(g.run_count, 0), {event.cancelled}, NULL FROM gone g WHERE g.id NOT IN (SELECT s.id FROM stored s)
    UNION ALL
    SELECT n.id, n.run_count, {event.cancel_requested}, 'by ' || by_user FROM noted n)
  SELECT g.id, {cancel.cancelled},
    CASE WHEN g.lane > '' AND (names_of(g.kind))[2] IS NOT NULL THEN '*'
         WHEN g.lane > '' AND (g.state = {state.ready_in_lane} OR g.run_count > 0 OR g.keeps_place) THEN g.kind
    END COLLATE "default", g.parent
  FROM gone g
  UNION ALL
  SELECT r.id, {cancel.requested}, NULL, NULL FROM running r
  UNION ALL
  SELECT a.id, coalesce(
    (SELECT CASE WHEN CASE l.state WHEN {state.claimed} THEN claimed ELSE pending END THEN {cancel.busy} ELSE {cancel.other_status} END
     FROM live l WHERE l.id = a.id),
    (SELECT {cancel.already_finished} FROM finished f WHERE f.id = a.id), {cancel.not_found}), NULL, NULL
  FROM (SELECT a.id FROM asked a EXCEPT SELECT g.id FROM gone g EXCEPT SELECT r.id FROM running r) a;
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
  SELECT f.kind, f.run_count INTO dead
  FROM finished f
  WHERE f.id = job AND f.status {hint.no_index} = {status.dead} AND f.cancel_requested_at IS NULL
  FOR UPDATE SKIP LOCKED;
  IF NOT FOUND THEN
    PERFORM FROM live l WHERE l.id = job
    UNION ALL
    SELECT FROM finished f WHERE f.id = job AND f.status {hint.no_index} = {status.dead} AND f.cancel_requested_at IS NULL;
    RETURN nullif(FOUND, true);
  END IF;
  UPDATE finished f SET cancel_requested_at = clock_timestamp() WHERE f.id = job;
  INSERT INTO journal (job_id, run_no, event, at, note)
  VALUES (job, dead.run_count, {event.cancel_requested}, clock_timestamp(), 'by ' || by_user);
  PERFORM report_unread(job, dead.kind, dead.run_count, NULL);
  RETURN true;
END
$venturi_cancel_dead_job$;

-- Cancels these jobs as `cancel_rows` and `cancel_dead_job` do, and then each generation of their descendants,
-- whatever its state. A generation is read after its parents are locked, so no child is missed.
-- A busy descendant gets a row in `wake`, and the answer `busy_descendant`.
-- If room or time runs out, so do the parents of those that are left, with the answer `has_descendants_left`.
-- `are_descendants` treats the given jobs in the same way. Its caller then asks for those two again, so no worker is notified.
-- A given job that was not cancelled may come again as a descendant, with a higher `generation`.
CREATE OR REPLACE FUNCTION {schema}.cancel_jobs(ids bigint[], pending boolean, claimed boolean, by_user text, are_descendants boolean)
RETURNS TABLE (job bigint, answer int, held_up text, parent bigint, generation int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_cancel_jobs$
#variable_conflict use_column
DECLARE
  -- Each job has one parent, so a circle that was written by hand leads back to one of these.
  roots   bigint[];
  parents bigint[] := '{}';
  -- The parents of `ids`.
  elders  bigint[];
  is_due  boolean := are_descendants;
  -- How many more descendants this call takes. So many take about a second.
  room    int := 20000;
  -- A slow server takes fewer, but at least one part. After the statement's timeout, it would have cancelled none.
  part    CONSTANT int := 100;
  size    int;
  began   timestamptz;
  has_cancelled boolean := false;
  is_recorded   boolean;
BEGIN
  generation := 0;
  <<generations>>
  LOOP
    WHILE ids <> '{}' LOOP
      IF has_cancelled AND clock_timestamp() > began + interval '3 s' THEN
        parents := ARRAY(SELECT DISTINCT unnest(parents || elders));
        EXIT generations;
      END IF;
      size := CASE generation WHEN 0 THEN cardinality(ids) ELSE part END;
      FOR job, answer, held_up, parent IN SELECT * FROM cancel_rows(ids[:size], pending OR is_due, claimed OR is_due, by_user) LOOP
        is_recorded := CASE answer WHEN {cancel.already_finished} THEN cancel_dead_job(job, by_user) ELSE false END;
        IF is_recorded IS NULL THEN
          answer := {cancel.busy};
        END IF;
        IF answer = {cancel.busy} THEN
          PERFORM want_job(job);
        END IF;
        IF answer = {cancel.busy} AND is_due THEN
          answer := {cancel.busy_descendant};
          PERFORM note_wake(job, true, by_user), CASE WHEN NOT are_descendants THEN announce_wake('*', job) END;
        END IF;
        -- A job that has ended or is deleted may have left descendants, too.
        IF answer <= {cancel.not_found} OR is_due THEN
          parents := parents || job;
        END IF;
        -- Running and busy jobs don't count, because the next call meets them again.
        has_cancelled := has_cancelled OR generation > 0 AND (answer = {cancel.cancelled} OR is_recorded IS TRUE);
        RETURN NEXT;
      END LOOP;
      ids := ids[size + 1:];
    END LOOP;
    IF generation = 0 THEN
      parents := parents || open_families(parents);
    END IF;
    -- The wait for a table's lock does not count.
    began  := coalesce(began, clock_timestamp());
    roots  := coalesce(roots, parents);
    elders := parents;
    EXIT WHEN room < 0;
    ids := ARRAY(
      SELECT c.id FROM unnest(parents) p (id)
      CROSS JOIN LATERAL (
        (SELECT c.id FROM live c, {hint.in_index_order}
         WHERE c.parent BETWEEN p.id AND p.id ORDER BY c.parent, c.id LIMIT {hint.all_rows})
        UNION ALL
        (SELECT c.id FROM finished c, {hint.in_index_order}
         WHERE c.parent {hint.no_index} BETWEEN p.id AND p.id AND c.parent {hint.no_index} IS NOT NULL
           AND c.status {hint.no_index} = {status.dead} AND c.cancel_requested_at IS NULL
         ORDER BY c.parent {hint.no_index}, c.id LIMIT {hint.all_rows})) c
      WHERE c.id NOT IN (SELECT unnest(roots)) LIMIT room + 1);
    room := room - cardinality(ids);
    IF room >= 0 THEN
      -- A child that has ended may have left children.
      parents := ARRAY(
        SELECT c.id FROM unnest(parents) p (id)
        CROSS JOIN LATERAL (
          SELECT c.id FROM finished c, {hint.in_index_order}
          WHERE c.parent BETWEEN p.id AND p.id AND c.run_count > 0 ORDER BY c.parent, c.id LIMIT {hint.all_rows}) c
        WHERE c.id NOT IN (SELECT unnest(roots || ids)));
    END IF;
    EXIT WHEN ids = '{}' AND parents = '{}';
    generation := generation + 1;
    is_due     := true;
  END LOOP;
  FOR job, answer, held_up, parent IN
    SELECT p.id, {cancel.has_descendants_left}, NULL, NULL FROM unnest(parents) p (id)
    WHERE EXISTS (SELECT FROM journal e WHERE e.job_id = p.id AND e.event = {event.children} {hint.keep_subquery})
  LOOP
    PERFORM note_wake(job, true, by_user), CASE WHEN NOT are_descendants THEN announce_wake('*', job) END;
    RETURN NEXT;
  END LOOP;
END
$venturi_cancel_jobs$;

-- Cancels the current jobs of these chains, as `cancel_jobs` does. The rows name the current jobs.
-- `are_alone` says that their parents are not cancelled with them. So they don't come back with those.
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
      SELECT * FROM cancel_jobs(ids, pending, claimed, by_user, false)
    LOOP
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
  UPDATE live l SET is_cancelled_alone = true
  WHERE l.id = ANY (cancelled) AND num_nonnulls(l.parent, l.cancel_requested_at) = 2;
  UPDATE finished f SET is_cancelled_alone = true
  WHERE f.id = ANY (cancelled) AND num_nonnulls(f.parent) = 1
    AND (f.cancel_requested_at IS NOT NULL OR f.status {hint.no_index} = {status.cancelled});
END
$venturi_cancel_chains$;

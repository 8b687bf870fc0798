-- Each write that may end a wait also stores a row in `wake`, in the same transaction. These writes
-- are signals, ends of children and pauses. The function `wake_jobs` deletes such a row before it
-- checks the job. So the check for the last of these writes sees all of them.
--
-- The triggers run with the rights of their owner, so writers need no rights on `wake`.

-- Records that `wake_jobs` has to check a job, or to cancel it.
CREATE OR REPLACE FUNCTION {schema}.note_wake(
  job bigint, cancels boolean DEFAULT false, cancelled_by text DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_wake$
#variable_conflict use_variable
BEGIN
  INSERT INTO wake (job_id, xid, at, cancels, cancelled_by)
  VALUES (job, txid_current(), clock_timestamp(), cancels, cancelled_by)
  ON CONFLICT DO NOTHING;
END
$venturi_note_wake$;

-- Asks the workers of a kind to call `wake_jobs` after the commit. The channel is the name of the
-- schema, and src/sql/notification.rs describes the format. Its due time is never, so that no
-- worker takes the notification for a job that it could claim.
CREATE OR REPLACE FUNCTION {schema}.announce_wake(kind text, job bigint) RETURNS void
LANGUAGE sql VOLATILE
AS $venturi_announce_wake$
  SELECT pg_notify(
    (current_schemas(false))[2],
    format(
      'v1;%s;{notification.never};wake=%s',
      CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END,
      job))
$venturi_announce_wake$;

-- A trigger: a child has ended, so the wait of its parent may be over.
CREATE OR REPLACE FUNCTION {schema}.child_ended() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_child_ended$
DECLARE
  -- An assignment costs much less than PERFORM.
  ignored text;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF NOT is_restored(NEW.finished_at) THEN
    ignored := note_wake(NEW.parent);
  END IF;
  RETURN NULL;
END
$venturi_child_ended$;

-- A trigger: the journal is about to get an entry for a pause, a signal or children.
CREATE OR REPLACE FUNCTION {schema}.entry_added() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_entry_added$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  IF is_restored(NEW.at) THEN
    RETURN NEW;

  ELSIF NEW.event = {event.paused} THEN
    IF NEW.waits @? '$[*].until' THEN
      -- The pause may have taken long to reach the server, and that must not move a known end of a
      -- wait. So `until` becomes the seconds from this entry, at most a hundred years.
      NEW.waits := (
        SELECT jsonb_agg(
          CASE
            WHEN listed.wait ? 'until' THEN listed.wait - 'until' || jsonb_build_object(
              'seconds',
              least((listed.wait ->> 'until')::numeric - extract(epoch FROM NEW.at), 3153600000))
            ELSE listed.wait
          END
          ORDER BY listed.nth)
        FROM jsonb_array_elements(NEW.waits) WITH ORDINALITY listed (wait, nth));
    END IF;
    IF NEW.waits @> '[{"for": "signal"}]' OR NEW.waits @> '[{"for": "children"}]' THEN
      PERFORM note_wake(NEW.job_id);
    END IF;

  ELSIF NEW.event = {event.children} THEN
    -- A cancelled job gets no children. A cancel that comes later finds the job locked, or sees the
    -- children.
    IF (SELECT job.cancel_requested_at FROM live job WHERE job.id = NEW.job_id FOR SHARE)
      IS NOT NULL
    THEN
      RETURN NULL;
    END IF;

  ELSIF NEW.attachment IS NOT NULL THEN
    -- A signal. If it is late, the timeout of the wait is stored instead, although no worker has
    -- noticed that timeout yet. A pushed signal stays for the next wait.
    IF NEW.part_of IS NULL
      AND (SELECT min(wait.timeout) FROM signal_waits(NEW.job_id, NEW.note) wait) < NEW.at
    THEN
      NEW.attachment := NULL;
    END IF;
    PERFORM note_wake(NEW.job_id);

  ELSIF NEW.part_of IS NOT NULL THEN
    -- A wait closes its series. From now on, senders reach the next job with the key.
    PERFORM remember_signal_ids(NEW.job_id, series => NEW.part_of, binds_next_job => true);
  END IF;
  RETURN NEW;
END
$venturi_entry_added$;

-- True if the signal that a job waits for has come, or if its children have ended.
CREATE OR REPLACE FUNCTION {schema}.wait_is_over(job bigint, wait jsonb) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_wait_is_over$
#variable_conflict use_variable
DECLARE
  is_signal CONSTANT boolean := wait ->> 'for' = 'signal';
  name      CONSTANT text := signal_note(wait ->> 'name', coalesce((wait ->> 'nth')::int, 1));
  child_ids record;
BEGIN
  IF wait ->> 'for' NOT IN ('signal', 'children') THEN
    RETURN false;
  END IF;

  -- Here and below, BETWEEN x AND x keeps a column in the order, which = would not. That selects
  -- the index that has this order.
  SELECT CASE entry.event WHEN {event.children} THEN (entry.attachment ->> 0)::bigint END AS first,
         CASE entry.event WHEN {event.children} THEN (entry.attachment ->> 1)::bigint END AS last
  INTO child_ids
  FROM journal entry, {hint.in_index_order}
  WHERE entry.job_id = job
    AND entry.note BETWEEN name AND name
    AND entry.event > {event.before_steps}
    AND (entry.event = {event.signal}) = is_signal
  ORDER BY entry.note
  LIMIT 1;
  IF is_signal THEN
    RETURN FOUND;
  ELSIF NOT FOUND THEN
    -- The server has lost the children in a failover, but not the pause after them. The next run
    -- enqueues them again.
    RETURN true;
  END IF;

  -- The wait is over if no child is unfinished. Children mostly end in the order of their IDs, so a
  -- scan from the last one meets none of the entries that an old snapshot keeps of the others.
  PERFORM
  FROM live child, {hint.in_index_order}
  WHERE child.parent BETWEEN job AND job
    AND child.id BETWEEN child_ids.first AND child_ids.last
  ORDER BY child.parent DESC, child.id DESC
  LIMIT 1;
  IF NOT FOUND OR NOT wait ? 'or_dead' THEN
    RETURN NOT FOUND;
  END IF;

  -- With `or_dead`, one dead child is enough. These are the expressions of the index
  -- `finished_dead_children`.
  PERFORM
  FROM finished child, {hint.in_index_order}
  WHERE child.parent {hint.expression_index} BETWEEN job AND job
    AND child.id BETWEEN child_ids.first AND child_ids.last
    AND child.status {hint.expression_index} = {status.dead}
    AND child.parent {hint.expression_index} IS NOT NULL
  ORDER BY child.parent {hint.expression_index}, child.id
  LIMIT 1;
  RETURN FOUND;
END
$venturi_wait_is_over$;

-- Makes each of these jobs ready if one of its waits is over. The rows are as in `wake_jobs`.
--   is_patient  wait for the lock of a job, instead of skipping the job
CREATE OR REPLACE FUNCTION {schema}.resume_jobs(ids bigint[], is_patient boolean)
RETURNS TABLE (job bigint, answer int, kind text)
LANGUAGE plpgsql VOLATILE
AS $venturi_resume_jobs$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH due AS MATERIALIZED (
    SELECT paused.id, paused.run_count
    FROM (SELECT DISTINCT given.id FROM unnest(ids) given (id)) asked
    CROSS JOIN LATERAL (
      SELECT candidate.*
      FROM live candidate
      WHERE candidate.id = asked.id AND candidate.state {hint.no_index} = {state.scheduled}
      {hint.keep_subquery}) paused
    CROSS JOIN LATERAL (
      -- BETWEEN, unlike =, keeps `run_no` in the order, and so selects the index `journal_run`.
      SELECT entry.waits
      FROM journal entry, {hint.in_index_order}
      WHERE entry.job_id = paused.id
        AND entry.run_no BETWEEN paused.run_count AND paused.run_count
        AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no
      LIMIT 1) last_run
    WHERE EXISTS (
      SELECT FROM jsonb_array_elements(last_run.waits) listed (wait)
      WHERE wait_is_over(paused.id, listed.wait))
    ORDER BY paused.id),

  woken AS (
    UPDATE live target
    SET state = CASE WHEN target.lane > '' THEN {state.ready_in_lane} ELSE {state.ready} END,
        visible_at = now()
    WHERE target.id = ANY (ARRAY(
      SELECT
        CASE
          WHEN is_patient THEN (
            SELECT locked.id
            FROM live locked
            WHERE locked.id = due.id
              AND locked.run_count = due.run_count
              AND locked.state {hint.no_index} = {state.scheduled}
            FOR NO KEY UPDATE)
          ELSE (
            SELECT locked.id
            FROM live locked
            WHERE locked.id = due.id
              AND locked.run_count = due.run_count
              AND locked.state {hint.no_index} = {state.scheduled}
            FOR NO KEY UPDATE SKIP LOCKED)
        END
      FROM due))
    RETURNING target.id, target.kind)

  SELECT woken.id, {wake.may_start}, woken.kind::text COLLATE "default"
  FROM woken
  UNION ALL
  -- A job that was locked, or has changed meanwhile, gets a new row in `wake`.
  SELECT missed.id, {wake.ask_again}, NULL
  FROM (SELECT due.id FROM due EXCEPT SELECT woken.id FROM woken) missed, note_wake(missed.id);
END
$venturi_resume_jobs$;

-- Does what the rows of `wake` ask for. It takes the rows of these jobs and, with `after`, the next
-- page of those that later transactions than that one have written. The rows of the result, by
-- answer:
--   may_start         the job may start. If `job` is NULL, any job of `kind` may
--   ask_again         ask for the job again. `kind` is empty if a child of the job was cancelled
--   cancel_requested  the job's run was asked to end
--   next_page         `job` is the next `after`
CREATE OR REPLACE FUNCTION {schema}.wake_jobs(ids bigint[], after bigint, is_patient boolean)
RETURNS TABLE (job bigint, answer int, kind text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_wake_jobs$
#variable_conflict use_column
DECLARE
  page   CONSTANT int := 1000;
  known  CONSTANT mark := current_mark();
  oldest CONSTANT bigint := (SELECT min(span.first_xid) FROM xid_ranges(known, 'wake') span);
  swept  record;
  wanted record;
BEGIN
  IF after IS NOT NULL THEN
    -- With the lock, this call deletes each row that it reads. So the next page can begin with the
    -- last transaction of this one, which may have further rows.
    SELECT array_agg(noted.job_id) AS ids, max(noted.xid) - 1 AS after
    INTO swept
    FROM (
      SELECT noted.*
      FROM xid_ranges(known, 'wake') span
      CROSS JOIN LATERAL (
        SELECT noted.job_id, noted.xid
        FROM wake noted, {hint.in_index_order}
        WHERE noted.xid > after AND noted.xid BETWEEN span.first_xid AND span.last_xid
        ORDER BY noted.xid
        LIMIT page
        FOR UPDATE OF noted SKIP LOCKED) noted
      LIMIT page) noted;
    RETURN QUERY
    SELECT swept.after, {wake.next_page}, NULL::text
    WHERE cardinality(swept.ids) = page;
    ids := ARRAY(SELECT DISTINCT unnest(ids || swept.ids));
  END IF;

  -- Delete the rows of these jobs, and carry out the cancels among them.
  FOR wanted IN
    WITH gone AS (
      DELETE FROM wake target
      WHERE target.ctid = ANY (ARRAY(
        SELECT locked.ctid
        FROM unnest(ids) given (id)
        CROSS JOIN LATERAL (
          SELECT noted.ctid
          FROM wake noted
          -- A parent has had a row for each of its children. The bound steps over those, but over
          -- no cancel, which should not wait for a census. No row stays long, so one bound will do.
          WHERE noted.job_id = given.id AND (noted.cancels, noted.xid) >= (false, oldest)
          FOR UPDATE SKIP LOCKED) locked))
      RETURNING target.*)
    SELECT gone.cancelled_by, array_agg(gone.job_id) AS ids
    FROM gone
    WHERE gone.cancels
      -- A requeue undoes the cancel.
      AND NOT EXISTS (
        SELECT FROM journal entry
        WHERE entry.job_id = gone.job_id AND entry.event = {event.requeued} AND entry.at > gone.at
        {hint.keep_subquery})
    GROUP BY gone.cancelled_by
  LOOP
    RETURN QUERY
    SELECT reply.*
    FROM cancel_jobs(
      wanted.ids, pending => true, claimed => true, by_user => wanted.cancelled_by,
      are_descendants => true) done
    CROSS JOIN LATERAL (
      SELECT NULL::bigint, {wake.may_start}, done.held_up
      WHERE done.answer = {cancel.cancelled} AND done.held_up IS NOT NULL
      UNION ALL
      SELECT done.parent, {wake.ask_again}, ''
      WHERE done.parent IS NOT NULL
      UNION ALL
      SELECT done.job,
        CASE done.answer
          WHEN {cancel.requested} THEN {wake.cancel_requested}
          ELSE {wake.ask_again}
        END,
        NULL
      WHERE done.answer IN (
        {cancel.requested}, {cancel.busy_descendant}, {cancel.has_descendants_left})) reply;
  END LOOP;

  RETURN QUERY SELECT * FROM resume_jobs(ids, is_patient);
END
$venturi_wake_jobs$;

-- `wake_jobs` for a worker, which skips locked jobs and waits only briefly for other locks.
CREATE OR REPLACE FUNCTION {schema}.wake_briefly(ids bigint[], after bigint)
RETURNS TABLE (job bigint, answer int, kind text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = '25ms'
AS $venturi_wake_briefly$
BEGIN
  RETURN QUERY SELECT * FROM wake_jobs(ids, after, is_patient => false);
END
$venturi_wake_briefly$;

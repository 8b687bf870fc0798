-- Each write that may end a wait stores a row in `wake`, in its own transaction. These are signals, ends of children and pauses.
-- The function `wake_jobs` deletes such a row before it checks the job. So the check for the last of these writes sees all of them.
-- The triggers run with the rights of their owner, so writers need none on `wake`.

-- Records that `wake_jobs` has to check a job, or to cancel it.
CREATE OR REPLACE FUNCTION {schema}.note_wake(job bigint, cancels boolean DEFAULT false, cancelled_by text DEFAULT NULL) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_note_wake$
#variable_conflict use_variable
BEGIN
  INSERT INTO wake (job_id, xid, at, cancels, cancelled_by) VALUES (job, txid_current(), clock_timestamp(), cancels, cancelled_by)
    ON CONFLICT DO NOTHING;
END
$venturi_note_wake$;

-- Asks the workers of a kind to call `wake_jobs` after the commit, in the format that they parse.
CREATE OR REPLACE FUNCTION {schema}.announce_wake(kind text, job bigint) RETURNS void
LANGUAGE sql VOLATILE
AS $venturi_announce_wake$
  SELECT pg_notify((current_schemas(false))[2],
    format('v1;%s;3153600000000;wake=%s', CASE WHEN kind COLLATE "C" ~ '[,;]' THEN '*' ELSE kind END, job))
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

-- A pause, a signal or children are about to be stored.
CREATE OR REPLACE FUNCTION {schema}.entry_added() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_entry_added$
DECLARE
  refused CONSTANT text := CASE WHEN NEW.event = {event.signal} THEN substring(NEW.note COLLATE "C" FROM '^(.*) [(]refused, entry [0-9]+[)]$') END;
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;
  IF is_restored(NEW.at) THEN
    -- A refused signal keeps its time, too.
    IF refused IS NOT NULL AND NOT is_loading_dump() THEN
      PERFORM replace_refused_signal(NEW.job_id, NEW.run_no, refused COLLATE "default", NEW.attachment);
    END IF;
    RETURN NEW;
  ELSIF NEW.event = {event.paused} THEN
    IF NEW.waits IS NULL THEN
      NEW.waits := waits_in_note(NEW.note,
        (SELECT extract(epoch FROM l.visible_at) - extract(epoch FROM NEW.at) FROM live l WHERE l.id = NEW.job_id));
    ELSIF NEW.waits @? '$[*].until' THEN
      -- The pause may have been on its way for long. That must not move a known end.
      NEW.waits := (
        SELECT jsonb_agg(CASE WHEN w.wait ? 'until' THEN w.wait - 'until' || jsonb_build_object('seconds',
          least((w.wait ->> 'until')::numeric - extract(epoch FROM NEW.at), 3153600000)) ELSE w.wait END ORDER BY w.nth)
        FROM jsonb_array_elements(NEW.waits) WITH ORDINALITY w (wait, nth));
    END IF;
    IF NEW.waits @> '[{"for": "signal"}]' OR NEW.waits @> '[{"for": "children"}]' THEN
      PERFORM note_wake(NEW.job_id);
    END IF;
  ELSIF NEW.event = {event.children} THEN
    -- A cancel that comes later finds the job locked, or sees the children.
    IF (SELECT l.cancel_requested_at FROM live l WHERE l.id = NEW.job_id FOR SHARE) IS NOT NULL THEN
      RETURN NULL;
    END IF;
  ELSIF NEW.attachment IS NOT NULL THEN
    -- The end of the wait is stored in place of a late signal, although no worker has noticed it yet. A pushed one stays
    -- for the next wait.
    IF NEW.part_of IS NULL AND (SELECT min(w.timeout) FROM signal_waits(NEW.job_id, NEW.note) w) < NEW.at THEN
      NEW.attachment := NULL;
    END IF;
    PERFORM note_wake(NEW.job_id);
  ELSIF NEW.part_of IS NOT NULL THEN
    -- A wait closes its series. Senders turn to the next job with its key.
    PERFORM remember_signal_ids(NEW.job_id, NEW.part_of, true);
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
  entry     record;
BEGIN
  IF wait ->> 'for' NOT IN ('signal', 'children') THEN
    RETURN false;
  END IF;
  SELECT CASE e.event WHEN {event.children} THEN (e.attachment ->> 0)::bigint END AS first,
         CASE e.event WHEN {event.children} THEN (e.attachment ->> 1)::bigint END AS last
    INTO entry
    FROM journal e, {hint.in_index_order}
    WHERE e.job_id = job AND e.note BETWEEN name AND name AND e.event > {event.before_steps} AND (e.event = {event.signal}) = is_signal
    ORDER BY e.note LIMIT 1;
  IF is_signal THEN
    RETURN FOUND;
  ELSIF NOT FOUND THEN
    -- The server has lost the children in a failover, but not the pause after them. The next run enqueues them again.
    RETURN true;
  END IF;
  PERFORM FROM live c, {hint.in_index_order}
    WHERE c.parent BETWEEN job AND job AND c.id BETWEEN entry.first AND entry.last ORDER BY c.parent, c.id LIMIT 1;
  IF NOT FOUND OR NOT wait ? 'or_dead' THEN
    RETURN NOT FOUND;
  END IF;
  PERFORM FROM finished d, {hint.in_index_order}
    WHERE d.parent {hint.no_index} BETWEEN job AND job AND d.id BETWEEN entry.first AND entry.last AND d.status {hint.no_index} = {status.dead} AND d.parent {hint.no_index} IS NOT NULL
    ORDER BY d.parent {hint.no_index}, d.id LIMIT 1;
  RETURN FOUND;
END
$venturi_wait_is_over$;

-- Makes those of these jobs ready whose wait is over. Rows: as `wake_jobs`.
CREATE OR REPLACE FUNCTION {schema}.resume_jobs(ids bigint[], is_patient boolean)
RETURNS TABLE (job bigint, answer int, kind text)
LANGUAGE plpgsql VOLATILE
AS $venturi_resume_jobs$
#variable_conflict use_column
BEGIN
  RETURN QUERY
  WITH due AS MATERIALIZED (
    SELECT l.id, l.run_count
    FROM (SELECT DISTINCT i.id FROM unnest(ids) i (id)) a
    CROSS JOIN LATERAL (SELECT l.* FROM live l WHERE l.id = a.id AND l.state {hint.no_index} = {state.scheduled} {hint.keep_subquery}) l
    CROSS JOIN LATERAL (
      SELECT p.waits FROM journal p, {hint.in_index_order}
      WHERE p.job_id = l.id AND p.run_no BETWEEN l.run_count AND l.run_count AND p.claimed_by IS NOT NULL ORDER BY p.run_no LIMIT 1) p
    WHERE EXISTS (SELECT FROM jsonb_array_elements(p.waits) w (wait) WHERE wait_is_over(l.id, w.wait))
    ORDER BY l.id),
  woken AS (
    UPDATE live j SET state = CASE WHEN j.lane > '' THEN {state.ready_in_lane} ELSE {state.ready} END, visible_at = now()
    WHERE j.id = ANY (ARRAY(
      SELECT CASE WHEN is_patient
        THEN (SELECT l.id FROM live l WHERE l.id = d.id AND l.run_count = d.run_count AND l.state {hint.no_index} = {state.scheduled} FOR NO KEY UPDATE)
        ELSE (SELECT l.id FROM live l WHERE l.id = d.id AND l.run_count = d.run_count AND l.state {hint.no_index} = {state.scheduled}
              FOR NO KEY UPDATE SKIP LOCKED) END
      FROM due d))
    RETURNING j.id, j.kind)
  SELECT w.id, {wake.may_start}, w.kind::text COLLATE "default" FROM woken w
  UNION ALL
  SELECT s.id, {wake.ask_again}, NULL FROM (SELECT d.id FROM due d EXCEPT SELECT w.id FROM woken w) s, note_wake(s.id);
END
$venturi_resume_jobs$;

-- Does what the rows of `wake` ask for: those of these jobs, and with `after` those of the next jobs behind that id.
-- Rows, by answer:
--   may_start         the job may start. Without one, any job of `kind` may
--   ask_again         ask for the job again. `kind` is empty if a child of it was cancelled, because older workers would reject a new answer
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
  swept  bigint[];
  wanted record;
BEGIN
  IF after IS NOT NULL THEN
    swept := ARRAY(SELECT w.job_id FROM wake w, {hint.in_index_order} WHERE w.job_id > after ORDER BY w.job_id LIMIT page);
    RETURN QUERY SELECT swept[page], {wake.next_page}, NULL::text WHERE cardinality(swept) = page;
    ids := ARRAY(SELECT DISTINCT unnest(ids || swept));
  END IF;
  FOR wanted IN
    WITH gone AS (
      DELETE FROM wake w WHERE w.ctid = ANY (ARRAY(
        SELECT h.ctid FROM unnest(ids) i (id) CROSS JOIN LATERAL (SELECT h.ctid FROM wake h WHERE h.job_id = i.id FOR UPDATE SKIP LOCKED) h))
      RETURNING w.*)
    SELECT g.cancelled_by, array_agg(g.job_id) AS ids
    FROM gone g
    -- A requeue undoes the cancel.
    WHERE g.cancels AND NOT EXISTS (SELECT FROM journal e WHERE e.job_id = g.job_id AND e.event = {event.requeued} AND e.at > g.at {hint.keep_subquery})
    GROUP BY g.cancelled_by
  LOOP
    RETURN QUERY
    SELECT r.* FROM cancel_jobs(wanted.ids, true, true, wanted.cancelled_by, true) c
    CROSS JOIN LATERAL (
      SELECT NULL::bigint, {wake.may_start}, c.held_up WHERE c.answer = {cancel.cancelled} AND c.held_up IS NOT NULL
      UNION ALL SELECT c.parent, {wake.ask_again}, '' WHERE c.parent IS NOT NULL
      UNION ALL SELECT c.job, CASE c.answer WHEN {cancel.requested} THEN {wake.cancel_requested} ELSE {wake.ask_again} END, NULL
        WHERE c.answer IN ({cancel.requested}, {cancel.busy_descendant}, {cancel.has_descendants_left})) r;
  END LOOP;
  RETURN QUERY SELECT * FROM resume_jobs(ids, is_patient);
END
$venturi_wake_jobs$;

-- The same for a worker, which skips locked jobs and waits only briefly for other locks.
CREATE OR REPLACE FUNCTION {schema}.wake_briefly(ids bigint[], after bigint)
RETURNS TABLE (job bigint, answer int, kind text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = '25ms'
AS $venturi_wake_briefly$
BEGIN
  RETURN QUERY SELECT * FROM wake_jobs(ids, after, false);
END
$venturi_wake_briefly$;

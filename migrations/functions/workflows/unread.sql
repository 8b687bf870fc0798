-- The signals that no wait has taken. signal_rows.sql describes their rows.

-- The unread signals of a job. It leaves out further plain signals of a name whose first one has counted.
-- Trap: the operators of json fail on a NUL anywhere in a value. So receipts are read as text, and names are compared as JSON strings.
CREATE OR REPLACE FUNCTION {schema}.unread_signals(job bigint) RETURNS TABLE (entry bigint, name text, nth int)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_unread_signals$
#variable_conflict use_column
DECLARE
  -- A receipt has a name of at most 200 bytes at its start.
  longest   CONSTANT int := 1000;
  numbered  CONSTANT text := '^(.*) [(]signal ([0-9]{1,9})[)]$';
  won       CONSTANT text := '^[[]"signal",(".*")(?:,([0-9]{1,9}))?[]]$';
  took      CONSTANT text := '^[{]"took":[[]([0-9]{1,9}),';
  forgotten CONSTANT text := E'^[{]"forgotten" ?: ?[[]("(?:[^"\\\\]|\\\\.)*"), ?([0-9]{1,9})[]]';
BEGIN
  RETURN QUERY
  -- Only the index journal_step has this order. It leaves out the runs, of which a job may have very many.
  WITH entries AS MATERIALIZED (
    SELECT e.* FROM journal e, {hint.in_index_order}
    WHERE e.job_id = job AND e.event > {event.before_steps} ORDER BY e.note LIMIT {hint.all_rows}),
  signals AS (
    SELECT e.id, e.part_of IS NOT NULL AS is_pushed, CASE WHEN e.note <> coalesce(e.part_of, '') THEN m.parts END AS parts, e.note
    FROM entries e, regexp_match(e.note COLLATE "C", numbered) m (parts)
    WHERE e.event = {event.signal} AND e.attachment IS NOT NULL AND e.waits IS NOT NULL),
  steps AS MATERIALIZED (
    SELECT e.part_of, left(e.attachment::text, longest) COLLATE "C" AS start FROM entries e WHERE e.event = {event.step}),
  facts (fact, quoted, nth, entry, is_pushed) AS (
    SELECT 'sent', to_json(coalesce(s.parts[1], s.note))::text COLLATE "C", coalesce(s.parts[2]::int, 1), s.id, s.is_pushed FROM signals s
    UNION ALL
    SELECT 'taken', m.parts[1], coalesce(m.parts[2]::int, 1), NULL, NULL
    FROM steps s, regexp_match(s.start, won) m (parts) WHERE s.part_of IS NULL AND m.parts IS NOT NULL
    UNION ALL
    SELECT 'taken', to_json(s.part_of)::text, m.parts[1]::int, NULL, NULL
    FROM steps s, regexp_match(s.start, took) m (parts) WHERE s.part_of IS NOT NULL AND m.parts IS NOT NULL
    UNION ALL
    SELECT 'forgotten', m.parts[1], m.parts[2]::int, NULL, NULL
    FROM steps s, regexp_match(s.start, forgotten) m (parts) WHERE s.part_of IS NOT NULL AND m.parts IS NOT NULL),
  judged AS (
    SELECT f.*, max(f.nth) FILTER (WHERE f.fact = 'taken') OVER (PARTITION BY f.quoted) AS last_taken,
      bool_or(f.fact = 'forgotten') OVER (PARTITION BY f.quoted, f.nth) AS is_forgotten
    FROM facts f)
  SELECT j.entry, (j.quoted::json #>> '{}') COLLATE "default", j.nth FROM judged j
  WHERE j.fact = 'sent' AND NOT j.is_forgotten AND (j.last_taken IS NULL OR j.is_pushed AND j.nth > j.last_taken)
  ORDER BY j.entry;
END
$venturi_unread_signals$;

-- True if a job has a signal, or a wait for one has timed out.
CREATE OR REPLACE FUNCTION {schema}.has_signals(job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_signals$
BEGIN
  -- Only the index journal_step has this order. It leaves out the runs, of which there may be many.
  PERFORM FROM journal e, {hint.in_index_order}
  WHERE e.job_id = job AND e.event > {event.before_steps} AND e.event {hint.no_index} = {event.signal}
  ORDER BY e.note LIMIT 1;
  RETURN FOUND;
END
$venturi_has_signals$;

-- Lets a worker report the unread signals of a job that has not completed. Any program may end such
-- a job, but only workers have observers. `its_note` is the note of the job's end.
CREATE OR REPLACE FUNCTION {schema}.report_unread(job bigint, its_kind text, run int, its_note text)
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_report_unread$
BEGIN
  IF has_signals(job) AND NOT is_being_erased(job, run, its_note) THEN
    INSERT INTO unread_report (kind, job_id, run_no, signals)
    SELECT its_kind, job, run, count(*) FROM unread_signals(job) HAVING count(*) > 0
    ON CONFLICT (kind, job_id) DO UPDATE SET run_no = excluded.run_no, signals = excluded.signals;
  END IF;
END
$venturi_report_unread$;

-- A dead or cancelled job is about to be deleted. Keeps the IDs of its signals, and reports the unread
-- ones if it has accepted signals until now. Returns the job.
CREATE OR REPLACE FUNCTION {schema}.conclude_failed_job(job bigint) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_conclude_failed_job$
BEGIN
  IF has_signals(job) THEN
    PERFORM remember_signal_ids(job, NULL, true);
    PERFORM report_unread(job, f.kind, f.run_count, NULL)
    FROM finished f
    WHERE f.id = job AND f.status {hint.no_index} = {status.dead} AND f.cancel_requested_at IS NULL;
  END IF;
  RETURN job;
END
$venturi_conclude_failed_job$;

-- Looks at the signals of jobs that have completed, and remembers their IDs. For each job with unread signals, it returns two elements:
-- its ID and their number. It is volatile, so it sees a signal that was committed while its caller locked the job.
CREATE OR REPLACE FUNCTION {schema}.conclude_signals(jobs bigint[]) RETURNS bigint[]
LANGUAGE plpgsql VOLATILE STRICT
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_conclude_signals$
DECLARE
  job    bigint;
  unread bigint;
  counts bigint[];
BEGIN
  FOR job IN
    -- Only the index journal_step has this order. It leaves out the runs, of which a job without signals may have very many.
    SELECT j.id FROM unnest(jobs) j (id) WHERE (
      SELECT true FROM journal e, {hint.in_index_order}
      WHERE e.job_id = j.id AND e.event > {event.before_steps} AND e.event {hint.no_index} = {event.signal} ORDER BY e.note LIMIT 1)
  LOOP
    -- A role that was made by the script for an older release must still complete its jobs.
    IF has_table_privilege('kept_signal_id', 'INSERT') THEN
      PERFORM remember_signal_ids(job, series => NULL, binds_next_job => false);
    END IF;
    unread := (SELECT count(*) FROM unread_signals(job));
    IF unread > 0 THEN
      counts := counts || ARRAY[job, unread];
    END IF;
  END LOOP;
  RETURN counts;
END
$venturi_conclude_signals$;

-- Marks an unread signal, so that waits pass over it. Returns false if there is no such signal.
-- NULL means that the job is running, and may have read the signal already.
-- Locks: the job, so that no run begins before the commit. It waits for that lock.
CREATE OR REPLACE FUNCTION {schema}.set_signal_aside(job bigint, name text, nth int, by_user text) RETURNS boolean
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_set_signal_aside$
#variable_conflict use_variable
DECLARE
  runs       int;
  is_running boolean;
BEGIN
  -- The job may move between the two tables meanwhile, as it dies or is requeued.
  FOR look IN 1..3 LOOP
    SELECT l.run_count, l.state = {state.claimed} INTO runs, is_running FROM live l WHERE l.id = job FOR SHARE;
    runs := coalesce(runs, (SELECT f.run_count FROM finished f WHERE f.id = job FOR KEY SHARE));
    EXIT WHEN runs IS NOT NULL;
  END LOOP;
  IF runs IS NULL OR NOT EXISTS (SELECT FROM unread_signals(job) u WHERE u.name = name AND u.nth = nth) THEN
    RETURN false;
  ELSIF is_running THEN
    RETURN NULL;
  END IF;
  INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
    VALUES (job, greatest(runs, 0), {event.step}, clock_timestamp(), signal_note(name, nth) || ' (set aside)',
            json_build_object('forgotten', json_build_array(name, nth), 'set_aside', coalesce('by ' || by_user, '')), signal_note(name, nth))
    ON CONFLICT DO NOTHING;
  RETURN FOUND;
END
$venturi_set_signal_aside$;

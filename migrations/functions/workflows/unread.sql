-- The signals that no wait has taken. signal_rows.sql describes their rows.

-- The unread signals of a job. Once a wait has taken a signal, the other plain signals of that name
-- are left out.
-- Trap: the operators of json fail on a NUL anywhere in a value. So the results of steps are read
-- as text, and names are compared as JSON strings.
CREATE OR REPLACE FUNCTION {schema}.unread_signals(job bigint)
RETURNS TABLE (entry bigint, name text, nth int)
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_unread_signals$
#variable_conflict use_column
DECLARE
  -- How much of a step's result is read. The name of a signal is at its start, and has at most
  -- 200 bytes.
  longest   CONSTANT int := 1000;
  -- The note of a signal after the first: paid (signal 2)
  numbered  CONSTANT text := '^(.*) [(]signal ([0-9]{1,9})[)]$';
  -- The result of a `first_of` that a signal has won: ["signal","paid"] or ["signal","paid",2]
  won       CONSTANT text := '^[[]"signal",(".*")(?:,([0-9]{1,9}))?[]]$';
  -- The entry of a wait that has taken a signal of the name in `part_of`: {"took":[2,false]}
  took      CONSTANT text := '^[{]"took":[[]([0-9]{1,9}),';
  -- A signal that a requeue or an operator has set aside: {"forgotten":["paid",2]}
  forgotten CONSTANT text := E'^[{]"forgotten" ?: ?[[]("(?:[^"\\\\]|\\\\.)*"), ?([0-9]{1,9})[]]';
BEGIN
  RETURN QUERY
  -- Only the index `journal_step` has this order. It leaves out the runs, of which a job may have
  -- very many.
  WITH entries AS MATERIALIZED (
    SELECT stored.*
    FROM journal stored, {hint.in_index_order}
    WHERE stored.job_id = job AND stored.event > {event.before_steps}
    ORDER BY stored.note
    LIMIT {hint.all_rows}),

  signals AS (
    SELECT stored.id,
      stored.part_of IS NOT NULL AS is_pushed,
      -- The first note of a series is its name, even if that name ends like a numbered note.
      CASE WHEN stored.note <> coalesce(stored.part_of, '') THEN parsed.parts END AS parts,
      stored.note
    FROM entries stored, regexp_match(stored.note COLLATE "C", numbered) parsed (parts)
    WHERE stored.event = {event.signal}
      AND stored.attachment IS NOT NULL
      AND stored.waits IS NOT NULL),

  steps AS MATERIALIZED (
    SELECT stored.part_of, left(stored.attachment::text, longest) COLLATE "C" AS start
    FROM entries stored
    WHERE stored.event = {event.step}),

  -- What has happened to the nth signal of a name. `quoted` is the name as a JSON string.
  facts (fact, quoted, nth, entry, is_pushed) AS (
    SELECT 'sent', to_json(coalesce(sent.parts[1], sent.note))::text COLLATE "C",
      coalesce(sent.parts[2]::int, 1), sent.id, sent.is_pushed
    FROM signals sent
    UNION ALL
    SELECT 'taken', parsed.parts[1], coalesce(parsed.parts[2]::int, 1), NULL, NULL
    FROM steps step, regexp_match(step.start, won) parsed (parts)
    WHERE step.part_of IS NULL AND parsed.parts IS NOT NULL
    UNION ALL
    SELECT 'taken', to_json(step.part_of)::text, parsed.parts[1]::int, NULL, NULL
    FROM steps step, regexp_match(step.start, took) parsed (parts)
    WHERE step.part_of IS NOT NULL AND parsed.parts IS NOT NULL
    UNION ALL
    SELECT 'forgotten', parsed.parts[1], parsed.parts[2]::int, NULL, NULL
    FROM steps step, regexp_match(step.start, forgotten) parsed (parts)
    WHERE step.part_of IS NOT NULL AND parsed.parts IS NOT NULL),

  judged AS (
    SELECT known.*,
      max(known.nth) FILTER (WHERE known.fact = 'taken')
        OVER (PARTITION BY known.quoted) AS last_taken,
      bool_or(known.fact = 'forgotten')
        OVER (PARTITION BY known.quoted, known.nth) AS is_forgotten
    FROM facts known)

  SELECT unread.entry, (unread.quoted::json #>> '{}') COLLATE "default", unread.nth
  FROM judged unread
  WHERE unread.fact = 'sent'
    AND NOT unread.is_forgotten
    AND (unread.last_taken IS NULL OR unread.is_pushed AND unread.nth > unread.last_taken)
  ORDER BY unread.entry;
END
$venturi_unread_signals$;

-- True if a job has a signal, or a wait for one has timed out.
CREATE OR REPLACE FUNCTION {schema}.has_signals(job bigint) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_has_signals$
BEGIN
  -- Only the index `journal_step` has this order. It leaves out the runs, of which a job may have
  -- very many.
  PERFORM
  FROM journal entry, {hint.in_index_order}
  WHERE entry.job_id = job
    AND entry.event > {event.before_steps}
    AND entry.event {hint.no_index} = {event.signal}
  ORDER BY entry.note
  LIMIT 1;
  RETURN FOUND;
END
$venturi_has_signals$;

-- Lets a worker report the unread signals of a job that has not completed. Any program may end such
-- a job, but only workers have observers. `its_note` is the note of the job's end.
CREATE OR REPLACE FUNCTION {schema}.report_unread(
  job bigint, its_kind text, run int, its_note text) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_report_unread$
BEGIN
  IF has_signals(job) AND NOT is_being_erased(job, run, its_note) THEN
    INSERT INTO unread_report (kind, job_id, run_no, signals)
    SELECT its_kind, job, run, count(*)
    FROM unread_signals(job)
    HAVING count(*) > 0
    ON CONFLICT (kind, job_id) DO UPDATE SET run_no = excluded.run_no, signals = excluded.signals;
  END IF;
END
$venturi_report_unread$;

-- Keeps the signal IDs of a dead or cancelled job that is about to be deleted. If the job has
-- accepted signals until now, this also reports the unread ones. Returns the job.
CREATE OR REPLACE FUNCTION {schema}.conclude_failed_job(job bigint) RETURNS bigint
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_conclude_failed_job$
BEGIN
  IF has_signals(job) THEN
    PERFORM remember_signal_ids(job, series => NULL, binds_next_job => true);
    PERFORM report_unread(job, dead.kind, dead.run_count, its_note => NULL)
    FROM finished dead
    WHERE dead.id = job
      AND dead.status {hint.no_index} = {status.dead}
      AND dead.cancel_requested_at IS NULL;
  END IF;
  RETURN job;
END
$venturi_conclude_failed_job$;

-- Remembers the signal IDs of jobs that have completed, and counts their unread signals. For each
-- job that has some, the result has two elements: the job's ID, and the number of those signals.
-- It is VOLATILE, so it sees a signal that was committed while its caller locked the job.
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
    SELECT given.id
    FROM unnest(jobs) given (id)
    WHERE (
      -- Only the index `journal_step` has this order. It leaves out the runs, of which a job
      -- without signals may have very many.
      SELECT true
      FROM journal entry, {hint.in_index_order}
      WHERE entry.job_id = given.id
        AND entry.event > {event.before_steps}
        AND entry.event {hint.no_index} = {event.signal}
      ORDER BY entry.note
      LIMIT 1)
  LOOP
    PERFORM remember_signal_ids(job, series => NULL, binds_next_job => false);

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
CREATE OR REPLACE FUNCTION {schema}.set_signal_aside(
  job bigint, name text, nth int, by_user text) RETURNS boolean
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
  FOR attempt IN 1..3 LOOP
    SELECT held.run_count, held.state = {state.claimed} INTO runs, is_running
    FROM live held
    WHERE held.id = job
    FOR SHARE;
    runs := coalesce(
      runs,
      (SELECT ended.run_count FROM finished ended WHERE ended.id = job FOR KEY SHARE));
    EXIT WHEN runs IS NOT NULL;
  END LOOP;

  IF runs IS NULL
    OR NOT EXISTS (
      SELECT FROM unread_signals(job) unread
      WHERE unread.name = name AND unread.nth = nth)
  THEN
    RETURN false;
  ELSIF is_running THEN
    RETURN NULL;
  END IF;

  INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
  VALUES (
    job, greatest(runs, 0), {event.step}, clock_timestamp(),
    signal_note(name, nth) || ' (set aside)',
    json_build_object(
      'forgotten', json_build_array(name, nth),
      'set_aside', coalesce('by ' || by_user, '')),
    signal_note(name, nth))
  ON CONFLICT DO NOTHING;
  RETURN FOUND;
END
$venturi_set_signal_aside$;

-- The signals of a job, as its journal has them. src/handler/steps/signals.rs reads the same rows.
--
-- The signals of one name are numbered from 1 without a gap, and none is ever changed. Each is an
-- entry with the event `signal`:
--   note        `signal_note` of its name and number. Because of the unique index `journal_step`,
--               concurrent senders store their signals one after another
--   attachment  its value. NULL means that a wait has timed out before this number was sent. If the
--               entry also has `part_of`, that wait has closed the series, and no further signal is
--               stored
--   part_of     the name, if the signal was pushed. Each pushed signal is delivered. Of the others,
--               the plain signals, only the first readable one is
--   claimed_at  its time, if it came too late for a wait, and no later wait for its name had begun
--   waits       '[]' since schema 33. Older workers did not record which signals they read
--
-- The entries with the event `step` and one of these notes belong to the signals:
--   NAME (taken)       the wait `signal` is over
--   NOTE (unreadable)  a run has failed because it could not decode this value
--   NOTE (set aside)   an operator has made the waits pass over this value
--   NAME (id "ID")     a sender has pushed a signal with this ID

-- The note of the nth signal of a name. The first signal has the plain name.
CREATE OR REPLACE FUNCTION {schema}.signal_note(name text, nth int) RETURNS text
LANGUAGE sql IMMUTABLE
AS $venturi_signal_note$
  SELECT CASE WHEN nth = 1 THEN name ELSE name || ' (signal ' || nth::text || ')' END
$venturi_signal_note$;

-- The signal with this note or, without `is_signal`, the step with it. All columns are NULL if
-- there is no such entry.
CREATE OR REPLACE FUNCTION {schema}.named_entry(
  job bigint, wanted text, is_signal boolean,
  OUT id bigint, OUT value json, OUT at timestamptz, OUT is_pushed boolean)
LANGUAGE plpgsql STABLE
AS $venturi_named_entry$
BEGIN
  -- BETWEEN, unlike =, keeps `note` in the order, and so selects the index `journal_step`.
  SELECT entry.id, entry.attachment, entry.at, entry.part_of IS NOT NULL
  INTO id, value, at, is_pushed
  FROM journal entry, {hint.in_index_order}
  WHERE entry.job_id = job
    AND entry.note BETWEEN wanted AND wanted
    AND entry.event > {event.before_steps}
    AND (entry.event = {event.signal}) = is_signal
  ORDER BY entry.note
  LIMIT 1;
END
$venturi_named_entry$;

-- How many signals of this name the job has. A binary search reads 20 rows for 1,000 of them.
CREATE OR REPLACE FUNCTION {schema}.count_signals(job bigint, name text) RETURNS int
LANGUAGE plpgsql STABLE
AS $venturi_count_signals$
DECLARE
  stored  int := 0;
  missing int;
  nth     int;
BEGIN
  WHILE missing IS NULL OR missing > stored + 1 LOOP
    -- Double the number until one is missing, and then halve the gap.
    nth := coalesce((stored + missing) / 2, 2 * stored + 1);
    IF (named_entry(job, signal_note(name, nth), is_signal => true)).id IS NULL THEN
      missing := nth;
    ELSE
      stored := nth;
    END IF;
  END LOOP;
  RETURN stored;
END
$venturi_count_signals$;

-- True if an operator has set this signal aside.
CREATE OR REPLACE FUNCTION {schema}.is_set_aside(job bigint, name text, nth int) RETURNS boolean
LANGUAGE plpgsql STABLE
AS $venturi_is_set_aside$
BEGIN
  RETURN (named_entry(job, signal_note(name, nth) || ' (set aside)', is_signal => false)).id
    IS NOT NULL;
END
$venturi_is_set_aside$;

-- The waits for this signal in the job's last pause. `timeout` is NULL in a `first_of`, or if the
-- time is not known.
CREATE OR REPLACE FUNCTION {schema}.signal_waits(job bigint, name text)
RETURNS TABLE (timeout timestamptz, is_in_first_of boolean)
LANGUAGE plpgsql STABLE
AS $venturi_signal_waits$
#variable_conflict use_variable
DECLARE
  -- How many runs may have failed since the pause. A job that fails more often is dead.
  most_runs CONSTANT int := 50;
BEGIN
  RETURN QUERY
  SELECT pause.at + make_interval(secs => (listed.wait ->> 'seconds')::float8), listed.wait ? 'in'
  FROM (
    SELECT run.at, run.waits
    FROM (
      SELECT entry.run_no, entry.event, entry.at, entry.waits
      FROM journal entry, {hint.in_index_order}
      WHERE entry.job_id = job AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT most_runs) run
    -- A completed job that was requeued has begun again, so its earlier pauses don't apply.
    WHERE run.waits <> '[]' OR run.event = {event.completed}
    ORDER BY run.run_no DESC
    LIMIT 1) pause
  CROSS JOIN LATERAL jsonb_array_elements(pause.waits) listed (wait)
  WHERE listed.wait ->> 'for' = 'signal'
    AND listed.wait ->> 'name' = name;
END
$venturi_signal_waits$;

-- The answer to a plain signal, when the job already has `stored` signals of its name: 'sent',
-- 'not needed' or 'too late'. NULL means that the signal is not worth storing.
--
-- The first value is the one that the job gets. If it comes after a timeout, a later wait gets it.
-- But the job may be unable to read that value, so a few others are kept until it has taken one.
CREATE OR REPLACE FUNCTION {schema}.answer_to_repeated_signal(
  job bigint, name text, value json, stored int) RETURNS text
LANGUAGE plpgsql STABLE
AS $venturi_answer_to_repeated_signal$
#variable_conflict use_variable
DECLARE
  most_kept CONSTANT int := 10;
  last      record := named_entry(job, signal_note(name, stored), is_signal => true);
  earlier   record;
  waits     record;
  is_needed boolean;
BEGIN
  IF last.is_pushed
    OR (named_entry(job, name || ' (taken)', is_signal => false)).value -> 'took' ->> 0 IS NOT NULL
  THEN
    RETURN NULL;
  END IF;

  SELECT bool_or(entry.is_pushed OR entry.value::text = value::text) AS makes_it_needless,
    bool_or(entry.value IS NULL) AS has_timeout
  INTO earlier
  FROM generate_series(1, stored) numbers (nth),
    named_entry(job, signal_note(name, numbers.nth), is_signal => true) entry
  WHERE NOT is_set_aside(job, name, numbers.nth);

  -- The job needs this value if the last entry is a timeout, is set aside, or is unreadable.
  is_needed := last.value IS NULL
    OR is_set_aside(job, name, stored)
    OR (named_entry(job, signal_note(name, stored) || ' (unreadable)', is_signal => false)).id
      IS NOT NULL;
  IF earlier.makes_it_needless OR NOT is_needed AND stored >= most_kept THEN
    RETURN NULL;
  END IF;

  SELECT min(wait.timeout) AS timeout, bool_or(wait.is_in_first_of) AS has_first_of INTO waits
  FROM signal_waits(job, name) wait;
  IF (earlier.has_timeout OR waits.timeout < clock_timestamp())
    AND waits.has_first_of IS NOT TRUE
  THEN
    RETURN 'too late';
  END IF;
  RETURN CASE WHEN is_needed THEN 'sent' ELSE 'not needed' END;
END
$venturi_answer_to_repeated_signal$;

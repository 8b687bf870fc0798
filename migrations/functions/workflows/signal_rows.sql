-- The signals of a job, as its journal has them. `src/handler/steps/signals.rs` reads the same rows.
--
-- The signals of one name are numbered from 1 without a gap, and none is ever changed. Each is an entry with the event `signal`:
--   note         `signal_note` of its name and number. The unique index journal_step makes concurrent senders take turns.
--   attachment   its value. NULL means that a wait has timed out before this number was sent. With `part_of`, that wait has closed
--                the series, and no further signal is stored.
--   part_of      the name, if it was pushed. Each pushed signal is delivered. Of the others, only the first readable one is.
--   claimed_at   its time, if it came too late for a wait, and no later wait for its name had begun
--   waits        '[]' since schema 33. Older workers did not record which signals they read.
-- These entries with the event `step` belong to them:
--   NAME (taken)        the wait `signal` is over
--   NOTE (unreadable)   a run has failed because it could not decode this value
--   NOTE (set aside)    an operator has made the waits pass over this value
--   NAME (id "ID")      a sender has pushed a signal with this ID

-- The note of the nth signal of a name. The first signal has the plain name, where workers of schema 31 look for it.
CREATE OR REPLACE FUNCTION {schema}.signal_note(name text, nth int) RETURNS text
LANGUAGE sql IMMUTABLE
AS $venturi_signal_note$
  SELECT CASE WHEN nth = 1 THEN name ELSE name || ' (signal ' || nth::text || ')' END
$venturi_signal_note$;

-- The signal with this note, or the other entry. All columns are NULL if there is none.
CREATE OR REPLACE FUNCTION {schema}.named_entry(
  job bigint, wanted text, is_signal boolean, OUT id bigint, OUT value json, OUT at timestamptz, OUT is_pushed boolean)
LANGUAGE plpgsql STABLE
AS $venturi_named_entry$
BEGIN
  SELECT e.id, e.attachment, e.at, e.part_of IS NOT NULL INTO id, value, at, is_pushed
    FROM journal e, {hint.in_index_order}
    WHERE e.job_id = job AND e.note BETWEEN wanted AND wanted AND e.event > {event.before_steps} AND (e.event = {event.signal}) = is_signal
    ORDER BY e.note LIMIT 1;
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
    nth := coalesce((stored + missing) / 2, 2 * stored + 1);
    IF (named_entry(job, signal_note(name, nth), true)).id IS NULL THEN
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
  RETURN (named_entry(job, signal_note(name, nth) || ' (set aside)', false)).id IS NOT NULL;
END
$venturi_is_set_aside$;

-- The waits for this signal in the job's last pause. `timeout` is NULL in a `first_of`, or if the time is not known.
CREATE OR REPLACE FUNCTION {schema}.signal_waits(job bigint, name text) RETURNS TABLE (timeout timestamptz, is_in_first_of boolean)
LANGUAGE plpgsql STABLE
AS $venturi_signal_waits$
#variable_conflict use_variable
DECLARE
  -- Runs that failed since the pause. A job that fails more often is dead.
  most_runs CONSTANT int := 50;
BEGIN
  RETURN QUERY
    SELECT p.at + make_interval(secs => (w.wait ->> 'seconds')::float8), w.wait ? 'in'
    FROM (
      SELECT r.at, r.waits
      FROM (SELECT e.run_no, e.event, e.at, e.waits FROM journal e, {hint.in_index_order}
            WHERE e.job_id = job AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT most_runs) r
      -- A completed job that was requeued has begun again.
      WHERE r.waits <> '[]' OR r.event = {event.completed} ORDER BY r.run_no DESC LIMIT 1) p
    CROSS JOIN LATERAL jsonb_array_elements(p.waits) w (wait)
    WHERE w.wait ->> 'for' = 'signal' AND w.wait ->> 'name' = name;
END
$venturi_signal_waits$;

-- The answer to a signal that is not pushed, when the job has `stored` of its name: 'sent', 'not needed' or 'too late'. NULL means that
-- it is not worth storing. The first value counts, also for a later wait if it comes after a timeout. But the job may be unable to read
-- that value, so a few others are kept until it has taken one.
CREATE OR REPLACE FUNCTION {schema}.answer_to_repeated_signal(job bigint, name text, value json, stored int) RETURNS text
LANGUAGE plpgsql STABLE
AS $venturi_answer_to_repeated_signal$
#variable_conflict use_variable
DECLARE
  most_kept CONSTANT int := 10;
  last      record := named_entry(job, signal_note(name, stored), true);
  earlier   record;
  waits     record;
  counts    boolean;
BEGIN
  IF last.is_pushed OR (named_entry(job, name || ' (taken)', false)).value -> 'took' ->> 0 IS NOT NULL THEN
    RETURN NULL;
  END IF;
  SELECT bool_or(e.is_pushed OR e.value::text = value::text) AS makes_it_needless, bool_or(e.value IS NULL) AS has_timeout INTO earlier
    FROM generate_series(1, stored) n (nth), named_entry(job, signal_note(name, n.nth), true) e
    WHERE NOT is_set_aside(job, name, n.nth);
  counts := last.value IS NULL OR is_set_aside(job, name, stored)
    OR (named_entry(job, signal_note(name, stored) || ' (unreadable)', false)).id IS NOT NULL;
  IF earlier.makes_it_needless OR NOT counts AND stored >= most_kept THEN
    RETURN NULL;
  END IF;
  SELECT min(w.timeout) AS timeout, bool_or(w.is_in_first_of) AS has_first_of INTO waits FROM signal_waits(job, name) w;
  IF (earlier.has_timeout OR waits.timeout < clock_timestamp()) AND waits.has_first_of IS NOT TRUE THEN
    RETURN 'too late';
  END IF;
  RETURN CASE WHEN counts THEN 'sent' ELSE 'not needed' END;
END
$venturi_answer_to_repeated_signal$;

-- Sending signals. signal_rows.sql describes their rows. The functions run with the caller's rights
-- (docs/operate/security.md).

-- Locks a dead job, so that it stays as it is until the commit, and returns the number of its runs.
-- NULL means that the job is not dead, or was cancelled.
CREATE OR REPLACE FUNCTION {schema}.hold_dead_job(job bigint) RETURNS int
LANGUAGE plpgsql VOLATILE
AS $venturi_hold_dead_job$
BEGIN
  RETURN (
    SELECT dead.run_count
    FROM finished dead
    WHERE dead.id = job
      AND dead.status {hint.no_index} = {status.dead}
      AND dead.cancel_requested_at IS NULL
    FOR KEY SHARE);
END
$venturi_hold_dead_job$;

-- Adds a signal to the journal of a job that is locked. Returns 'sent', 'not needed', or
-- 'already finished' if the series is closed.
CREATE OR REPLACE FUNCTION {schema}.add_signal(
  job bigint, run int, name text, value json, is_pushed boolean, signal_id text) RETURNS text
LANGUAGE plpgsql VOLATILE
AS $venturi_add_signal$
#variable_conflict use_variable
DECLARE
  stored   int;
  answer   text;
  is_value boolean;
BEGIN
  LOOP
    stored := count_signals(job, name);
    -- This check comes after the count. So another sender with this ID is either seen here, or has
    -- taken the next number, and then the INSERT conflicts.
    IF signal_id IS NOT NULL
      AND (named_entry(job, signal_id_note(name, signal_id), is_signal => false)).id IS NOT NULL
    THEN
      RETURN 'not needed';
    ELSIF stored > 0 AND (
      SELECT latest.is_pushed AND latest.value IS NULL
      FROM named_entry(job, signal_note(name, stored), is_signal => true) latest)
    THEN
      RETURN 'already finished';
    END IF;

    answer := CASE
      WHEN is_pushed OR stored = 0 THEN 'sent'
      ELSE answer_to_repeated_signal(job, name, value, stored)
    END;
    IF answer IS NULL THEN
      RETURN 'not needed';
    END IF;

    -- The trigger `entry_added` stores a timeout in place of a late first value. The next round
    -- then stores the value behind that timeout.
    INSERT INTO journal AS entry (
      job_id, run_no, event, at, note, attachment, part_of, waits, claimed_at)
    VALUES (
      job, run, {event.signal}, clock_timestamp(), signal_note(name, stored + 1), value,
      CASE WHEN is_pushed THEN name END,
      '[]',
      CASE answer WHEN 'too late' THEN clock_timestamp() END)
    ON CONFLICT (job_id, note, (event = {event.signal})) WHERE event > {event.before_steps}
      DO NOTHING
    RETURNING entry.attachment IS NOT NULL INTO is_value;
    EXIT WHEN is_value;
  END LOOP;

  IF signal_id IS NOT NULL THEN
    INSERT INTO journal (job_id, run_no, event, at, note, attachment, part_of)
    VALUES (job, run, {event.step}, clock_timestamp(), signal_id_note(name, signal_id),
            '{"sent":true}', name);
  END IF;
  RETURN CASE answer WHEN 'sent' THEN 'sent' ELSE 'not needed' END;
END
$venturi_add_signal$;

-- Stores a signal for the current job of the chain with this `id`. Without an `id`, the job is
-- found by its once key. A job that is asked to end takes no signal, and neither does a dead job
-- that was cancelled.
--   answer  'sent', 'not needed', 'already finished' or 'not found'
--   kind    NULL unless the job is unfinished
-- Locks: FOR KEY SHARE on the job, so its run is not settled until the commit. It waits for a
--   transaction that ends the job, or that stores a signal of the same name. Whoever has found the
--   job's row locked, and wants it, goes first (`give_way`).
CREATE OR REPLACE FUNCTION {schema}.store_signal(
  id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text,
  OUT answer text, OUT job bigint, OUT kind text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_store_signal$
#variable_conflict use_variable
DECLARE
  runs         int;
  is_cancelled boolean;
  last_tried   bigint;
  tries        int;
BEGIN
  kinds := CASE WHEN id IS NULL THEN with_declared_names(kinds) END;

  -- Find and lock the job. Meanwhile, it may move between the two tables as it dies or is requeued,
  -- and it may hand over. So each job is tried up to three times.
  LOOP
    IF id IS NULL THEN
      job := (key_holders(kinds, key))[1];
    ELSE
      job := coalesce(current_job(last_tried), id);
    END IF;
    tries      := CASE WHEN job = last_tried THEN tries + 1 ELSE 1 END;
    last_tried := job;

    IF job IS NOT NULL THEN
      PERFORM give_way(job, key_lock => NULL);
    END IF;
    SELECT held.kind, held.run_count, held.cancel_requested_at IS NOT NULL
    INTO kind, runs, is_cancelled
    FROM live held
    WHERE held.id = job
    FOR KEY SHARE;
    IF FOUND AND EXISTS (SELECT FROM finished ended WHERE ended.id = job) THEN
      -- The signals of the finished job would count for the new one.
      RAISE EXCEPTION
        'venturi: job % has the ID of a finished job; '
        'call the function repair(), and send the signal again', job
        USING ERRCODE = '55000';
    END IF;

    runs := coalesce(runs, hold_dead_job(job));
    EXIT WHEN runs IS NOT NULL OR job IS NULL OR tries = 3;
  END LOOP;

  IF signal_id IS NOT NULL
    AND is_signal_id_remembered(
      job, takes_signals => runs IS NOT NULL AND is_cancelled IS NOT TRUE,
      kinds => kinds, once_key => key, id_note => signal_id_note(name, signal_id))
  THEN
    answer := 'not needed';
  ELSIF is_cancelled THEN
    answer := 'already finished';
  ELSIF runs IS NOT NULL THEN
    answer := add_signal(job, greatest(runs, 0), name, value, is_pushed, signal_id);
  ELSE
    answer := coalesce(
      (SELECT 'already finished' FROM finished ended WHERE ended.id = job),
      'not found');
  END IF;
END
$venturi_store_signal$;

-- Fails if a signal can't be stored as it is.
CREATE OR REPLACE FUNCTION {schema}.check_signal(name text, value json, signal_id text) RETURNS void
LANGUAGE plpgsql STABLE
AS $venturi_check_signal$
DECLARE
  problem CONSTANT text := CASE
    WHEN name IS NULL OR name = ''
      THEN 'the name of the signal is empty'
    WHEN octet_length(name) > 200
      THEN format('the name of the signal has %s bytes, at most 200 are stored', octet_length(name))
    WHEN name COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
      THEN 'the name of the signal has a control character'
    WHEN signal_id = ''
      THEN 'the ID of the signal is empty; a signal without one has the ID NULL'
    WHEN octet_length(signal_id) > 200
      THEN format('the ID of the signal has %s bytes, at most 200 are stored',
                  octet_length(signal_id))
    WHEN signal_id COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
      THEN 'the ID of the signal has a control character'
    WHEN value IS NULL
      THEN 'the value is NULL; a signal without data has the value ''null'''
    ELSE problem_of_json(what => 'value', given => value)
  END;
BEGIN
  IF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  END IF;
END
$venturi_check_signal$;

-- The body of `signal`, `push_signal` and their forms with a key. `Queue::signal_with` calls it,
-- too.
CREATE OR REPLACE FUNCTION {schema}.send_signal(
  id bigint, kinds text[], key text, name text, value json, is_pushed boolean, signal_id text,
  notify boolean) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_send_signal$
DECLARE
  sent record;
BEGIN
  IF id IS NULL AND (kinds[1] IS NULL OR key IS NULL) THEN
    RAISE EXCEPTION 'venturi: the job, or its kind or key, is NULL' USING ERRCODE = '22023';
  END IF;
  PERFORM check_signal(name, value, signal_id);

  IF to_regproc('signal_from_coordinator') IS NULL THEN
    SELECT * INTO sent FROM store_signal(id, kinds, key, name, value, is_pushed, signal_id);
  ELSE
    -- citus/passing_on.sql creates this function, because on Citus the tables are on another node.
    SELECT * INTO sent
    FROM signal_from_coordinator(
      id, kinds, key, name, value, is_pushed, signal_id, coalesce(notify, true));
  END IF;

  IF sent.answer = 'sent' AND sent.kind IS NOT NULL AND coalesce(notify, true) THEN
    PERFORM announce_wake(sent.kind, sent.job);
  END IF;
  RETURN sent.answer;
END
$venturi_send_signal$;

-- Sends a signal to the job with this ID. Only the first signal of a name is delivered.
CREATE OR REPLACE FUNCTION {schema}.signal(
  job bigint, name text, value json, notify boolean DEFAULT true) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_signal$
  SELECT send_signal(
    id => job, kinds => NULL, key => NULL, name => name, value => value,
    is_pushed => false, signal_id => NULL, notify => notify)
$venturi_signal$;

COMMENT ON FUNCTION {schema}.signal(bigint, text, json, boolean) IS
  'Sends a signal to a job. Returns sent, not needed, already finished or not found. '
  'notify: false for a transaction that is to be prepared.';

-- Sends a signal to the job with this once key.
CREATE OR REPLACE FUNCTION {schema}.signal_key(
  kind text, once_key text, name text, value json, notify boolean DEFAULT true) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_signal_key$
  SELECT send_signal(
    id => NULL, kinds => ARRAY[kind], key => once_key, name => name, value => value,
    is_pushed => false, signal_id => NULL, notify => notify)
$venturi_signal_key$;

COMMENT ON FUNCTION {schema}.signal_key(text, text, text, json, boolean) IS
  'As signal, for the job of this kind with this once key.';

-- Adds a signal to a series, for the job with this ID. Each pushed signal is delivered, in order.
CREATE OR REPLACE FUNCTION {schema}.push_signal(
  job bigint, name text, value json, id text DEFAULT NULL, notify boolean DEFAULT true) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_push_signal$
  SELECT send_signal(
    id => job, kinds => NULL, key => NULL, name => name, value => value,
    is_pushed => true, signal_id => id, notify => notify)
$venturi_push_signal$;

COMMENT ON FUNCTION {schema}.push_signal(bigint, text, json, text, boolean) IS
  'As signal, but the job gets each one, in order. '
  'A second one with the same name and id is not needed.';

-- Adds a signal to a series, for the job with this once key.
CREATE OR REPLACE FUNCTION {schema}.push_signal_key(
  kind text, once_key text, name text, value json, id text DEFAULT NULL,
  notify boolean DEFAULT true) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_push_signal_key$
  SELECT send_signal(
    id => NULL, kinds => ARRAY[kind], key => once_key, name => name, value => value,
    is_pushed => true, signal_id => id, notify => notify)
$venturi_push_signal_key$;

COMMENT ON FUNCTION {schema}.push_signal_key(text, text, text, json, text, boolean) IS
  'As push_signal, for the job of this kind with this once key.';

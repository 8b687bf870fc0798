-- Pushing a signal to the job of a once key, and starting that job if none takes the signal.

-- Stores the signal, and the job if one is needed.
--   kinds   the kind, and then its former names
--   answer  'sent', 'not needed' or 'started'
--   kind    as in `store_signal`
-- A job that has closed the series or is asked to end loses its key at once. To wait for its end
-- could take forever, because the caller's transaction holds it up.
-- Locks: the key, as an enqueue does, and then those of `store_signal`.
CREATE OR REPLACE FUNCTION {schema}.store_or_start(
  kinds text[], key text, name text, value json, signal_id text,
  payload json, priority int, lane text, trace text, notify boolean,
  OUT answer text, OUT job bigint, OUT kind text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_store_or_start$
#variable_conflict use_variable
DECLARE
  names CONSTANT text[] := with_declared_names(kinds);
BEGIN
  -- This only checks the job, and locks its key.
  PERFORM store_keyed(
    kinds[1], payload, priority, delay => 0, due_at => NULL, dedup_key => NULL, decision => 'keep',
    expected => 'look', carry => NULL, skip => NULL, wait => true, notify => false, trace => trace,
    once_key => key, once_for => 0, lane => lane, until_ended => true, formerly => names);

  IF signal_id IS NOT NULL
    AND is_signal_id_remembered(
      job => NULL, takes_signals => false, kinds => names, once_key => key,
      id_note => signal_id_note(name, signal_id))
  THEN
    answer := 'not needed';
    RETURN;
  END IF;

  SELECT sent.* INTO answer, job, kind
  FROM store_signal(
    id => NULL, kinds => names, key => key, name => name, value => value, is_pushed => true,
    signal_id => signal_id) sent;
  IF answer IN ('sent', 'not needed') THEN
    RETURN;
  ELSIF job IS NOT NULL THEN
    -- The job with the key takes no more signals, so it loses the key.
    PERFORM remember_signal_ids(job, series => NULL, binds_next_job => true);
    PERFORM take_key(names, key, job => 0, its_lane => NULL);
  END IF;

  SELECT stored.id, 'started', kinds[1] INTO job, answer, kind
  FROM store_keyed(
    kinds[1], payload, priority, delay => 0, due_at => NULL, dedup_key => NULL, decision => 'keep',
    expected => '*', carry => NULL, skip => NULL, wait => true, notify => notify, trace => trace,
    once_key => key, once_for => 0, lane => lane, until_ended => true, formerly => names) stored;
  PERFORM add_signal(
    job, run => 0, name => name, value => value, is_pushed => true, signal_id => signal_id);
END
$venturi_store_or_start$;

-- The body of `push_or_start`. The methods of `Queue` call it, too.
CREATE OR REPLACE FUNCTION {schema}.send_or_start(
  kinds text[], key text, name text, value json, signal_id text,
  payload json, priority int, lane text, trace text, notify boolean,
  OUT answer text, OUT job bigint)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_send_or_start$
DECLARE
  kind text;
BEGIN
  PERFORM check_signal(name, value, signal_id);
  trace := coalesce(trace, current_trace());

  IF to_regproc('start_from_coordinator') IS NULL THEN
    SELECT sent.* INTO answer, job, kind
    FROM store_or_start(
      kinds, key, name, value, signal_id, payload, priority, lane, trace, notify) sent;
  ELSE
    -- citus/passing_on.sql creates this function, because on Citus the tables are on another node.
    SELECT sent.* INTO answer, job, kind
    FROM start_from_coordinator(
      kinds, key, name, value, signal_id, payload, priority, lane, trace, notify) sent;
  END IF;

  IF answer = 'sent' AND kind IS NOT NULL AND notify THEN
    PERFORM announce_wake(kind, job);
  END IF;
END
$venturi_send_or_start$;

-- Adds a signal to a series of the job with this once key, or of a new job with this payload.
CREATE OR REPLACE FUNCTION {schema}.push_or_start(
  kind text, payload json, once_key text, name text, value json, id text DEFAULT NULL,
  priority int DEFAULT 1, lane text DEFAULT NULL, notify boolean DEFAULT true) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_push_or_start$
BEGIN
  IF once_key IS NULL THEN
    RAISE EXCEPTION 'venturi: the once key is NULL, but the job is found by it'
      USING ERRCODE = '22023';
  END IF;
  PERFORM check_new_job(payload, lane);
  RETURN (send_or_start(
    ARRAY[kind], once_key, name, value, id, payload, priority, lane,
    trace => NULL, notify => coalesce(notify, true))).answer;
END
$venturi_push_or_start$;

COMMENT ON FUNCTION {schema}.push_or_start(
  text, json, text, text, json, text, int, text, boolean) IS
  'As push_signal_key, but it enqueues the job if none takes the signal. '
  'Returns sent, not needed or started.';

-- Sending signals. The functions run with the caller's rights (docs/security.md).

-- When the job's wait for this signal times out. NULL means that it doesn't wait for it, or that the time is not known.
CREATE OR REPLACE FUNCTION {schema}.signal_timeout(job bigint, name text) RETURNS timestamptz
LANGUAGE plpgsql STABLE
AS $venturi_signal_timeout$
#variable_conflict use_variable
DECLARE
  -- Runs that failed since the pause. A job that fails more often is dead.
  most_runs CONSTANT int := 50;
BEGIN
  RETURN (
    SELECT min(p.at + make_interval(secs => (w.wait ->> 'seconds')::float8))
    FROM (
      SELECT r.at, r.waits
      FROM (SELECT e.run_no, e.event, e.at, e.waits FROM journal e, generate_series(1, (SELECT 1)) in_order
            WHERE e.job_id = job AND e.claimed_by IS NOT NULL ORDER BY e.run_no DESC LIMIT most_runs) r
      -- A completed job that was requeued has begun again.
      WHERE r.waits <> '[]' OR r.event = 3 ORDER BY r.run_no DESC LIMIT 1) p
    CROSS JOIN LATERAL jsonb_array_elements(p.waits) w (wait)
    WHERE w.wait ->> 'for' = 'signal' AND w.wait ->> 'name' = name);
END
$venturi_signal_timeout$;

-- Stores a signal for the job with this id. Without one, the job is found by its once key, under the first of `kinds` that has it.
-- `answer` is 'sent', 'not needed', 'already finished' or 'not found'.
-- Locks: FOR KEY SHARE on the job, so its run is not settled until the commit. It waits for a transaction that ends the job, or
--   that stores the same name.
CREATE OR REPLACE FUNCTION {schema}.store_signal(
  id bigint, kinds text[], key text, name text, value json, OUT answer text, OUT job bigint, OUT kind text)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_store_signal$
#variable_conflict use_variable
DECLARE
  runs      int;
  is_stored boolean;
BEGIN
  job := coalesce(id, (
    SELECT o.job_id FROM unnest(kinds) WITH ORDINALITY k (kind, nth)
    CROSS JOIN LATERAL (SELECT o.job_id FROM once o WHERE o.kind = k.kind COLLATE "C" AND o.key = key COLLATE "C" OFFSET 0) o
    ORDER BY k.nth LIMIT 1));
  SELECT l.kind, l.run_count INTO kind, runs FROM live l WHERE l.id = job FOR KEY SHARE;
  IF FOUND THEN
    INSERT INTO journal AS e (job_id, run_no, event, at, note, attachment) VALUES (job, greatest(runs, 0), 14, clock_timestamp(), name, value)
      ON CONFLICT DO NOTHING RETURNING e.attachment IS NOT NULL INTO is_stored;
    answer := CASE WHEN is_stored THEN 'sent' ELSE 'not needed' END;
  ELSE
    answer := coalesce((SELECT 'already finished' FROM finished f WHERE f.id = job), 'not found');
  END IF;
END
$venturi_store_signal$;

-- The body of `signal` and `signal_key`. `Queue::signal_with` calls it, too.
CREATE OR REPLACE FUNCTION {schema}.send_signal(id bigint, kinds text[], key text, name text, value json, notify boolean) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_send_signal$
DECLARE
  problem CONSTANT text := CASE
    WHEN id IS NULL AND (kinds[1] IS NULL OR key IS NULL) THEN 'the job, or its kind or key, is NULL'
    WHEN name IS NULL OR name = '' THEN 'the name of the signal is empty'
    WHEN octet_length(name) > 200 THEN format('the name of the signal has %s bytes, at most 200 are stored', octet_length(name))
    WHEN name COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN 'the name of the signal has a control character'
    WHEN value IS NULL THEN 'the value is NULL; a signal without data has the value ''null'''
    WHEN octet_length(value::text) > 1000000 THEN format('the value has %s bytes, at most 1000000 are stored', octet_length(value::text)) END;
  sent record;
BEGIN
  IF problem IS NOT NULL THEN
    RAISE EXCEPTION 'venturi: %', problem USING ERRCODE = '22023';
  ELSIF to_regproc('signal_from_coordinator') IS NULL THEN
    SELECT * INTO sent FROM store_signal(id, kinds, key, name, value);
  ELSE
    -- citus.sql makes it, because on Citus the tables are on another server.
    SELECT * INTO sent FROM signal_from_coordinator(id, kinds, key, name, value);
  END IF;
  IF sent.answer = 'sent' AND coalesce(notify, true) THEN
    PERFORM announce_wake(sent.kind, sent.job);
  END IF;
  RETURN sent.answer;
END
$venturi_send_signal$;

CREATE OR REPLACE FUNCTION {schema}.signal(job bigint, name text, value json, notify boolean DEFAULT true) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_signal$ SELECT send_signal(job, NULL, NULL, name, value, notify) $venturi_signal$;

COMMENT ON FUNCTION {schema}.signal(bigint, text, json, boolean) IS
  'Sends a signal to a job. Returns sent, not needed, already finished or not found. notify: false for a transaction that is to be prepared.';

CREATE OR REPLACE FUNCTION {schema}.signal_key(kind text, once_key text, name text, value json, notify boolean DEFAULT true) RETURNS text
LANGUAGE sql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_signal_key$ SELECT send_signal(NULL, ARRAY[kind], once_key, name, value, notify) $venturi_signal_key$;

COMMENT ON FUNCTION {schema}.signal_key(text, text, text, json, boolean) IS 'As signal, for the job of this kind with this once key.';

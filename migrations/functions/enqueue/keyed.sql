-- The enqueue for clients that decide themselves how to merge a job with a pending one.
--
-- A job with a dedup key has to be looked for, decided upon and written under one lock. A plain statement cannot do that,
-- because its snapshot is older than the lock that it waits for.
--
-- The functions run with the caller's rights: SELECT, INSERT and UPDATE on live, these and DELETE on payload, SELECT and INSERT on
-- journal.
-- A once key also needs SELECT, INSERT and UPDATE on once (docs/operate/security.md). They find these tables whatever the caller's
-- search_path is.
--
-- SQLSTATEs of our own: 22023 means that an argument makes no sense, and the message says which and why. VT001 means that a
-- key was given above READ COMMITTED. From the server: 55P03 means that another transaction had the key for too long (see
-- `wait`). 40P01 means that two transactions wanted two keys in opposite orders.

-- The trace context that the transaction has set for its jobs:
--
--   SET LOCAL venturi.trace = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01';
--
-- A setting, so that triggers and other languages can hand it on, and nothing is left behind in a session. NULL means that
-- there is none, or that it is too long or has control characters.
CREATE OR REPLACE FUNCTION {schema}.current_trace() RETURNS text
LANGUAGE sql STABLE PARALLEL SAFE
RETURN CASE WHEN octet_length(current_setting('venturi.trace', true)) BETWEEN 1 AND 512
              AND current_setting('venturi.trace', true) COLLATE "C" !~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
            THEN current_setting('venturi.trace', true) END;

COMMENT ON FUNCTION {schema}.current_trace() IS
  'The setting venturi.trace, where it is at most 512 bytes without control characters: what a job that is enqueued without a trace context gets.';

-- One round of an enqueue. The candidate is the oldest pending job of this kind with this key. With debounce it is the newest.
--
--   kind, payload    of the row to write
--   priority         0 high, 1 normal, 2 low
--   delay            seconds from now. 0 or less means ready at once. At most 100 years.
--   due_at           the time itself. If it is given, delay is ignored. The past means now; the latest is the end of 9999.
--   dedup_key        NULL means none. Then the job is inserted at once, and of what follows only notify and trace count.
--   decision         what to do with the candidate. NULL means not decided yet.
--                      'keep'         leave it as it is
--                      'replace'      give it this payload and priority, and remove its carry. Forgive its failures if the payload is another one
--                      'with'         give it this payload, which was made of both, and this carry; keep the more urgent
--                                     priority
--                      'independent'  leave it as it is, and insert this job beside it
--                    'replace' and 'with' keep the earlier due time. But they never end a time that an error has named, nor the
--                    backoff of failures that they keep.
--   expected         the candidate that the decision is about: the `version` from an earlier answer. NULL means that there is
--                    none. '*' means any or none, and does not go with 'with'. 'look' fits nothing, even without a dedup
--                    key. So the call takes the keys and describes the candidate, but never writes.
--   carry            for 'with'. NULL keeps the stored one.
--   skip             ids of candidates to ignore, because the caller cannot read them. NULL means none.
--   wait             false: answer 'busy' instead of waiting for another transaction. true: wait for up to 5 seconds, or for
--                    the session's lock_timeout if it has one.
--   notify           wake workers when the transaction commits, if there is a reason
--   trace            the context of the trace that the job belongs to. NULL or empty means none. 'replace' and 'with' give it to
--                    the candidate, if there is one. 'keep' leaves the candidate's.
--   start_within     seconds from the due time. A job that has not started by then is cancelled. NULL means no deadline.
--                    'replace' gives the deadline to the candidate. 'keep' and 'with' let the later one count, or else this
--                    task could be lost with an older one. At most 100 years.
--   once_key         NULL means none. Otherwise the answer is the job of an earlier call of this kind with the same key.
--   once_for         seconds for which this call is remembered, if it is the first. At most 100 years.
--   created_at       when the job was meant to be stored, for the job of a schedule. NULL means now.
--   lane             the customer, account or API key that the job belongs to. NULL or empty means none. 'replace' and 'with' give
--                    it to the candidate.
--   debounce_at_most NULL means no debounce. Otherwise the candidate is postponed by `delay`, up to so many seconds from its first call.
--   until_ended      the once key also counts for as long as its job has not ended
--   formerly         former names of the kind. The once key also counts under these, and under those that workers declare.
--
-- Returns one row:
--   answer 'inserted', 'kept', 'replaced' or 'merged' (by 'with'): done. `id` is the job that now stands for the task. due_in is
--          the seconds until it is due. `wakes` says whether to tell waiting workers, because the job is new, due earlier,
--          more urgent than before or in another lane.
--   answer 'repeated': nothing was written, because `id` is the job of an earlier call with this once key. It may have ended,
--          or be the first of a chain.
--   answer 'changed': nothing was written, because the candidate is not the expected one. The columns id, version, due_in and
--          found_* describe it. Decide and call again. If id is NULL, there is no candidate any more. Then call again with
--          expected NULL and the task's own payload.
--   answer 'busy': nothing was written, because another transaction has the key or the candidate. Call again later.
--
-- Locks: an advisory lock on schema, kind and each key to the end of the transaction, then the candidate. Take several keys in
-- the order of (kind, once_key, dedup_key) COLLATE "C", or two transactions may wait for each other.
-- Index: live_dedup, live_pkey, once_pkey. Without the settings below the planner might read an empty table as a whole, and keep that plan.
CREATE OR REPLACE FUNCTION {schema}.store_keyed(
  kind text, payload json, priority int, delay double precision, due_at timestamptz, dedup_key text,
  decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean,
  trace text,
  start_within double precision DEFAULT NULL, once_key text DEFAULT NULL, once_for double precision DEFAULT NULL,
  created_at timestamptz DEFAULT NULL, lane text DEFAULT NULL,
  debounce_at_most double precision DEFAULT NULL, until_ended boolean DEFAULT false, formerly text[] DEFAULT NULL,
  OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean,
  OUT found_payload json, OUT found_carry json, OUT found_priority int, OUT found_created_at timestamptz,
  OUT found_visible_at timestamptz, OUT found_run_count int, OUT found_failure_count int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $venturi_store_keyed$
#variable_conflict use_column
<<it>>
DECLARE
  schema_name CONSTANT text := (current_schemas(false))[2];
  century     CONSTANT double precision := 3153600000;
  end_of_9999 CONSTANT timestamptz := to_timestamp(253402300799);
  key         text;
  keys        text[];
  names       text[];
  lock_id     bigint;
  held        bigint;
  pending     record;
  at          timestamptz;
  due         timestamptz;
  deadline    timestamptz;
  is_taken    boolean;
  failures    int := 0;
  passed      bigint[];
  large       CONSTANT boolean := octet_length(store_keyed.payload::text) > 1024;
  limits_wait CONSTANT boolean := store_keyed.wait AND current_setting('lock_timeout') = '0';
BEGIN
  CASE
    WHEN store_keyed.kind IS NULL OR store_keyed.kind = '' THEN
      RAISE EXCEPTION 'venturi: the kind is empty' USING ERRCODE = '22023';
    WHEN octet_length(store_keyed.kind) > 100 THEN
      RAISE EXCEPTION 'venturi: the kind has % bytes, at most 100 are stored', octet_length(store_keyed.kind)
        USING ERRCODE = '22023';
    WHEN store_keyed.kind COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the kind has a control character' USING ERRCODE = '22023';
    WHEN store_keyed.payload IS NULL THEN
      RAISE EXCEPTION 'venturi: the payload is NULL; a task without data has the payload ''null'''
        USING ERRCODE = '22023';
    WHEN store_keyed.priority IS NULL OR store_keyed.priority NOT BETWEEN 0 AND 2 THEN
      RAISE EXCEPTION 'venturi: the priority is %, not 0 (high), 1 (normal) or 2 (low)', store_keyed.priority
        USING ERRCODE = '22023';
    WHEN store_keyed.delay = 'NaN' THEN
      RAISE EXCEPTION 'venturi: the delay is not a number' USING ERRCODE = '22023';
    WHEN store_keyed.dedup_key = '' THEN
      RAISE EXCEPTION 'venturi: the dedup key is empty; NULL means none' USING ERRCODE = '22023';
    WHEN octet_length(store_keyed.dedup_key) > 200 THEN
      RAISE EXCEPTION 'venturi: the dedup key has % bytes, at most 200 are stored', octet_length(store_keyed.dedup_key)
        USING ERRCODE = '22023';
    WHEN store_keyed.dedup_key COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the dedup key has a control character' USING ERRCODE = '22023';
    WHEN store_keyed.start_within = 'NaN' THEN
      RAISE EXCEPTION 'venturi: start_within is not a number' USING ERRCODE = '22023';
    WHEN store_keyed.once_key = '' THEN
      RAISE EXCEPTION 'venturi: the once key is empty; NULL means none' USING ERRCODE = '22023';
    WHEN octet_length(store_keyed.once_key) > 200 THEN
      RAISE EXCEPTION 'venturi: the once key has % bytes, at most 200 are stored', octet_length(store_keyed.once_key)
        USING ERRCODE = '22023';
    WHEN store_keyed.once_key COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the once key has a control character' USING ERRCODE = '22023';
    WHEN store_keyed.once_for = 'NaN' OR (store_keyed.once_key IS NULL) <> (store_keyed.once_for IS NULL) THEN
      RAISE EXCEPTION 'venturi: once_key needs once_for, a number of seconds, and the other way round'
        USING ERRCODE = '22023';
    WHEN octet_length(store_keyed.trace) > 512 THEN
      RAISE EXCEPTION 'venturi: the trace context has % bytes, at most 512 are stored', octet_length(store_keyed.trace)
        USING ERRCODE = '22023';
    WHEN store_keyed.trace COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the trace context has a control character' USING ERRCODE = '22023';
    WHEN octet_length(store_keyed.lane) > 200 THEN
      RAISE EXCEPTION 'venturi: the lane has % bytes, at most 200 are stored', octet_length(store_keyed.lane)
        USING ERRCODE = '22023';
    WHEN store_keyed.lane COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the lane has a control character' USING ERRCODE = '22023';
    WHEN store_keyed.decision NOT IN ('keep', 'replace', 'with', 'independent') THEN
      RAISE EXCEPTION 'venturi: the decision about a duplicate is %, not keep, replace or independent',
        quote_literal(store_keyed.decision) USING ERRCODE = '22023';
    WHEN store_keyed.decision IS NULL AND store_keyed.expected IS NOT NULL
      OR store_keyed.decision = 'with' AND (store_keyed.expected IS NULL OR store_keyed.expected = '*') THEN
      RAISE EXCEPTION 'venturi: the decision and what it is about do not fit together' USING ERRCODE = '22023';
    ELSE NULL;
  END CASE;

  IF coalesce(store_keyed.once_key, store_keyed.dedup_key) IS NOT NULL THEN
    IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
      RAISE EXCEPTION 'venturi: a job with a dedup key or a once key cannot be enqueued in a transaction that is %',
        current_setting('transaction_isolation') USING ERRCODE = 'VT001',
        DETAIL = 'Its snapshot does not show what others have enqueued while it waited for the key.',
        HINT = 'Use a transaction that is READ COMMITTED.';
    END IF;
    IF limits_wait THEN
      PERFORM set_config('lock_timeout', '5s', true);
    END IF;
    IF store_keyed.once_key IS NOT NULL THEN
      names := with_declared_names(store_keyed.kind || store_keyed.formerly);
      keys  := ARRAY(SELECT n.name || ' once ' || store_keyed.once_key FROM unnest(names) n (name));
    END IF;
    -- In statements of their own, so that the next one has a later snapshot. That shows what the last holder has committed.
    FOREACH key IN ARRAY array_remove(keys || (store_keyed.kind || ' ' || store_keyed.dedup_key), NULL) LOOP
      lock_id := hashtextextended(format('venturi %s %s', schema_name, it.key), 0);
      IF store_keyed.wait THEN
        PERFORM pg_advisory_xact_lock(lock_id);
      ELSIF NOT pg_try_advisory_xact_lock(lock_id) THEN
        answer := 'busy';
        RETURN;
      END IF;
    END LOOP;

    IF store_keyed.once_key IS NOT NULL THEN
      -- One statement, so that key and job are seen on the same side of a handover.
      SELECT o.job_id,
             o.expires_at > clock_timestamp() AND o.is_over IS NULL OR holds_key(o.job_id, store_keyed.once_key, store_keyed.until_ended)
        INTO id, is_taken FROM once o
        WHERE o.kind = ANY (names COLLATE "C") AND o.key = (store_keyed.once_key COLLATE "C")
        ORDER BY 2 DESC LIMIT 1;
      IF is_taken THEN
        id     := first_job(id);
        answer := 'repeated';
        due_in := 0;
        wakes  := false;
      ELSIF FOUND THEN
        id := NULL;
      END IF;
    END IF;

    WHILE answer IS NULL AND store_keyed.dedup_key IS NOT NULL LOOP
      IF store_keyed.debounce_at_most IS NOT NULL OR store_keyed.until_ended THEN
        passed := passed_over(store_keyed.kind, store_keyed.dedup_key, store_keyed.skip, store_keyed.debounce_at_most IS NOT NULL,
                              store_keyed.until_ended);
      END IF;
      SELECT j.id, j.run_count, j.failure_count, j.priority, j.created_at, j.visible_at, j.start_by, j.lane, j.state, j.carry,
             j.deferred_run = j.run_count AS is_deferred,
             j.payload IS NULL AS large, coalesce(j.payload, (SELECT p.body FROM payload p WHERE p.job_id = j.id)) AS payload,
             -- One transaction never puts two versions of a row at the same place.
             format('%s.%s.%s.%s', j.id, j.run_count, j.xmin, j.ctid) AS version
        INTO pending
        FROM live j
        WHERE j.kind = (store_keyed.kind COLLATE "C") AND j.dedup_key = (store_keyed.dedup_key COLLATE "C")
          AND j.state < {state.claimed} AND j.id <> ALL (coalesce(passed, store_keyed.skip, '{}'))
          -- A job with steps or signals can't take another payload, because they are not about that one.
          AND NOT EXISTS (SELECT 1 FROM journal s WHERE s.job_id = j.id AND s.event > {event.before_steps} OFFSET 0)
        ORDER BY j.created_at, j.id
        LIMIT 1;
      EXIT WHEN pending.id IS NULL AND (store_keyed.expected IS NULL OR store_keyed.expected = '*');
      IF pending.id IS NULL OR (store_keyed.expected IS DISTINCT FROM '*'
                              AND store_keyed.expected IS DISTINCT FROM pending.version) THEN
        answer              := 'changed';
        id                  := pending.id;
        version             := pending.version;
        -- Subtracted as numbers, because an infinite time in one row must not fail the jobs beside it.
        due_in              := extract(epoch FROM pending.visible_at) - extract(epoch FROM clock_timestamp());
        found_payload       := pending.payload;
        found_carry         := pending.carry;
        found_priority      := pending.priority;
        found_created_at    := pending.created_at;
        found_visible_at    := pending.visible_at;
        found_run_count     := pending.run_count;
        found_failure_count := pending.failure_count;
        EXIT;
      END IF;
      EXIT WHEN pending.id = held;
      -- Then look once more, because it may have changed before we had the lock. FOR UPDATE also waits for a signal that is on its way.
      IF store_keyed.wait THEN
        SELECT j.id INTO held FROM live j WHERE j.id = pending.id AND j.state + 0 < {state.claimed} FOR UPDATE;
      ELSE
        SELECT j.id INTO held FROM live j WHERE j.id = pending.id AND j.state + 0 < {state.claimed} FOR UPDATE SKIP LOCKED;
        IF held IS NULL THEN
          answer := 'busy';
          RETURN;
        END IF;
      END IF;
    END LOOP;
    -- An error resets it as well, because the setting is the transaction's.
    IF limits_wait THEN
      PERFORM set_config('lock_timeout', '0', true);
    END IF;
    IF answer IS NOT NULL THEN
      RETURN;
    END IF;
  END IF;

  IF store_keyed.expected = 'look' THEN
    answer := 'changed';
    RETURN;
  END IF;

  -- Not now(), which is when the transaction began.
  at  := coalesce(store_keyed.created_at, clock_timestamp());
  due := CASE
    WHEN store_keyed.debounce_at_most IS NOT NULL THEN
      debounced_due(CASE WHEN store_keyed.decision <> 'independent' THEN held END, store_keyed.decision = 'keep' AND held IS NOT NULL,
                    store_keyed.delay, store_keyed.debounce_at_most, at)
    WHEN store_keyed.due_at IS NULL THEN
      at + make_interval(secs => least(greatest(coalesce(store_keyed.delay, 0), 0), century))
    ELSE least(greatest(store_keyed.due_at, at), end_of_9999) END;
  IF held IS NOT NULL AND store_keyed.decision IN ('replace', 'with') THEN
    IF pending.failure_count > 0 AND (store_keyed.decision = 'with' OR is_same_json(store_keyed.payload, pending.payload)) THEN
      failures := pending.failure_count;
    END IF;
    IF pending.is_deferred OR failures > 0 AND last_run_has_failed(held) THEN
      due := greatest(due, pending.visible_at);
    END IF;
  END IF;
  deadline := CASE WHEN store_keyed.start_within IS NOT NULL THEN
    greatest(due, at) + make_interval(secs => least(greatest(store_keyed.start_within, 0), century)) END;

  IF held IS NULL OR store_keyed.decision = 'independent' THEN
    INSERT INTO live AS j (created_at, visible_at, state, lane, kind, priority, dedup_key, payload, trace, start_by, unique_key)
      VALUES (at, due, CASE WHEN due > at THEN {state.scheduled} WHEN store_keyed.lane > '' THEN {state.ready_in_lane} ELSE {state.ready} END,
              nullif(store_keyed.lane, ''), store_keyed.kind, store_keyed.priority,
              store_keyed.dedup_key, CASE WHEN NOT large THEN store_keyed.payload END,
              nullif(store_keyed.trace, ''), deadline, CASE WHEN store_keyed.until_ended THEN store_keyed.once_key END)
      RETURNING j.id INTO id;
    IF large THEN
      INSERT INTO payload (job_id, body) VALUES (store_keyed.id, store_keyed.payload);
    END IF;
    answer := 'inserted';
    wakes  := true;
  ELSE
    id := held;
    IF store_keyed.decision <> 'replace' THEN
      deadline := CASE WHEN deadline IS NOT NULL AND pending.start_by IS NOT NULL THEN greatest(deadline, pending.start_by) END;
    END IF;
    IF store_keyed.decision = 'keep' THEN
      IF deadline IS DISTINCT FROM pending.start_by THEN
        UPDATE live j SET start_by = deadline WHERE j.id = held;
      END IF;
      answer := 'kept';
      IF store_keyed.debounce_at_most IS NOT NULL AND due > greatest(pending.visible_at, at) THEN
        UPDATE live j SET visible_at = due, state = {state.scheduled} WHERE j.id = held;
        wakes := pending.state <> {state.scheduled};
      ELSE
        due   := pending.visible_at;
        wakes := false;
      END IF;
    ELSE
      due    := least(due, CASE WHEN store_keyed.debounce_at_most IS NULL THEN pending.visible_at END);
      -- Workers claim only after their own promotion, so they must hear of another change of the state.
      wakes  := due < pending.visible_at OR store_keyed.priority < pending.priority
                OR coalesce(store_keyed.lane, '') <> coalesce(pending.lane, '') OR (pending.state = {state.scheduled}) <> (due > at);
      answer := CASE store_keyed.decision WHEN 'replace' THEN 'replaced' ELSE 'merged' END;
      UPDATE live j SET
          visible_at    = due,
          state         = CASE WHEN due > at THEN {state.scheduled} WHEN store_keyed.lane > '' THEN {state.ready_in_lane} ELSE {state.ready} END,
          lane          = nullif(store_keyed.lane, ''),
          payload       = CASE WHEN NOT large THEN store_keyed.payload END,
          priority      = CASE answer WHEN 'replaced' THEN store_keyed.priority
                                      ELSE least(store_keyed.priority, pending.priority) END,
          carry         = CASE answer WHEN 'merged' THEN coalesce(store_keyed.carry, j.carry) END,
          failure_count = failures,
          trace         = coalesce(nullif(store_keyed.trace, ''), j.trace),
          start_by      = deadline
        WHERE j.id = held;
      IF large THEN
        INSERT INTO payload (job_id, body) VALUES (held, store_keyed.payload)
          ON CONFLICT (job_id) DO UPDATE SET body = excluded.body;
      ELSIF pending.large THEN
        DELETE FROM payload p WHERE p.job_id = held;
      END IF;
    END IF;
    INSERT INTO journal (job_id, run_no, event, at, note) VALUES (held, pending.run_count, {event.merged}, it.at, answer);
  END IF;

  IF store_keyed.once_key IS NOT NULL THEN
    IF is_taken IS FALSE THEN
      PERFORM take_key(names, store_keyed.once_key, store_keyed.id, store_keyed.lane);
    END IF;
    INSERT INTO once (kind, key, job_id, lane, expires_at)
      VALUES (store_keyed.kind, store_keyed.once_key, store_keyed.id, store_keyed.lane,
              at + make_interval(secs => least(greatest(store_keyed.once_for, 0), century)))
      ON CONFLICT (kind, key) DO UPDATE SET job_id = excluded.job_id, lane = excluded.lane, expires_at = excluded.expires_at, is_over = NULL;
    IF store_keyed.until_ended THEN
      UPDATE live j SET unique_key = store_keyed.once_key WHERE j.id = store_keyed.id AND j.unique_key IS NULL;
    END IF;
  END IF;

  due_in := greatest(extract(epoch FROM due) - extract(epoch FROM at), 0);
  IF store_keyed.notify AND wakes THEN
    -- In the format that workers parse.
    PERFORM announce_ids(format('v1;%s;%s%s',
      CASE WHEN store_keyed.kind COLLATE "C" ~ '[,;]' THEN '*' ELSE store_keyed.kind END, ceil(due_in * 1000)::bigint,
      CASE WHEN due_in > 0 THEN format(';at=%s', ceil(extract(epoch FROM due) * 1000)::bigint) END),
      CASE WHEN answer = 'inserted' AND due_in = 0 THEN ARRAY[store_keyed.id] END);
  END IF;
END
$venturi_store_keyed$;

-- The same for callers that know no former names.
CREATE OR REPLACE FUNCTION {schema}.enqueue_keyed(
  kind text, payload json, priority int, delay double precision, due_at timestamptz, dedup_key text,
  decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean,
  trace text DEFAULT {schema}.current_trace(),
  start_within double precision DEFAULT NULL, once_key text DEFAULT NULL, once_for double precision DEFAULT NULL,
  created_at timestamptz DEFAULT NULL, lane text DEFAULT NULL,
  debounce_at_most double precision DEFAULT NULL, until_ended boolean DEFAULT false,
  OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean,
  OUT found_payload json, OUT found_carry json, OUT found_priority int, OUT found_created_at timestamptz,
  OUT found_visible_at timestamptz, OUT found_run_count int, OUT found_failure_count int)
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_enqueue_keyed$
BEGIN
  SELECT stored.*
  INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority, found_created_at,
    found_visible_at, found_run_count, found_failure_count
  FROM store_keyed(
    kind, payload, priority, delay, due_at, dedup_key, decision, expected, carry, skip, wait, notify, trace,
    start_within, once_key, once_for, created_at, lane, debounce_at_most, until_ended) stored;
END
$venturi_enqueue_keyed$;

COMMENT ON FUNCTION {schema}.enqueue_keyed(text, json, int, double precision, timestamptz, text, text, text, json, bigint[], boolean, boolean, text, double precision, text, double precision, timestamptz, text, double precision, boolean) IS
  'One round of an enqueue whose caller decides how it is merged with a pending job that has the same dedup key.';

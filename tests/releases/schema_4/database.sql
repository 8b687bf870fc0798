-- Written by scripts/freeze-release 3e9f81d. Never edit it.

SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE FUNCTION frozen_schema.current_trace() RETURNS text
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN CASE WHEN (((octet_length(current_setting('venturi.trace'::text, true)) >= 1) AND (octet_length(current_setting('venturi.trace'::text, true)) <= 512)) AND ((current_setting('venturi.trace'::text, true) COLLATE "C") !~ '[\u0001-\u001f\u007f-\u009f]'::text)) THEN current_setting('venturi.trace'::text, true) ELSE NULL::text END;

CREATE FUNCTION frozen_schema.enqueue(kind text, payload json DEFAULT 'null'::json, priority integer DEFAULT 1, delay double precision DEFAULT 0, dedup_key text DEFAULT NULL::text, on_duplicate text DEFAULT 'replace'::text, due_at timestamp with time zone DEFAULT NULL::timestamp with time zone, notify boolean DEFAULT true) RETURNS bigint
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $$
BEGIN
  IF octet_length(payload::text) > 1000000 THEN
    RAISE EXCEPTION 'venturi: the payload has % bytes, at most 1000000 are stored', octet_length(payload::text)
      USING ERRCODE = '22023', HINT = 'Store the data elsewhere and enqueue its name.';
  END IF;
  IF on_duplicate IS NULL OR on_duplicate = 'with' THEN
    RAISE EXCEPTION 'venturi: on_duplicate is %, not keep, replace or independent', coalesce(quote_literal(on_duplicate), 'NULL')
      USING ERRCODE = '22023';
  END IF;
  RETURN (SELECT e.id FROM enqueue_keyed(kind, payload, priority, delay, due_at, dedup_key, on_duplicate, '*', NULL,
                                         NULL, true, coalesce(notify, true), current_trace()) e);
END
$$;

CREATE FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    AS $_$
BEGIN
  SELECT e.* INTO answer, id, version, due_in, wakes, found_payload, found_carry, found_priority, found_created_at,
                  found_visible_at, found_run_count, found_failure_count
    FROM enqueue_keyed($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, current_trace()) e;
END
$_$;

CREATE FUNCTION frozen_schema.enqueue_keyed(kind text, payload json, priority integer, delay double precision, due_at timestamp with time zone, dedup_key text, decision text, expected text, carry json, skip bigint[], wait boolean, notify boolean, trace text, OUT answer text, OUT id bigint, OUT version text, OUT due_in double precision, OUT wakes boolean, OUT found_payload json, OUT found_carry json, OUT found_priority integer, OUT found_created_at timestamp with time zone, OUT found_visible_at timestamp with time zone, OUT found_run_count integer, OUT found_failure_count integer) RETURNS record
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'frozen_schema', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
#variable_conflict use_column
<<it>>
DECLARE
  schema_name CONSTANT text := (current_schemas(false))[2];
  century     CONSTANT double precision := 3153600000;
  end_of_9999 CONSTANT timestamptz := to_timestamp(253402300799);
  lock_id     bigint;
  held        bigint;
  pending     record;
  at          timestamptz;
  due         timestamptz;
  large       CONSTANT boolean := octet_length(enqueue_keyed.payload::text) > 1024;
BEGIN
  CASE
    WHEN enqueue_keyed.kind IS NULL OR enqueue_keyed.kind = '' THEN
      RAISE EXCEPTION 'venturi: the kind is empty' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.kind) > 100 THEN
      RAISE EXCEPTION 'venturi: the kind has % bytes, at most 100 are stored', octet_length(enqueue_keyed.kind)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.kind COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the kind has a control character' USING ERRCODE = '22023';
    WHEN enqueue_keyed.payload IS NULL THEN
      RAISE EXCEPTION 'venturi: the payload is NULL; a task without data has the payload ''null'''
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.priority IS NULL OR enqueue_keyed.priority NOT BETWEEN 0 AND 2 THEN
      RAISE EXCEPTION 'venturi: the priority is %, not 0 (high), 1 (normal) or 2 (low)', enqueue_keyed.priority
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.delay = 'NaN' THEN
      RAISE EXCEPTION 'venturi: the delay is not a number' USING ERRCODE = '22023';
    WHEN enqueue_keyed.dedup_key = '' THEN
      RAISE EXCEPTION 'venturi: the dedup key is empty; NULL means none' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.dedup_key) > 200 THEN
      RAISE EXCEPTION 'venturi: the dedup key has % bytes, at most 200 are stored', octet_length(enqueue_keyed.dedup_key)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.dedup_key COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the dedup key has a control character' USING ERRCODE = '22023';
    WHEN octet_length(enqueue_keyed.trace) > 512 THEN
      RAISE EXCEPTION 'venturi: the trace context has % bytes, at most 512 are stored', octet_length(enqueue_keyed.trace)
        USING ERRCODE = '22023';
    WHEN enqueue_keyed.trace COLLATE "C" ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
      RAISE EXCEPTION 'venturi: the trace context has a control character' USING ERRCODE = '22023';
    WHEN enqueue_keyed.decision NOT IN ('keep', 'replace', 'with', 'independent') THEN
      RAISE EXCEPTION 'venturi: the decision about a duplicate is %, not keep, replace or independent',
        quote_literal(enqueue_keyed.decision) USING ERRCODE = '22023';
    WHEN enqueue_keyed.decision IS NULL AND enqueue_keyed.expected IS NOT NULL
      OR enqueue_keyed.decision = 'with' AND (enqueue_keyed.expected IS NULL OR enqueue_keyed.expected = '*') THEN
      RAISE EXCEPTION 'venturi: the decision and what it is about do not fit together' USING ERRCODE = '22023';
    ELSE NULL;
  END CASE;

  IF enqueue_keyed.dedup_key IS NOT NULL THEN
    IF current_setting('transaction_isolation') NOT IN ('read committed', 'read uncommitted') THEN
      RAISE EXCEPTION 'venturi: a job with a dedup key cannot be enqueued in a transaction that is %',
        current_setting('transaction_isolation') USING ERRCODE = 'VT001',
        DETAIL = 'Its snapshot does not show what others have enqueued while it waited for the key.',
        HINT = 'Use a transaction that is READ COMMITTED.';
    END IF;
    -- A statement of its own: the next one has a later snapshot, which shows what the last holder has committed.
    lock_id := hashtextextended(
      format('venturi %s %s %s', schema_name, enqueue_keyed.kind, enqueue_keyed.dedup_key), 0);
    IF NOT enqueue_keyed.wait THEN
      IF NOT pg_try_advisory_xact_lock(lock_id) THEN
        answer := 'busy';
        RETURN;
      END IF;
    ELSE
      PERFORM pg_advisory_xact_lock(lock_id);
    END IF;

    LOOP
      SELECT j.id, j.run_count, j.failure_count, j.priority, j.created_at, j.visible_at, j.state, j.carry,
             j.payload IS NULL AS large, coalesce(j.payload, p.body) AS payload,
             -- A later version of a row is never at the same place by the same transaction.
             format('%s.%s.%s.%s', j.id, j.run_count, j.xmin, j.ctid) AS version
        INTO pending
        FROM live j
        LEFT JOIN payload p ON p.job_id = j.id
        WHERE j.kind = (enqueue_keyed.kind COLLATE "C") AND j.dedup_key = (enqueue_keyed.dedup_key COLLATE "C")
          AND j.state < 2 AND j.id <> ALL (coalesce(enqueue_keyed.skip, '{}'))
        ORDER BY j.created_at, j.id
        LIMIT 1;
      EXIT WHEN pending.id IS NULL AND (enqueue_keyed.expected IS NULL OR enqueue_keyed.expected = '*');
      IF pending.id IS NULL OR (enqueue_keyed.expected IS DISTINCT FROM '*'
                              AND enqueue_keyed.expected IS DISTINCT FROM pending.version) THEN
        answer              := 'changed';
        id                  := pending.id;
        version             := pending.version;
        -- Subtracted as numbers, for an infinite time in one row must not fail the jobs beside it.
        due_in              := extract(epoch FROM pending.visible_at) - extract(epoch FROM clock_timestamp());
        found_payload       := pending.payload;
        found_carry         := pending.carry;
        found_priority      := pending.priority;
        found_created_at    := pending.created_at;
        found_visible_at    := pending.visible_at;
        found_run_count     := pending.run_count;
        found_failure_count := pending.failure_count;
        RETURN;
      END IF;
      EXIT WHEN pending.id = held;
      -- Then looked at once more: it may have changed before it was ours.
      IF enqueue_keyed.wait THEN
        SELECT j.id INTO held FROM live j WHERE j.id = pending.id AND j.state + 0 < 2 FOR NO KEY UPDATE;
      ELSE
        SELECT j.id INTO held FROM live j WHERE j.id = pending.id AND j.state + 0 < 2 FOR NO KEY UPDATE SKIP LOCKED;
        IF held IS NULL THEN
          answer := 'busy';
          RETURN;
        END IF;
      END IF;
    END LOOP;
  END IF;

  -- Not now(), which is when the transaction began.
  at  := clock_timestamp();
  due := CASE
    WHEN enqueue_keyed.due_at IS NULL THEN
      at + make_interval(secs => least(greatest(coalesce(enqueue_keyed.delay, 0), 0), century))
    ELSE least(greatest(enqueue_keyed.due_at, at), end_of_9999) END;

  IF held IS NULL OR enqueue_keyed.decision = 'independent' THEN
    INSERT INTO live AS j (created_at, visible_at, state, kind, priority, dedup_key, payload, trace)
      VALUES (at, due, CASE WHEN due > at THEN 1 ELSE 0 END, enqueue_keyed.kind, enqueue_keyed.priority,
              enqueue_keyed.dedup_key, CASE WHEN NOT large THEN enqueue_keyed.payload END,
              nullif(enqueue_keyed.trace, ''))
      RETURNING j.id INTO id;
    IF large THEN
      INSERT INTO payload (job_id, body) VALUES (enqueue_keyed.id, enqueue_keyed.payload);
    END IF;
    answer := 'inserted';
    wakes  := true;
  ELSE
    id := held;
    IF enqueue_keyed.decision = 'keep' THEN
      due    := pending.visible_at;
      wakes  := false;
      answer := 'kept';
    ELSE
      due    := least(due, pending.visible_at);
      wakes  := due < pending.visible_at OR enqueue_keyed.priority < pending.priority;
      answer := CASE enqueue_keyed.decision WHEN 'replace' THEN 'replaced' ELSE 'merged' END;
      UPDATE live j SET
          visible_at    = due,
          state         = CASE WHEN due > at THEN 1 ELSE 0 END,
          payload       = CASE WHEN NOT large THEN enqueue_keyed.payload END,
          priority      = CASE answer WHEN 'replaced' THEN enqueue_keyed.priority
                                      ELSE least(enqueue_keyed.priority, pending.priority) END,
          carry         = CASE answer WHEN 'merged' THEN coalesce(enqueue_keyed.carry, j.carry) END,
          failure_count = CASE answer WHEN 'merged' THEN j.failure_count ELSE 0 END,
          trace         = coalesce(nullif(enqueue_keyed.trace, ''), j.trace)
        WHERE j.id = held;
      IF large THEN
        INSERT INTO payload (job_id, body) VALUES (held, enqueue_keyed.payload)
          ON CONFLICT (job_id) DO UPDATE SET body = excluded.body;
      ELSIF pending.large THEN
        DELETE FROM payload p WHERE p.job_id = held;
      END IF;
    END IF;
    INSERT INTO journal (job_id, run_no, event, at, note) VALUES (held, pending.run_count, 10, it.at, answer);
  END IF;

  due_in := greatest(extract(epoch FROM due) - extract(epoch FROM at), 0);
  IF enqueue_keyed.notify AND wakes THEN
    -- As src/notification.rs writes it.
    PERFORM pg_notify(schema_name, format('v1;%s;%s',
      CASE WHEN enqueue_keyed.kind COLLATE "C" ~ '[,;]' THEN '*' ELSE enqueue_keyed.kind END, ceil(due_in * 1000)::bigint));
  END IF;
END
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE frozen_schema.finished (
    id bigint NOT NULL,
    created_at timestamp with time zone NOT NULL,
    visible_at timestamp with time zone NOT NULL,
    finished_at timestamp with time zone DEFAULT now() NOT NULL,
    run_count integer NOT NULL,
    failure_count integer NOT NULL,
    priority smallint NOT NULL,
    status smallint NOT NULL,
    outcome smallint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    claimed_by text COLLATE pg_catalog."C",
    dedup_key text COLLATE pg_catalog."C",
    payload json,
    carry json,
    note text,
    attachment json,
    trace text COLLATE pg_catalog."C",
    CONSTRAINT finished_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((status >= 3) AND (status <= 5)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND ((outcome = status) OR ((outcome = 9) AND (status > 3))) AND ((claimed_by IS NOT NULL) OR (outcome = 5))))
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE TABLE frozen_schema.live (
    id bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    visible_at timestamp with time zone DEFAULT now() NOT NULL,
    claim_expires_at timestamp with time zone,
    cancel_requested_at timestamp with time zone,
    run_count integer DEFAULT 0 NOT NULL,
    failure_count integer DEFAULT 0 NOT NULL,
    priority smallint DEFAULT 1 NOT NULL,
    state smallint DEFAULT 0 NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    claimed_by text COLLATE pg_catalog."C",
    dedup_key text COLLATE pg_catalog."C",
    payload json,
    carry json,
    trace text DEFAULT frozen_schema.current_trace() COLLATE pg_catalog."C",
    CONSTRAINT live_valid CHECK ((((priority >= 0) AND (priority <= 2)) AND ((state >= 0) AND (state <= 2)) AND ((octet_length(kind) >= 1) AND (octet_length(kind) <= 100)) AND ((failure_count >= 0) AND (failure_count <= run_count)) AND
CASE
    WHEN (state = 2) THEN ((run_count > 0) AND (claimed_by IS NOT NULL) AND (claim_expires_at IS NOT NULL))
    ELSE ((COALESCE(claim_expires_at, cancel_requested_at) IS NULL) AND (claimed_by IS NULL))
END))
)
WITH (fillfactor='70', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='5000', autovacuum_vacuum_insert_scale_factor='0', autovacuum_vacuum_insert_threshold='100000', autovacuum_analyze_scale_factor='0', autovacuum_analyze_threshold='50000', autovacuum_vacuum_cost_delay='0', vacuum_index_cleanup='on', vacuum_truncate=off, toast.autovacuum_vacuum_scale_factor='0', toast.autovacuum_vacuum_threshold='5000', toast.vacuum_truncate=off);

ALTER TABLE frozen_schema.live ALTER COLUMN id ADD GENERATED BY DEFAULT AS IDENTITY (
    SEQUENCE NAME frozen_schema.job_id
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE frozen_schema.payload (
    job_id bigint NOT NULL,
    body json NOT NULL
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE VIEW frozen_schema.jobs AS
 SELECT l.id,
    l.kind,
    l.priority,
        CASE l.state
            WHEN 2 THEN 'claimed'::text
            ELSE 'pending'::text
        END AS status,
    l.created_at,
    l.visible_at,
    l.claim_expires_at,
    l.cancel_requested_at,
    NULL::timestamp with time zone AS finished_at,
    l.claimed_by,
    l.run_count,
    l.failure_count,
    l.dedup_key,
    COALESCE(l.payload, ( SELECT p.body
           FROM frozen_schema.payload p
          WHERE (p.job_id = l.id))) AS payload,
    l.carry,
    NULL::text AS outcome,
    NULL::text AS note,
    NULL::json AS attachment,
    l.trace
   FROM frozen_schema.live l
UNION ALL
 SELECT f.id,
    f.kind,
    f.priority,
        CASE f.status
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            ELSE 'cancelled'::text
        END AS status,
    f.created_at,
    f.visible_at,
    NULL::timestamp with time zone AS claim_expires_at,
    NULL::timestamp with time zone AS cancel_requested_at,
    f.finished_at,
    f.claimed_by,
    f.run_count,
    f.failure_count,
    f.dedup_key,
    COALESCE(f.payload, ( SELECT p.body
           FROM frozen_schema.payload p
          WHERE (p.job_id = f.id))) AS payload,
    f.carry,
        CASE f.outcome
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            WHEN 5 THEN 'cancelled'::text
            ELSE 'stale-recovered'::text
        END AS outcome,
    f.note,
    f.attachment,
    f.trace
   FROM frozen_schema.finished f;

CREATE TABLE frozen_schema.journal (
    id bigint NOT NULL,
    job_id bigint NOT NULL,
    run_no integer NOT NULL,
    event smallint NOT NULL,
    at timestamp with time zone DEFAULT now() NOT NULL,
    claimed_by text COLLATE pg_catalog."C",
    note text,
    attachment json,
    CONSTRAINT journal_valid CHECK ((((event >= 3) AND (event <= 11)) AND (run_no >= 0) AND
CASE
    WHEN (event > 9) THEN (claimed_by IS NULL)
    ELSE ((claimed_by IS NOT NULL) OR (event = 5))
END))
)
WITH (fillfactor='100', autovacuum_vacuum_insert_scale_factor='0.1');

CREATE VIEW frozen_schema.journal_entries AS
 SELECT j.job_id,
    j.run_no,
    ('{completed,dead,cancelled,retried,paused,released,stale-recovered,merged,requeued}'::text[])[(j.event - 2)] AS event,
    j.at,
    j.claimed_by,
    j.note,
    j.attachment,
    j.id
   FROM frozen_schema.journal j
UNION ALL
 SELECT f.id AS job_id,
    f.run_count AS run_no,
        CASE f.outcome
            WHEN 3 THEN 'completed'::text
            WHEN 4 THEN 'dead'::text
            WHEN 5 THEN 'cancelled'::text
            ELSE 'stale-recovered'::text
        END AS event,
    f.finished_at AS at,
    f.claimed_by,
    f.note,
    f.attachment,
    NULL::bigint AS id
   FROM frozen_schema.finished f;

ALTER TABLE frozen_schema.journal ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME frozen_schema.journal_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE frozen_schema.kind_state (
    kind text NOT NULL COLLATE pg_catalog."C",
    paused_at timestamp with time zone
);

CREATE TABLE frozen_schema.migration (
    version integer NOT NULL,
    name text NOT NULL,
    applied_at timestamp with time zone DEFAULT now() NOT NULL,
    compatible_from integer NOT NULL,
    CONSTRAINT migration_valid CHECK (((version > 0) AND ((compatible_from >= 1) AND (compatible_from <= version))))
);

INSERT INTO frozen_schema.finished VALUES (5, '2026-12-25 01:28:14.074584+00', '2026-12-25 01:28:14.074584+00', '2026-12-25 01:28:14.07878+00', 0, 0, 1, 5, 5, 'chore', NULL, NULL, '{"name":"cancelled","ballast":""}', NULL, NULL, NULL, NULL);
INSERT INTO frozen_schema.finished VALUES (1, '2026-12-25 01:28:14.069839+00', '2026-12-25 01:28:14.069839+00', '2026-12-25 01:28:14.125076+00', 1, 0, 1, 3, 3, 'chore', 'vm:21682:f2e41100', NULL, NULL, NULL, 'done', '"completed"', NULL);
INSERT INTO frozen_schema.finished VALUES (2, '2026-12-25 01:28:14.070318+00', '2026-12-25 01:28:14.070318+00', '2026-12-25 01:28:14.133997+00', 1, 1, 1, 4, 4, 'chore', 'vm:21682:f2e41100', NULL, '{"name":"dead","ballast":""}', NULL, 'never', '"dead"', NULL);

INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (1, 3, 1, 6, '2026-12-25 01:28:14.145565+00', 'vm:21682:f2e41100', 'not yet', '"retried"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (2, 4, 1, 7, '2026-12-25 01:28:14.149496+00', 'vm:21682:f2e41100', NULL, '"paused"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (3, 3, 2, 6, '2026-12-25 01:28:14.15388+00', 'vm:21682:f2e41100', 'not yet', '"retried"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (4, 3, 3, 6, '2026-12-25 01:28:14.16292+00', 'vm:21682:f2e41100', 'not yet', '"retried"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (5, 6, 1, 7, '2026-12-25 01:28:14.604227+00', 'vm:21682:1b3a9d8d', NULL, '"claimed"');
INSERT INTO frozen_schema.journal OVERRIDING SYSTEM VALUE VALUES (6, 10, 0, 10, '2026-12-25 01:28:14.646394+00', NULL, 'replaced', NULL);

INSERT INTO frozen_schema.kind_state VALUES ('held', '2026-12-25 01:28:14.654557+00');

INSERT INTO frozen_schema.live VALUES (4, '2026-12-25 01:28:14.070337+00', '2026-12-25 02:28:14.14982+00', NULL, NULL, 1, 0, 1, 1, 'chore', NULL, NULL, '{"name":"paused","ballast":""}', '1', NULL);
INSERT INTO frozen_schema.live VALUES (3, '2026-12-25 01:28:14.070331+00', '2026-12-25 02:28:14.163106+00', NULL, NULL, 3, 3, 1, 1, 'chore', NULL, NULL, '{"name":"retried","ballast":""}', '3', NULL);
INSERT INTO frozen_schema.live VALUES (6, '2026-12-25 01:28:14.558294+00', '2026-12-25 01:28:14.606686+00', '2026-12-25 02:28:14.609316+00', NULL, 2, 0, 1, 2, 'chore', 'vm:21682:1b3a9d8d', NULL, NULL, '1', NULL);
INSERT INTO frozen_schema.live VALUES (7, '2026-12-25 01:28:14.562545+00', '2026-12-25 01:28:14.562545+00', '2026-12-25 02:28:14.613943+00', '2026-12-25 01:28:14.618567+00', 1, 0, 1, 2, 'chore', 'vm:21682:1b3a9d8d', NULL, '{"name":"cancelling","ballast":""}', NULL, NULL);
INSERT INTO frozen_schema.live VALUES (8, '2026-12-25 01:28:14.622269+00', '2026-12-25 01:28:14.622269+00', NULL, NULL, 0, 0, 0, 0, 'chore', NULL, NULL, NULL, NULL, '00-abc');
INSERT INTO frozen_schema.live VALUES (9, '2026-12-25 01:28:14.626538+00', '2026-12-25 02:28:14.626538+00', NULL, NULL, 0, 0, 1, 1, 'chore', NULL, NULL, '{"name":"delayed","ballast":""}', NULL, NULL);
INSERT INTO frozen_schema.live VALUES (10, '2026-12-25 01:28:14.638852+00', '2026-12-25 01:28:14.638852+00', NULL, NULL, 0, 0, 1, 0, 'chore', NULL, 'key', '{"name":"keyed","ballast":"xx"}', NULL, NULL);
INSERT INTO frozen_schema.live VALUES (11, '2026-12-25 01:28:14.657752+00', '2026-12-25 01:28:14.657752+00', NULL, NULL, 0, 0, 1, 0, 'held', NULL, NULL, 'null', NULL, NULL);

INSERT INTO frozen_schema.migration VALUES (1, 'create_queue', '2026-12-25 01:28:13.914487+00', 1);
INSERT INTO frozen_schema.migration VALUES (2, 'enqueue_function', '2026-12-25 01:28:13.914487+00', 1);
INSERT INTO frozen_schema.migration VALUES (3, 'control', '2026-12-25 01:28:13.914487+00', 1);
INSERT INTO frozen_schema.migration VALUES (4, 'trace', '2026-12-25 01:28:13.914487+00', 1);

INSERT INTO frozen_schema.payload VALUES (1, '{"name":"completed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (6, '{"name":"claimed","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');
INSERT INTO frozen_schema.payload VALUES (8, '{"name":"ready","ballast":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}');

SELECT pg_catalog.setval('frozen_schema.job_id', 11, true);

SELECT pg_catalog.setval('frozen_schema.journal_id_seq', 6, true);

ALTER TABLE ONLY frozen_schema.finished
    ADD CONSTRAINT finished_pkey PRIMARY KEY (id);

ALTER TABLE ONLY frozen_schema.journal
    ADD CONSTRAINT journal_pkey PRIMARY KEY (job_id, id);

ALTER TABLE ONLY frozen_schema.kind_state
    ADD CONSTRAINT kind_state_pkey PRIMARY KEY (kind);

ALTER TABLE ONLY frozen_schema.live
    ADD CONSTRAINT live_pkey PRIMARY KEY (id);

ALTER TABLE ONLY frozen_schema.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);

ALTER TABLE ONLY frozen_schema.payload
    ADD CONSTRAINT payload_pkey PRIMARY KEY (job_id);

CREATE INDEX finished_age ON frozen_schema.finished USING btree (status, finished_at);

CREATE INDEX finished_failed ON frozen_schema.finished USING btree (id) INCLUDE (kind, status) WHERE (status > 3);

CREATE UNIQUE INDEX journal_run ON frozen_schema.journal USING btree (job_id, run_no) WHERE (claimed_by IS NOT NULL);

CREATE INDEX live_dedup ON frozen_schema.live USING btree (kind, dedup_key) WHERE ((state < 2) AND (dedup_key IS NOT NULL));

CREATE INDEX live_lease ON frozen_schema.live USING btree (claim_expires_at) WHERE (state = 2);

CREATE INDEX live_ready ON frozen_schema.live USING btree (kind, priority, created_at, id) WHERE (state = 0);

CREATE INDEX live_scheduled ON frozen_schema.live USING btree (kind, visible_at) WHERE (state = 1);

GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_caller;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_producer;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_worker;
GRANT USAGE ON SCHEMA frozen_schema TO frozen_schema_reader;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.finished TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.finished TO frozen_schema_reader;

GRANT SELECT,INSERT,UPDATE ON TABLE frozen_schema.live TO frozen_schema_caller;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_producer;
GRANT SELECT,DELETE,UPDATE ON TABLE frozen_schema.live TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.live TO frozen_schema_reader;

GRANT USAGE ON SEQUENCE frozen_schema.job_id TO frozen_schema_producer;

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_caller;
GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE frozen_schema.payload TO frozen_schema_producer;
GRANT SELECT,DELETE ON TABLE frozen_schema.payload TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.payload TO frozen_schema_reader;

GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.jobs TO frozen_schema_reader;

GRANT INSERT ON TABLE frozen_schema.journal TO frozen_schema_caller;
GRANT INSERT ON TABLE frozen_schema.journal TO frozen_schema_producer;
GRANT SELECT,INSERT,DELETE ON TABLE frozen_schema.journal TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.journal TO frozen_schema_reader;
GRANT DELETE ON TABLE frozen_schema.journal TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.journal_entries TO frozen_schema_reader;

GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.kind_state TO frozen_schema_reader;
GRANT INSERT,DELETE,UPDATE ON TABLE frozen_schema.kind_state TO frozen_schema_operator;

GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_producer;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_worker;
GRANT SELECT ON TABLE frozen_schema.migration TO frozen_schema_reader;


-- From schema 42. It reads the unfinished, the dead and the cancelled jobs, and no others.

-- Chains

CREATE TABLE {schema}.chain_link (
  job_id          bigint      NOT NULL,
  first_id        bigint      NOT NULL,
  stored_at       timestamptz NOT NULL,
  check_at        timestamptz NOT NULL,
  has_open_family boolean     NOT NULL DEFAULT false,
  CONSTRAINT chain_link_pkey PRIMARY KEY (job_id)
);
CREATE INDEX chain_link_order ON {schema}.chain_link (first_id, job_id);
CREATE INDEX chain_link_check ON {schema}.chain_link (check_at);
-- An expression, so that no plan takes chain_link_order for it, and reads a whole chain.
CREATE INDEX chain_link_open ON {schema}.chain_link ((first_id + 0)) WHERE has_open_family;

COMMENT ON TABLE {schema}.chain_link IS
  'The jobs that have handed over, and their successors. The highest ID of a chain is its current job.';

CREATE TABLE {schema}.unread_report (
  job_id  bigint NOT NULL,
  signals bigint NOT NULL,
  run_no  int    NOT NULL,
  kind    text   COLLATE "C" NOT NULL,
  CONSTRAINT unread_report_pkey PRIMARY KEY (kind, job_id)
);
COMMENT ON TABLE {schema}.unread_report IS
  'Jobs that died, or were cancelled or deleted, with unread signals. A worker reports and deletes them.';

ALTER TABLE {schema}.live ADD is_cancelled_alone boolean;
ALTER TABLE {schema}.finished ADD is_cancelled_alone boolean, ADD cancel_requested_at timestamptz;

CREATE TRIGGER dead_job_cancelled AFTER UPDATE OF cancel_requested_at ON {schema}.finished
  FOR EACH ROW
  WHEN (OLD.cancel_requested_at IS NULL AND NEW.cancel_requested_at IS NOT NULL AND NEW.lane > '')
  EXECUTE FUNCTION {schema}.lane_freed();

-- A handover finds the schedule of its job.
CREATE INDEX schedule_jobs ON {schema}.schedule USING gin ((earlier_jobs || last_job))
  WITH (fastupdate = off);

-- This one of Citus gets a further parameter.
DROP FUNCTION IF EXISTS
  {schema}.signal_from_coordinator(bigint, text[], text, text, json, boolean, text);

-- Citus can't make a generic plan for an INSERT with variables.
SET LOCAL plan_cache_mode = force_custom_plan;

-- Links the chains that may still run, from their current jobs backwards. The walk takes one step
-- in each chain at a time, and is bounded, because the queue waits for it. The function
-- `current_job` follows the rest in the journal.
DO LANGUAGE plpgsql $venturi_chains$
DECLARE
  jobs    bigint[];
  firsts  bigint[];
  parents boolean[];
BEGIN
  WITH RECURSIVE walk (current_id, job_id) AS (
    SELECT head.id, head.id
    FROM (SELECT l.id FROM {schema}.live l WHERE l.parent IS NULL
          UNION ALL
          SELECT f.id FROM {schema}.finished f WHERE f.status > 3) head
    WHERE EXISTS (
      SELECT FROM {schema}.journal e
      WHERE e.job_id = head.id AND e.note = 'continue_as (predecessor)' AND e.event > 12
      OFFSET 0)
    UNION ALL
    SELECT walk.current_id, earlier.id
    FROM walk
    CROSS JOIN LATERAL (
      SELECT (e.attachment ->> 'predecessor')::bigint AS id
      FROM {schema}.journal e
      WHERE e.job_id = walk.job_id AND e.note = 'continue_as (predecessor)' AND e.event > 12
        AND e.part_of = 'continue_as'
      UNION ALL
      -- The link of a job that was discarded.
      SELECT substr(o.key, 8)::bigint
      FROM {schema}.once o
      WHERE o.job_id = walk.job_id AND left(o.key, 7) = chr(1) || 'after '
      LIMIT 1) earlier
    WHERE earlier.id < walk.job_id)
  SELECT array_agg(link.job_id), array_agg(link.first_id), array_agg(link.has_children)
  INTO jobs, firsts, parents
  FROM (
    SELECT w.job_id, min(w.job_id) OVER (PARTITION BY w.current_id) AS first_id,
      EXISTS (SELECT FROM {schema}.finished c WHERE c.parent = w.job_id OFFSET 0) AS has_children
    FROM (SELECT * FROM walk LIMIT 500000) w) link;

  INSERT INTO {schema}.chain_link (job_id, first_id, has_open_family, stored_at, check_at)
  SELECT link.*, now(), now() + interval '1 day'
  FROM unnest(jobs, firsts, parents) link
  ON CONFLICT DO NOTHING;
END
$venturi_chains$;

-- A retry of many jobs takes a unique job only while it has its key. Before schema 38, workers
-- deleted the keys of failed jobs. The newest job of each such key gets it back.
DO LANGUAGE plpgsql $venturi_keys$
DECLARE
  -- Only releases before 0.2.0 have recorded the versions between two releases.
  kept_since CONSTANT timestamptz :=
    (SELECT min(step.applied_at) FROM {schema}.migration step WHERE step.version >= 38);
  job        record;
BEGIN
  FOR job IN
    SELECT f.kind, f.unique_key, f.id, f.lane
    FROM {schema}.finished f
    WHERE f.status > 3 AND f.unique_key IS NOT NULL AND f.finished_at <= kept_since
    ORDER BY f.id + 0 DESC
  LOOP
    INSERT INTO {schema}.once (kind, key, job_id, lane, expires_at, is_over)
    VALUES (job.kind, job.unique_key, job.id, job.lane, kept_since, true)
    ON CONFLICT DO NOTHING;
  END LOOP;
END
$venturi_keys$;

-- Each role is recognised by one privilege that it has.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT format('GRANT %s ON %s.%I TO %s', rule.gets, home, rule.on_table,
                  coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'))
    FROM (VALUES
      -- All roles
      ('SELECT live', 'SELECT', 'chain_link'),
      -- SQL callers, producers and workers
      ('INSERT live', 'SELECT (kind, names)', 'kind_state'),
      ('INSERT live', 'SELECT', 'relay'),
      ('INSERT live', 'INSERT', 'outbox'),
      ('INSERT journal', 'SELECT (id, status, run_count, cancel_requested_at), UPDATE (trace)', 'finished'),
      -- Producers and workers
      ('INSERT finished', 'UPDATE', 'finished'),
      ('DELETE finished', 'SELECT, INSERT, UPDATE', 'unread_report'),
      -- Workers
      ('INSERT turn', 'SELECT, UPDATE, DELETE', 'unread_report'),
      ('INSERT turn', 'INSERT, UPDATE, DELETE', 'chain_link')) rule (has, gets, on_table)
    JOIN (pg_catalog.pg_class c CROSS JOIN LATERAL pg_catalog.aclexplode(c.relacl) a)
      ON rule.has = a.privilege_type || ' ' || c.relname
    WHERE c.relnamespace = home AND a.grantee <> c.relowner
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_roles$;

-- Claims by ID

-- A ready job that a claim by ID has been told of.
CREATE TYPE {schema}.named_job AS (
  id           bigint,
  kind         text COLLATE "C",
  priority     smallint,
  lane         text COLLATE "C",   -- NULL: it is in none
  created_at   timestamptz,
  visible_at   timestamptz,
  is_limited   boolean,            -- its kind has limits, or cools down
  needs_search boolean             -- whatever room there is
);

-- Tasks that coalesce

-- With the time, a task that coalesces can step over the ended jobs that an old snapshot keeps.
DROP INDEX IF EXISTS {schema}.live_dedup;
CREATE INDEX live_dedup ON {schema}.live (kind, dedup_key, created_at)
  WHERE state < 2 AND dedup_key IS NOT NULL;

ALTER TABLE {schema}.live ADD COLUMN keeps_place boolean;

DROP INDEX IF EXISTS {schema}.live_begun;
CREATE INDEX live_begun ON {schema}.live (kind, state, lane, claimed_at)
  WHERE lane IS NOT NULL AND state > 0 AND (run_count > 0 OR keeps_place);

CREATE TABLE {schema}.wanted_job (
  job_id bigint NOT NULL,
  xid    bigint NOT NULL,
  run_no int    NOT NULL,
  CONSTRAINT wanted_job_pkey PRIMARY KEY (job_id, xid)
);
COMMENT ON TABLE {schema}.wanted_job IS
  'Pending jobs that a worker could not claim, because an enqueue held them. They take no further task.';

-- What a call of store_keyed wants to store. That function explains the fields.
CREATE TYPE {schema}.new_task AS (
  kind             text COLLATE "C",
  payload          json,
  priority         int,
  delay            double precision,
  due_at           timestamptz,
  dedup_key        text COLLATE "C",
  carry            json,
  trace            text,
  start_within     double precision,
  once_key         text COLLATE "C",
  once_for         double precision,
  lane             text COLLATE "C",
  debounce_at_most double precision,
  until_ended      boolean);

-- The pending job that a task meets.
CREATE TYPE {schema}.merge_candidate AS (
  id            bigint,
  version       text,      -- changes with each write
  state         smallint,
  priority      smallint,
  lane          text COLLATE "C",
  payload       json,
  is_large      boolean,   -- its payload is in the table `payload`
  carry         json,
  created_at    timestamptz,
  visible_at    timestamptz,
  start_by      timestamptz,
  run_count     int,
  failure_count int,
  is_deferred   boolean    -- an error has named its due time
);

-- What has become of a task.
CREATE TYPE {schema}.stored_task AS (
  answer text,
  id     bigint,
  due    timestamptz,
  wakes  boolean);

-- Each role is recognised by one privilege that it has.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT format('GRANT %s ON %s.wanted_job TO %s', rule.gets, home,
                  coalesce(nullif(granted.grantee, 0)::regrole::text, 'PUBLIC'))
    FROM (VALUES
      -- SQL callers, producers and workers
      ('INSERT live', 'SELECT'),
      -- Workers
      ('INSERT turn', 'SELECT, INSERT, UPDATE, DELETE')) rule (has, gets)
    JOIN (pg_catalog.pg_class own CROSS JOIN LATERAL pg_catalog.aclexplode(own.relacl) granted)
      ON rule.has = granted.privilege_type || ' ' || own.relname
    WHERE own.relnamespace = home AND granted.grantee <> own.relowner
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_roles$;

-- What `once` has held beside once keys

CREATE TABLE {schema}.kept_signal_id (
  expires_at     timestamptz NOT NULL,
  binds_next_job boolean     NOT NULL,
  kind           text        COLLATE "C" NOT NULL,
  digest         bytea       NOT NULL,
  CONSTRAINT kept_signal_id_pkey PRIMARY KEY (kind, digest)
);
CREATE INDEX kept_signal_id_age ON {schema}.kept_signal_id (expires_at);
COMMENT ON TABLE {schema}.kept_signal_id IS
  'The IDs of the signals that earlier jobs have had, so that a repeated one is recognised.';

CREATE TABLE {schema}.requeue_marker (
  job_id    bigint      NOT NULL,
  task_at   timestamptz NOT NULL,
  kind      text        COLLATE "C" NOT NULL,
  dedup_key text        COLLATE "C" NOT NULL,
  lane      text        COLLATE "C",
  CONSTRAINT requeue_marker_pkey PRIMARY KEY (kind, dedup_key)
);
CREATE INDEX requeue_marker_age ON {schema}.requeue_marker (task_at);
CREATE INDEX requeue_marker_job ON {schema}.requeue_marker (job_id);
COMMENT ON TABLE {schema}.requeue_marker IS
  'The newest job of each dedup key that a bulk requeue has brought back. No older one follows it.';

CREATE TABLE {schema}.form_token (
  expires_at timestamptz NOT NULL,
  token      text        COLLATE "C" NOT NULL,
  CONSTRAINT form_token_pkey PRIMARY KEY (token)
);
CREATE INDEX form_token_age ON {schema}.form_token (expires_at);
COMMENT ON TABLE {schema}.form_token IS
  'The forms that the dashboard has got, so that none has its effect twice.';

-- An erasure finds data by these columns.
ALTER TABLE {schema}.live ADD follows bigint;
ALTER TABLE {schema}.finished ADD follows bigint;
ALTER TABLE {schema}.journal ADD copies_children boolean;

-- Only workers of schema 10 have read these.
DROP INDEX IF EXISTS {schema}.finished_ends;
DROP INDEX IF EXISTS {schema}.journal_signals;
DROP INDEX IF EXISTS {schema}.schedule_next;

-- No release reads these columns. One stays if something of the user's depends on it, such as a view
-- with SELECT *.
DO LANGUAGE plpgsql $venturi_columns$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('ALTER TABLE %s DROP COLUMN %I', own.oid::regclass, unused.column_name)
    FROM (VALUES
      ('kind_state', 'next_names'),
      ('kind_state', 'parted_at'),
      ('kind_state', 'parted_from'),
      ('kind_state', 'relatives'),
      ('kind_state', 'shared_cooldown'),
      ('kind_state', 'used_at'),
      ('kind_state', 'walked_at'),
      ('lane', 'shared_cooldown'),
      ('limits', 'held_until')) unused (table_name, column_name)
    JOIN pg_catalog.pg_class own
      ON own.relnamespace = home AND own.relname = unused.table_name
    JOIN pg_catalog.pg_attribute field
      ON field.attrelid = own.oid AND field.attname = unused.column_name
    WHERE NOT EXISTS (
      SELECT FROM pg_catalog.pg_depend need
      WHERE need.refclassid = 'pg_catalog.pg_class'::regclass
        AND need.refobjid = own.oid
        AND need.refobjsubid = field.attnum)
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_columns$;

COMMENT ON TABLE {schema}.lane IS
  'Lanes that cool down, or that go on after a dead job. Old rows are deleted.';

-- The view needs it. It gets its body with the other functions.
CREATE FUNCTION {schema}.is_once_key(key text) RETURNS boolean LANGUAGE sql RETURN true;

-- Finished jobs now have their `cancel_requested_at`. The earlier upgrades leave the view alone.
CREATE OR REPLACE VIEW {schema}.jobs AS
  SELECT
    job.id,
    job.kind,
    job.priority,
    CASE job.state WHEN 2 THEN 'claimed' ELSE 'pending' END AS status,
    job.created_at,
    job.visible_at,
    job.claim_expires_at,
    job.cancel_requested_at,
    NULL::timestamptz AS finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    coalesce(
      job.payload,
      (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id)) AS payload,
    job.carry,
    NULL::text AS outcome,
    CASE WHEN job.run_count > 0 THEN (
      SELECT entry.note
      FROM {schema}.journal entry
      WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT 1)
    END AS note,
    NULL::json AS attachment,
    job.trace,
    CASE job.state WHEN 2 THEN job.claimed_at END AS claimed_at,
    job.start_by,
    nullif(job.lane, '') AS lane,
    coalesce(
      CASE WHEN job.state = 1 AND job.run_count > 0 AND job.visible_at > statement_timestamp() THEN (
        SELECT nullif(nullif(entry.waits -> 0 ->> 'for', 'timeout'), 'attempt')
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
        ORDER BY entry.run_no DESC
        LIMIT 1)
      END,
      ({schema}.waits_for(job.id)).reason) AS waits_for,
    CASE
      WHEN job.state <> 1 OR job.run_count = 0 OR (
        SELECT entry.waits = '[]' OR entry.waits @? '$[*].seconds'
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
        ORDER BY entry.run_no DESC
        LIMIT 1) IS NOT FALSE
      THEN ({schema}.waits_for(job.id)).until
    END AS waits_until,
    CASE WHEN job.state = 1 AND job.run_count > 0 AND job.visible_at > statement_timestamp() THEN (
      SELECT nullif(entry.waits, '[]')
      FROM {schema}.journal entry
      WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT 1)
    END AS waits,
    job.parent,
    CASE
      WHEN job.run_count > 0 THEN (
        SELECT coalesce(sum((entry.attachment ->> 2)::bigint), 0)::bigint
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.event = 15)
      ELSE 0
    END AS children,
    (SELECT own.key
     FROM {schema}.once own, generate_series(1, (SELECT 1)) in_order
     WHERE own.job_id BETWEEN job.id AND job.id AND {schema}.is_once_key(own.key)
     ORDER BY own.job_id
     LIMIT 1) AS once_key,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND job.run_count > 0 AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.done_with_children(job.id, head.done, head.total)
       ELSE head.done
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_done,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND job.run_count > 0 AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.total_with_children(job.id, head.done, head.total)
       ELSE head.total
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_total
  FROM {schema}.live job
  UNION ALL
  SELECT
    job.id,
    job.kind,
    job.priority,
    CASE job.status WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' ELSE 'cancelled' END AS status,
    job.created_at,
    job.visible_at,
    NULL AS claim_expires_at,
    job.cancel_requested_at,
    job.finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    coalesce(
      job.payload,
      (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id)) AS payload,
    job.carry,
    CASE job.outcome
      WHEN 3 THEN 'completed'
      WHEN 4 THEN 'dead'
      WHEN 5 THEN 'cancelled'
      ELSE 'stale-recovered'
    END AS outcome,
    job.note,
    job.attachment,
    job.trace,
    NULL AS claimed_at,
    NULL AS start_by,
    nullif(job.lane, '') AS lane,
    NULL AS waits_for,
    NULL AS waits_until,
    NULL AS waits,
    job.parent,
    (SELECT coalesce(sum((entry.attachment ->> 2)::bigint), 0)::bigint
     FROM {schema}.journal entry
     WHERE entry.job_id = job.id AND entry.event = 15) AS children,
    (SELECT own.key
     FROM {schema}.once own, generate_series(1, (SELECT 1)) in_order
     WHERE own.job_id BETWEEN job.id AND job.id AND {schema}.is_once_key(own.key)
     ORDER BY own.job_id
     LIMIT 1) AS once_key,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.done_with_children(job.id, head.done, head.total)
       ELSE head.done
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_done,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.total_with_children(job.id, head.done, head.total)
       ELSE head.total
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_total
  FROM {schema}.finished job;

-- Each role is recognised by one privilege that it has.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('GRANT %s ON %s.%I TO %s', rule.gets, home, rule.on_table,
                             coalesce(nullif(granted.grantee, 0)::regrole::text, 'PUBLIC'))
    FROM (VALUES
      -- SQL callers, producers and workers
      ('INSERT once', 'SELECT, INSERT, UPDATE', 'kept_signal_id'),
      -- Producers and workers
      ('DELETE finished', 'SELECT, INSERT, UPDATE', 'requeue_marker'),
      ('DELETE finished', 'SELECT, INSERT, UPDATE', 'form_token'),
      -- Workers and operators
      ('DELETE once', 'SELECT, DELETE', 'kept_signal_id'),
      ('DELETE once', 'SELECT, DELETE', 'requeue_marker'),
      ('DELETE once', 'SELECT, DELETE', 'form_token')) rule (has, gets, on_table)
    JOIN (pg_catalog.pg_class own CROSS JOIN LATERAL pg_catalog.aclexplode(own.relacl) granted)
      ON rule.has = granted.privilege_type || ' ' || own.relname
    WHERE own.relnamespace = home AND granted.grantee <> own.relowner
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_roles$;

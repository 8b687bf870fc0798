-- Safe while workers and queues run. It reads no job. What older programs have stored in `once`, or
-- go on storing there, stays and counts until it expires.
--
-- The files in schema/ explain each new table and column.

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

-- Only workers of schema 10 read these, and they work without them.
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

-- Finished jobs now have their `cancel_requested_at`.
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

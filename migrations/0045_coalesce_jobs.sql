-- Safe while workers and queues run. They wait while it reads the unfinished jobs twice.

-- With the time, a task that coalesces can step over the ended jobs that an old snapshot keeps.
DROP INDEX IF EXISTS {schema}.live_dedup;
CREATE INDEX live_dedup ON {schema}.live (kind, dedup_key, created_at)
  WHERE state < 2 AND dedup_key IS NOT NULL;

ALTER TABLE {schema}.live ADD COLUMN keeps_place boolean;
COMMENT ON COLUMN {schema}.live.keeps_place IS
  'It was postponed when it was due. Like a retry, it holds up the later jobs of an ordered lane';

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
COMMENT ON COLUMN {schema}.wanted_job.xid IS 'The transaction of the claim, so that no two claims wait for each other';
COMMENT ON COLUMN {schema}.wanted_job.run_no IS 'The row counts while the job has this run_count';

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

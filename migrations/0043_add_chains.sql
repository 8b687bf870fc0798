-- Safe before the new code. Older workers link chains, too. Older queues retry a cancelled dead job.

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
COMMENT ON COLUMN {schema}.chain_link.first_id IS 'The ID that the enqueue has returned';
COMMENT ON COLUMN {schema}.chain_link.check_at IS 'When a worker deletes the row, if its job is gone';
COMMENT ON COLUMN {schema}.chain_link.has_open_family IS
  'The job has left descendants that may still run, so a cancel of the chain looks for them';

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
COMMENT ON COLUMN {schema}.finished.is_cancelled_alone IS
  'True: this child was cancelled without its parent, so it does not come back with that';
COMMENT ON COLUMN {schema}.finished.cancel_requested_at IS
  'When the job was cancelled while it was dead. No retry of many jobs brings it back';

CREATE TRIGGER dead_job_cancelled AFTER UPDATE OF cancel_requested_at ON {schema}.finished
  FOR EACH ROW
  WHEN (OLD.cancel_requested_at IS NULL AND NEW.cancel_requested_at IS NOT NULL AND NEW.lane > '')
  EXECUTE FUNCTION {schema}.lane_freed();

-- A handover finds the schedule of its job.
CREATE INDEX schedule_jobs ON {schema}.schedule USING gin ((earlier_jobs || last_job))
  WITH (fastupdate = off);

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
  kept_since CONSTANT timestamptz := (SELECT m.applied_at FROM {schema}.migration m WHERE m.version = 38);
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

-- How one job, or one notification, gets from any server of the cluster to the schema's node.
--
-- The cheapest statement for Citus is an INSERT of one row, because it keeps the plan. So the table
-- `delivery` takes the arguments. A trigger on the node does the work, and another one deletes the
-- row again. Citus knows that the node has written, and commits it with the rest of the transaction.
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  -- It has the privileges of the caller, so a role can store here only what it could anyway.
  CREATE OR REPLACE FUNCTION {schema}.receive_delivery() RETURNS trigger
  LANGUAGE plpgsql
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  DECLARE
    stored  record;
    ignored text;
  BEGIN
    NEW.is_heard := NEW.news IS NULL OR NOT is_visitor() OR is_attended_on_node();
    IF NEW.kind IS NULL THEN
      ignored := tell_on_node(TG_TABLE_SCHEMA, NEW.news);
      -- After a crash, workers look for jobs anyway.
      ignored := set_config('synchronous_commit', 'off', true);
    ELSE
      stored := insert_job_on_node(
        news => CASE WHEN NEW.is_heard THEN NEW.news END, kind => NEW.kind,
        priority => NEW.priority, payload => NEW.payload::json, dedup_key => NEW.dedup_key,
        delay => NEW.delay, due => NEW.due, trace => NEW.trace, start_within => NEW.start_within,
        lane => NEW.lane);
      NEW.job_id := stored.id;
      NEW.due_in := stored.due_in;
    END IF;
    -- Only the answer is written.
    NEW.payload   := NULL;
    NEW.dedup_key := NULL;
    NEW.trace     := NULL;
    NEW.lane      := NULL;
    NEW.news      := NULL;
    RETURN NEW;
  END
  $node$;

  IF to_regclass(E'{schema_in_text}.delivery') IS NULL THEN
    CREATE TABLE {schema}.delivery (
      -- The arguments of `insert_job`. Without a kind, there is only the notification.
      news         text,
      kind         text,
      priority     smallint,
      payload      text,
      dedup_key    text,
      delay        double precision,
      due          timestamptz,
      trace        text,
      start_within double precision,
      lane         text,
      -- Its results.
      job_id       bigint,
      due_in       double precision,
      -- False: no worker is at the node, so the caller has to notify those of its own server.
      is_heard     boolean NOT NULL
    ) WITH (
      autovacuum_vacuum_scale_factor = 0,
      autovacuum_vacuum_threshold = 5000,
      vacuum_truncate = off);
    COMMENT ON TABLE {schema}.delivery IS
      'Always empty. An INSERT takes a job to the node of this schema.';
    -- A move replicates the deletions.
    ALTER TABLE {schema}.delivery REPLICA IDENTITY FULL;
  END IF;
  -- Citus does not distribute a table that a function has made.
  IF NOT EXISTS (SELECT FROM {schema}.list_shards() shard WHERE shard.table_name = 'delivery') THEN
    PERFORM pg_catalog.create_distributed_table(
      E'{schema_in_text}.delivery', NULL, colocate_with => E'{schema_in_text}.live');
  END IF;
  -- No row is ever visible, so the roles need the same grants as on a single server.
  GRANT SELECT, INSERT ON {schema}.delivery TO PUBLIC;

  EXECUTE format(
    'CREATE OR REPLACE FUNCTION %1$s.forget_delivery() RETURNS trigger
     LANGUAGE plpgsql SECURITY DEFINER
     SET search_path = pg_catalog, %1$s, pg_temp
     SET enable_seqscan = off
     AS %2$L',
    E'{schema_in_text}',
    (SELECT format('BEGIN DELETE FROM %I WHERE ctid = NEW.ctid; RETURN NULL; END', shard.shard_name)
     FROM {schema}.list_shards() shard
     WHERE shard.table_name = 'delivery'));

  -- A later migration must not lock the table for these, because enqueues take it before `live`.
  IF NOT EXISTS (
    SELECT FROM pg_catalog.pg_trigger own
    WHERE own.tgrelid = to_regclass(E'{schema_in_text}.delivery') AND own.tgname = 'receive')
  THEN
    CREATE TRIGGER receive BEFORE INSERT ON {schema}.delivery
      FOR EACH ROW EXECUTE FUNCTION {schema}.receive_delivery();
    CREATE TRIGGER forget AFTER INSERT ON {schema}.delivery
      FOR EACH ROW EXECUTE FUNCTION {schema}.forget_delivery();
  END IF;

  -- Stands for `insert_job`, on any server. Citus writes a time in the session's style.
  CREATE OR REPLACE FUNCTION {schema}.deliver_job(
    news text, kind text, priority smallint, payload json, dedup_key text, delay double precision,
    due timestamptz, trace text, start_within double precision, lane text,
    OUT id bigint, OUT due_in double precision)
  LANGUAGE plpgsql VOLATILE
  SET search_path = pg_catalog, {schema}, pg_temp
  SET DateStyle = ISO
  AS $node$
  #variable_conflict use_variable
  DECLARE
    ignored  text := check_shards();
    body     CONSTANT text := payload;
    is_heard boolean;
  BEGIN
    trace := coalesce(trace, current_trace());
    INSERT INTO delivery AS sent
      (news, kind, priority, payload, dedup_key, delay, due, trace, start_within, lane)
    VALUES (news, kind, priority, body, dedup_key, delay, due, trace, start_within, lane)
    RETURNING sent.job_id, sent.due_in, sent.is_heard INTO id, due_in, is_heard;
    IF NOT is_heard THEN
      -- Without a lot, because after a commit in two phases the job may appear a moment later.
      PERFORM pg_notify((current_schemas(false))[2], news || ';0');
    END IF;
  END
  $node$;

  -- Lets the workers at the schema's node hear a notification, unless that is this server.
  CREATE OR REPLACE FUNCTION {schema}.deliver_news(news text) RETURNS void
  LANGUAGE plpgsql VOLATILE
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  #variable_conflict use_variable
  BEGIN
    IF NOT is_home() THEN
      INSERT INTO delivery (news) VALUES (news);
    END IF;
  END
  $node$;
END
$venturi_citus$;

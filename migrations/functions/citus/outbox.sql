-- Notifications on Citus. Each server has its own, and only the schema's node knows what a statement
-- has done. copies.sql lets the functions for the node call `tell` instead of `pg_notify`.
--
-- A remote session is one that another server has opened, and `is_visitor` tests for that. Citus
-- may prepare its transaction, and a prepared transaction can't notify. So a remote session stores
-- its notifications in the outbox, as long as workers at the node attend to it. These look every
-- 250 ms, and more often under load.
DO LANGUAGE plpgsql $venturi_citus$
BEGIN
  IF NOT EXISTS (SELECT FROM {schema}.list_shards()) THEN
    RETURN;
  END IF;

  CREATE OR REPLACE FUNCTION {schema}.is_visitor() RETURNS boolean
  LANGUAGE sql STABLE
  AS $node$ SELECT starts_with(current_setting('application_name'), 'citus_internal') $node$;

  -- The key of an advisory lock of this schema's outbox.
  --   purpose  'relay': the one worker that is taking the rows has it
  --            'unheard': the remote sessions share it that have found no worker
  CREATE OR REPLACE FUNCTION {schema}.key_of_outbox(purpose text) RETURNS bigint
  LANGUAGE sql STABLE
  AS $node$
    SELECT hashtextextended(format('venturi outbox %s %s', purpose, (current_schemas(false))[2]), 0)
  $node$;

  -- True if a worker at the node has looked at the outbox within a minute. That bridges a
  -- deployment or a move, and without such workers the outbox does not fill. Otherwise the caller
  -- keeps a lock, which shows a worker that comes meanwhile that it has to look again.
  CREATE OR REPLACE FUNCTION {schema}.is_attended() RETURNS boolean
  LANGUAGE plpgsql VOLATILE SECURITY DEFINER
  SET search_path = pg_catalog, {schema}, pg_temp
  SET enable_seqscan = off
  SET enable_bitmapscan = off
  AS $node$
  DECLARE
    earliest CONSTANT timestamptz := clock_timestamp() - interval '1 min';
  BEGIN
    PERFORM FROM relay state
    WHERE state.open_until > earliest AND NOT state.is_over
    ORDER BY state.open_until DESC
    LIMIT 1;
    IF FOUND THEN
      RETURN true;
    END IF;
    PERFORM pg_try_advisory_xact_lock_shared(key_of_outbox('unheard'));
    RETURN false;
  END
  $node$;

  -- A notification that makes workers look for everything.
  CREATE OR REPLACE FUNCTION {schema}.news_of_all() RETURNS text
  LANGUAGE sql IMMUTABLE
  AS $node$ SELECT 'v1;*;0;cancel=*;schedules;wakes' $node$;

  -- Stands for `pg_notify`, which each role may call, too. A remote session stores 16 notifications
  -- for each transaction, and then one for all the rest.
  CREATE OR REPLACE FUNCTION {schema}.tell(channel text, news text) RETURNS void
  LANGUAGE plpgsql VOLATILE SECURITY DEFINER
  SET search_path = pg_catalog, {schema}, pg_temp
  AS $node$
  #variable_conflict use_variable
  DECLARE
    most  CONSTANT int := 16;
    count int;
  BEGIN
    IF NOT is_visitor() THEN
      PERFORM pg_notify(channel, news);
      RETURN;
    END IF;
    count := coalesce(nullif(current_setting(setting_of_schema('told'), true), '')::int, 0) + 1;
    IF count > most + 1 OR NOT is_attended() THEN
      RETURN;
    END IF;
    PERFORM set_config(setting_of_schema('told'), count::text, true);
    -- No text may be too long for the worker that sends it.
    IF count > most OR octet_length(news) > 7000 THEN
      news := news_of_all();
    END IF;
    -- A move may have brought a row with the same key.
    INSERT INTO outbox (xid, nth, news)
    VALUES (txid_current(), -count, news)
    ON CONFLICT DO NOTHING;
  END
  $node$;

  -- Sends the notifications in the outbox, and returns how many remote sessions have stored. It
  -- does nothing while another worker is at it. watch_busy_kinds calls it.
  CREATE OR REPLACE FUNCTION {schema}.relay_outbox(OUT relayed int)
  LANGUAGE plpgsql VOLATILE
  AS $node$
  #variable_conflict use_variable
  DECLARE
    latest        record;
    seen          txid_snapshot;
    is_recent     boolean;
    first_xid     bigint;
    notifications text[];
    is_new        boolean;
  BEGIN
    IF NOT pg_try_advisory_xact_lock(key_of_outbox('relay')) THEN
      relayed := 0;
      RETURN;
    END IF;
    SELECT stored.* INTO latest FROM relay stored ORDER BY stored.open_until DESC LIMIT 1;
    seen := txid_current_snapshot();
    -- Each node counts its own transactions, so the bound may be too high after a move.
    is_recent := (NOT latest.is_over
      AND latest.open_until - clock_timestamp() BETWEEN '-20 s' AND '2 s'
      AND latest.next_xid <= txid_snapshot_xmax(seen)) IS TRUE;
    first_xid := CASE WHEN is_recent THEN latest.next_xid ELSE 0 END;

    -- The bounds step over deleted rows that an old snapshot keeps.
    WITH taken AS (
      DELETE FROM outbox note
      WHERE note.ctid = ANY (ARRAY(
        SELECT later.ctid FROM outbox later WHERE later.xid >= first_xid
        UNION ALL
        SELECT earlier.ctid FROM outbox earlier WHERE earlier.xid = ANY (latest.open_xids)))
      RETURNING note.*)
    SELECT count(*) FILTER (WHERE taken.nth <> 0), array_agg(taken.news), bool_or(taken.nth = 0)
    INTO relayed, notifications, is_new
    FROM taken;
    PERFORM pg_notify((current_schemas(false))[2], unnest(notifications));

    -- The first workers here look in each time slice, until the remote sessions from before them
    -- have ended.
    IF (CASE WHEN is_new THEN NOT pg_try_advisory_xact_lock(key_of_outbox('unheard'))
             ELSE NOT is_recent AND NOT is_attended() END)
    THEN
      INSERT INTO outbox (xid, nth, news)
      VALUES (txid_current(), 0, news_of_all())
      ON CONFLICT DO NOTHING;
    END IF;

    IF NOT is_recent THEN
      DELETE FROM relay stored WHERE stored.open_until = latest.open_until;
      INSERT INTO relay (open_until, next_xid, is_over, open_xids)
      VALUES (
        clock_timestamp(), txid_snapshot_xmax(seen), false, ARRAY(SELECT txid_snapshot_xip(seen)));
    END IF;
  END
  $node$;
END
$venturi_citus$;

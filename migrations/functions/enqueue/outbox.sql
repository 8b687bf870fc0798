-- The outbox, which stores notifications while the application's transactions are frequent.
--
-- NOTIFY holds one lock of the whole server until its commit is on disk, so such commits share no
-- flush. If a flush takes 2 ms, the server then commits 500 enqueues a second at most, however many
-- connections the application has.
--
-- So from 20 such commits a second, a worker opens the outbox, for a second at a time. Transactions
-- then insert their notifications into the table `outbox` instead:
--
--     0 ms   a request enqueues job 7. announce_ids finds the outbox open, and stores a row
--     3 ms   the request commits, in one flush with others
--    20 ms   the time slice of a worker begins. Its claim by ID calls take_notifications, and
--            claims job 7. It calls send_notifications for the jobs that it has no slot for
--
-- A worker that can't claim in its time slice *relays* instead: it takes all notifications, and
-- sends them. No transaction relies on another one, so a rollback or a long transaction delays no
-- other job.
--
-- schema/notifications.sql describes the tables. `relay` has the state of the outbox, and `news` is
-- the text of a notification, in the format of src/sql/notification.rs.

-- The key of an advisory lock of this schema's outbox.
--   purpose  'write': each transaction that stores a row shares it until its commit
--            'relay': the one worker that is taking the rows has it
CREATE OR REPLACE FUNCTION {schema}.outbox_key(purpose text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_outbox_key$
  SELECT hashtextextended(format('venturi outbox %s %s', purpose, (current_schemas(false))[2]), 0)
$venturi_outbox_key$;

-- Sends the notification `news` with the commit, or stores it in the outbox. A role that may not
-- write the outbox only notifies, as any role can.
--   jobs   all new jobs, or NULL. A transaction announces only the IDs of its first few jobs,
--          because more are work for all workers
CREATE OR REPLACE FUNCTION {schema}.announce_ids(news text, jobs bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET enable_seqscan = off
AS $venturi_announce_ids$
DECLARE
  -- NOTIFY takes less than 8,000 bytes, and the IDs are still to be added.
  most_bytes CONSTANT int := 7000;
  ids        CONSTANT bigint[] :=
    CASE WHEN cardinality(jobs) <= {notification.few_jobs} THEN jobs ELSE ARRAY[NULL::bigint] END;
  -- The jobs of this transaction's earlier calls. Only a setting can count them without a write,
  -- and is undone by a rollback.
  earlier    CONSTANT bigint :=
    coalesce(nullif(current_setting('venturi.announced', true), '')::bigint, 0);
  total      CONSTANT bigint :=
    set_config('venturi.announced', (earlier + cardinality(ids))::text, true);
  began      CONSTANT timestamptz := clock_timestamp();
BEGIN
  -- Without IDs, the notifications of an import are equal, and the server merges them. A text that
  -- may be too long must fail here, and not in the worker that sends it.
  IF total > {notification.few_jobs} OR octet_length(news) > most_bytes THEN
    PERFORM pg_notify((current_schemas(false))[2], news);
    RETURN;
  END IF;

  IF has_table_privilege('outbox', 'INSERT') THEN
    FOR nth_id IN 1 .. cardinality(ids) LOOP
      INSERT INTO outbox (xid, nth, job, news)
      SELECT txid_current(), earlier + nth_id, ids[nth_id], announce_ids.news
      FROM relay opening
      -- A later time is from a clock that was set back.
      WHERE opening.open_until BETWEEN began AND began + interval '2 s'
        AND CASE
          WHEN opening.is_over THEN false
          -- The lock comes before the look at the clock. So a worker that gets the lock after
          -- `open_until` knows that no row will follow.
          WHEN pg_try_advisory_xact_lock_shared(outbox_key(purpose => 'write'))
            THEN clock_timestamp() < opening.open_until
        END
      ON CONFLICT DO NOTHING;
      EXIT WHEN NOT FOUND;
      IF nth_id = cardinality(ids) THEN
        RETURN;
      END IF;
    END LOOP;
  END IF;

  -- The outbox is closed. Workers count the commits, to know when to open it.
  PERFORM pg_notify((current_schemas(false))[2], concat(
    news,
    ';job=' || nullif(array_to_string(ids, ','), ''),
    CASE WHEN earlier = 0 THEN ';commits=1' END));
END
$venturi_announce_ids$;

-- Empties the outbox, and keeps it open while 20 transactions a second use it. The caller has to
-- claim the jobs or to send their notifications.
--   opens    open it for a second, however few have used it
-- Returns
--   state    'open', 'closing' while transactions that have used the outbox have not ended, or
--            'over'. NULL: another worker is at it
--   renewed  it is open for another second
--   commits  how many transactions have stored the rows
--   jobs, notifications  an element for each row. NULL: there was none
CREATE OR REPLACE FUNCTION {schema}.take_notifications(
  opens boolean,
  OUT state text, OUT renewed boolean, OUT commits int, OUT jobs bigint[], OUT notifications text[])
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = '250ms'
AS $venturi_take_notifications$
#variable_conflict use_variable
DECLARE
  -- The commits that keep it open. src/worker/notify/outbox.rs opens it after as many.
  enough       CONSTANT int := 20;
  opens_for    CONSTANT interval := '1 s';
  -- It is renewed early, so that it stays open if a few workers miss their time slices.
  renews_below CONSTANT interval := '0.75 s';
  latest       record;
  remains      interval;
  is_open      boolean;
  ends         boolean := false;
  seen         txid_snapshot;
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RAISE EXCEPTION 'venturi: only the role of a worker may relay notifications'
      USING ERRCODE = '42501';
  ELSIF NOT pg_try_advisory_xact_lock(outbox_key(purpose => 'relay')) THEN
    RETURN;
  END IF;

  SELECT opening.* INTO latest
  FROM relay opening
  ORDER BY opening.open_until DESC
  LIMIT 1;
  IF NOT opens AND latest.is_over IS NOT FALSE THEN
    state := 'over';
    RETURN;
  END IF;

  remains := latest.open_until - clock_timestamp();
  -- A later time is from a clock that was set back, as in announce_ids.
  is_open := latest.is_over IS FALSE AND remains BETWEEN '0' AND '2 s';
  -- A transaction that has stored a row may commit long after the outbox has closed. So the workers
  -- go on until one of them gets the lock that those transactions share.
  IF NOT opens AND NOT is_open THEN
    ends := pg_try_advisory_xact_lock(outbox_key(purpose => 'write'));
  END IF;

  -- The bounds step over deleted rows that an old snapshot keeps.
  seen := txid_current_snapshot();
  WITH taken AS (
    DELETE FROM outbox stored
    WHERE stored.ctid = ANY (ARRAY(
      SELECT entry.ctid FROM outbox entry WHERE entry.xid >= coalesce(latest.next_xid, 0)
      UNION ALL
      SELECT entry.ctid FROM outbox entry WHERE entry.xid = ANY (latest.open_xids)))
    RETURNING stored.*)
  SELECT count(*) FILTER (WHERE taken.nth = 1), array_agg(taken.job), array_agg(taken.news)
  INTO commits, jobs, notifications
  FROM taken;

  renewed := CASE
    WHEN is_open THEN remains < renews_below AND (opens OR latest.commits + commits >= enough)
    ELSE opens
  END;
  IF renewed OR ends THEN
    DELETE FROM relay opening WHERE opening.open_until = latest.open_until;
    INSERT INTO relay (open_until, next_xid, is_over, open_xids)
    VALUES (
      clock_timestamp() + opens_for, txid_snapshot_xmax(seen), ends,
      ARRAY(SELECT txid_snapshot_xip(seen)));
  ELSIF commits > 0 AND latest.commits < enough THEN
    UPDATE relay opening
    SET commits = opening.commits + commits
    WHERE opening.open_until = latest.open_until;
  END IF;

  state := CASE
    WHEN ends THEN 'over'
    WHEN opens OR is_open THEN 'open'
    ELSE 'closing'
  END;
END
$venturi_take_notifications$;

-- Sends what take_notifications has returned, except for the jobs in `kept`.
CREATE OR REPLACE FUNCTION {schema}.send_notifications(
  jobs bigint[], notifications text[], kept bigint[])
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_send_notifications$
DECLARE
  -- Jobs without IDs make all workers search, so the jobs of a few missed time slices keep theirs.
  most_ids CONSTANT int := 128;
BEGIN
  PERFORM pg_notify(
    (current_schemas(false))[2],
    concat(
      entry.notification,
      CASE WHEN count(*) OVER () <= most_ids THEN ';job=' || entry.job END))
  FROM unnest(jobs, notifications) entry (job, notification)
  WHERE (entry.job = ANY (kept)) IS NOT TRUE;
END
$venturi_send_notifications$;

-- Sends all notifications in the outbox, and tells all workers that it is in use.
--   opens   as in take_notifications
-- Returns the state of the outbox, or 'open' while another worker is at it.
-- It does not wait for the disk, because after a crash each worker looks for jobs anyway.
CREATE OR REPLACE FUNCTION {schema}.relay_notifications(opens boolean) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_relay_notifications$
DECLARE
  taken CONSTANT record := take_notifications(opens);
BEGIN
  PERFORM set_config('synchronous_commit', 'off', true);
  IF taken.renewed OR taken.notifications IS NOT NULL THEN
    PERFORM send_notifications(taken.jobs, taken.notifications, kept => '{}');
    PERFORM pg_notify(
      (current_schemas(false))[2],
      format('v1;*;{notification.never};relay=;commits=%s', taken.commits));
  END IF;

  -- On Citus, a worker that listens on another server has nothing to do with the outbox.
  RETURN CASE taken.state WHEN 'elsewhere' THEN 'over' ELSE coalesce(taken.state, 'open') END;
END
$venturi_relay_notifications$;

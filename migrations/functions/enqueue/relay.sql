-- Notifications for jobs that are enqueued in a transaction of the application.
--
-- NOTIFY holds one lock of the whole server until its commit is on disk, so such commits share no
-- flush. While they are frequent, a worker opens the outbox for a second at a time. Transactions
-- then store their notifications, and each worker takes them at the start of its time slice. No
-- transaction relies on another one, so a rollback or a long transaction delays no other job.
--
-- In the names of functions, parameters and columns, `news` is the text of a notification.

-- The key of an advisory lock of this schema's outbox.
CREATE OR REPLACE FUNCTION {schema}.outbox_key(purpose text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_outbox_key$
  SELECT hashtextextended(format('venturi outbox %s %s', purpose, (current_schemas(false))[2]), 0)
$venturi_outbox_key$;

-- Sends the notification `news` with the commit, or stores it in the outbox. A role that may not
-- write the outbox only notifies, as any role can.
--   jobs   all new jobs, or NULL. A transaction announces the IDs of up to 16
CREATE OR REPLACE FUNCTION {schema}.announce_ids(news text, jobs bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $venturi_announce_ids$
DECLARE
  channel CONSTANT text := (current_schemas(false))[2];
  ids     CONSTANT bigint[] :=
    CASE WHEN cardinality(jobs) <= 16 THEN jobs ELSE ARRAY[NULL::bigint] END;
  earlier CONSTANT bigint :=
    coalesce(nullif(current_setting('venturi.announced', true), '')::bigint, 0);
  total   CONSTANT bigint := earlier + cardinality(ids);
  counted CONSTANT text := set_config('venturi.announced', total::text, true);
  began   CONSTANT timestamptz := clock_timestamp();
  closes  timestamptz;
BEGIN
  -- The server merges the equal notifications of an import. A text that may be too long must fail
  -- here, and not in the relay.
  IF total > 16 OR octet_length(news) > 7000 THEN
    PERFORM pg_notify(channel, news);
    RETURN;
  END IF;

  IF has_table_privilege('outbox', 'INSERT') THEN
    SELECT opening.open_until INTO closes
    FROM relay opening
    -- A later time is from a clock that was set back.
    WHERE opening.open_until BETWEEN began AND began + interval '2 s'
      AND NOT opening.is_over
    ORDER BY opening.open_until DESC
    LIMIT 1;
  END IF;

  -- The lock comes before the look at the clock. So a relay that gets the lock after `closes` knows
  -- that no row will follow.
  IF closes IS NOT NULL AND pg_try_advisory_xact_lock_shared(outbox_key(purpose => 'write')) THEN
    FOR nth_id IN 1 .. cardinality(ids) LOOP
      INSERT INTO outbox
      SELECT txid_current(), earlier + nth_id, ids[nth_id], announce_ids.news
      WHERE clock_timestamp() < closes
      ON CONFLICT DO NOTHING;
      EXIT WHEN NOT FOUND;
      IF nth_id = cardinality(ids) THEN
        RETURN;
      END IF;
    END LOOP;
  END IF;

  PERFORM pg_notify(channel, concat(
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
CREATE OR REPLACE FUNCTION {schema}.take_news(
  opens boolean,
  OUT state text, OUT renewed boolean, OUT commits int, OUT jobs bigint[], OUT news text[])
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = '250ms'
AS $venturi_take_news$
#variable_conflict use_variable
DECLARE
  enough  CONSTANT int := 20;
  latest  record;
  remains interval;
  is_open boolean;
  ends    boolean := false;
  seen    txid_snapshot;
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
  is_open := latest.is_over IS FALSE AND remains BETWEEN '0' AND '2 s';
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
  INTO commits, jobs, news
  FROM taken;

  renewed := CASE
    WHEN is_open THEN remains < '0.75 s' AND (opens OR latest.commits + commits >= enough)
    ELSE opens
  END;
  IF renewed OR ends THEN
    DELETE FROM relay opening WHERE opening.open_until = latest.open_until;
    INSERT INTO relay VALUES (
      clock_timestamp() + interval '1 s',      -- open_until
      txid_snapshot_xmax(seen),                -- next_xid
      ends,                                    -- is_over
      ARRAY(SELECT txid_snapshot_xip(seen)));  -- open_xids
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
$venturi_take_news$;

-- Sends what take_news has returned, except for the jobs in `kept`. Jobs without IDs make all
-- workers search, so the jobs of a few missed time slices keep theirs.
CREATE OR REPLACE FUNCTION {schema}.send_news(jobs bigint[], news text[], kept bigint[])
RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_send_news$
BEGIN
  PERFORM pg_notify(
    (current_schemas(false))[2],
    concat(entry.news, CASE WHEN count(*) OVER () <= 128 THEN ';job=' || entry.job END))
  FROM unnest(jobs, news) entry (job, news)
  WHERE (entry.job = ANY (kept)) IS NOT TRUE;
END
$venturi_send_news$;

-- Sends all notifications in the outbox, and says that it is in use. Workers of schema 37 then
-- leave it to `sender`.
--   extends   as `opens` in take_news
-- Returns the state of the outbox, or 'open' while another worker is at it.
-- It does not wait for the disk, because after a crash each worker looks for jobs anyway.
CREATE OR REPLACE FUNCTION {schema}.relay_news(sender bigint, extends boolean) RETURNS text
LANGUAGE plpgsql VOLATILE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_relay_news$
DECLARE
  taken CONSTANT record := take_news(opens => extends);
BEGIN
  PERFORM set_config('synchronous_commit', 'off', true);
  IF taken.renewed OR taken.news IS NOT NULL THEN
    PERFORM send_news(taken.jobs, taken.news, kept => '{}');
    PERFORM pg_notify(
      (current_schemas(false))[2],
      format('v1;*;3153600000000;relay=%s;commits=%s', coalesce(sender, 0), taken.commits));
  END IF;

  -- On Citus, a worker that listens on another server has nothing to do with the outbox.
  RETURN CASE taken.state WHEN 'elsewhere' THEN 'over' ELSE coalesce(taken.state, 'open') END;
END
$venturi_relay_news$;

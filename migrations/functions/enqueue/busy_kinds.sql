-- How workers hear of new jobs: by a notification, or not at all while their kind is busy.
--
-- NOTIFY holds one lock of the whole server until its commit is on disk, so such commits share no
-- flush. If a flush takes 2 ms, the server then commits 500 enqueues a second at most, however many
-- connections the application has.
--
-- So from 20 such commits a second, workers declare the frequent kinds *busy*, for two seconds at a
-- time. Their enqueues are *silent*, and the job is its own notification:
--
--     0 ms   a request enqueues job 7. announce_jobs finds its kind busy, and sends nothing
--     3 ms   the request commits, in one flush with others
--    20 ms   the time slice of a worker begins. It claims the busy kinds, and gets job 7
--
-- A silent transaction may commit long after those two seconds. So it shares a lock of its kind,
-- and the kind stays listed until a worker gets that lock. src/worker/notify/busy_kinds.rs is the
-- worker's side, and schema/notifications.sql describes the table.

-- The key of the lock that the silent transactions of a kind share. The key of the empty kind is
-- for the worker that writes `busy_kinds`.
CREATE OR REPLACE FUNCTION {schema}.busy_key(kind text) RETURNS bigint
LANGUAGE sql STABLE
AS $venturi_busy_key$
  SELECT hashtextextended(kind, -('busy_kinds'::regclass::oid::bigint))
$venturi_busy_key$;

-- Sends the notification `news` with the commit, unless all its kinds are busy.
--   news   in the format of src/sql/notification.rs
--   jobs   how many there are. More than a few are work for all workers, who hear of them at once
CREATE OR REPLACE FUNCTION {schema}.announce_jobs(news text, jobs bigint) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
AS $venturi_announce_jobs$
DECLARE
  began     CONSTANT timestamptz := clock_timestamp();
  listed    record;
  kind      text;
  until     timestamptz;
  is_silent boolean;
BEGIN
  IF jobs > {notification.few_jobs} THEN
    PERFORM pg_notify((current_schemas(false))[2], news);
    RETURN;
  END IF;

  SELECT latest.kinds, latest.until INTO listed
  FROM busy_kinds latest
  -- A later time is from a clock that was set back.
  WHERE latest.written_at BETWEEN began - interval '2 s' AND began
  ORDER BY latest.written_at DESC
  LIMIT 1;

  FOREACH kind IN ARRAY string_to_array(split_part(news, ';', 2), ',') LOOP
    until := listed.until[array_position(listed.kinds, kind COLLATE "C")];
    -- The lock comes before the second look at the clock. So a worker that gets the lock after
    -- `until` knows that no silent job will follow.
    is_silent := CASE
      WHEN (began < until) IS NOT TRUE THEN false
      WHEN pg_try_advisory_xact_lock_shared(busy_key(kind)) THEN clock_timestamp() < until
      ELSE false
    END;
    EXIT WHEN NOT is_silent;
  END LOOP;

  -- All notifications of a transaction have one lot, so the server merges those of an import.
  IF is_silent IS NOT TRUE THEN
    PERFORM pg_notify(
      (current_schemas(false))[2], format('%s;lot=%s;commit', news, txid_current()));
  END IF;
END
$venturi_announce_jobs$;

-- Makes these kinds busy for two seconds, and takes those off the list that have no silent
-- transaction left. It does nothing while another worker is at it.
CREATE OR REPLACE FUNCTION {schema}.renew_busy_kinds(renewed text[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_renew_busy_kinds$
DECLARE
  lasts        CONSTANT interval := '2 s';
  -- Workers ask for a renewal once a second, which has to come before the end.
  renews_below CONSTANT interval := '1.25 s';
  at           timestamptz;
  latest       busy_kinds;
  next         record;
BEGIN
  IF NOT pg_try_advisory_xact_lock(busy_key('')) THEN
    RETURN;
  END IF;
  SELECT * INTO latest FROM busy_kinds stored ORDER BY stored.written_at DESC LIMIT 1;
  at := clock_timestamp();

  SELECT
    coalesce(array_agg(own.kind) FILTER (WHERE NOT own.is_over), '{}') AS kinds,
    coalesce(array_agg(own.until) FILTER (WHERE NOT own.is_over), '{}') AS until,
    array_agg(own.kind) FILTER (WHERE own.is_renewed AND own.remains <= '0') AS new_kinds,
    bool_or(own.is_over OR own.is_renewed AND own.remains < renews_below) AS has_changed
  INTO next
  FROM (
    SELECT own.*,
      CASE WHEN own.is_renewed THEN at + lasts ELSE at + own.remains END AS until,
      CASE
        WHEN own.is_renewed OR own.remains > '0' THEN false
        ELSE pg_try_advisory_xact_lock(busy_key(own.kind))
      END AS is_over
    FROM (
      SELECT named.kind, named.kind = ANY (renewed) AS is_renewed,
        CASE
          -- The clock was set back, and enqueues ignore this row.
          WHEN latest.written_at > at THEN '0'
          ELSE greatest(latest.until[array_position(latest.kinds, named.kind)], at) - at
        END AS remains
      FROM (SELECT DISTINCT unnest(latest.kinds || renewed)) named (kind)) own
    {hint.keep_subquery}) own;
  IF next.has_changed IS NOT TRUE THEN
    RETURN;
  END IF;

  DELETE FROM busy_kinds stored WHERE stored.written_at = latest.written_at;
  INSERT INTO busy_kinds (written_at, kinds, until) VALUES (at, next.kinds, next.until);
  PERFORM pg_notify(
    (current_schemas(false))[2], format('v1;%s;{notification.never};busy', unnest(next.new_kinds)));
END
$venturi_renew_busy_kinds$;

-- A worker calls this in its time slices, while it knows of busy kinds.
--   kinds     those that it asks about
--   renewed   those of them that it wants to be busy
--   horizon   seconds. Jobs that are due later are left to its next poll
-- Returns, with NULL for an empty list:
--   busy      the kinds whose enqueues are silent
--   closing   those that only have silent transactions left, which may still commit
--   next_due  seconds until the first delayed job of `kinds` is due, which may have been silent
--   relayed   how many notifications it has sent for other servers. NULL: there are no others
-- It does not wait for the disk, because after a crash each worker looks for jobs anyway.
CREATE OR REPLACE FUNCTION {schema}.watch_busy_kinds(
  kinds text[], renewed text[], horizon double precision,
  OUT busy text[], OUT closing text[], OUT next_due double precision, OUT relayed int)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET lock_timeout = '250ms'
AS $venturi_watch_busy_kinds$
#variable_conflict use_variable
DECLARE
  last_due CONSTANT timestamptz := clock_timestamp() + make_interval(secs => horizon);
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RAISE EXCEPTION 'venturi: only the role of a worker may make kinds busy'
      USING ERRCODE = '42501';
  END IF;
  PERFORM set_config('synchronous_commit', 'off', true);

  -- These functions exist only on Citus.
  IF to_regproc('relay_outbox') IS NOT NULL THEN
    -- This worker listens on another server, so it would not hear which kinds are busy.
    IF is_visitor() THEN
      RETURN;
    END IF;
    relayed := relay_outbox();
  END IF;

  PERFORM renew_busy_kinds(renewed);
  SELECT
    array_agg(own.kind) FILTER (WHERE own.until > clock.at),
    array_agg(own.kind) FILTER (WHERE own.until <= clock.at)
  INTO busy, closing
  FROM (SELECT * FROM busy_kinds stored ORDER BY stored.written_at DESC LIMIT 1) latest,
    unnest(latest.kinds, latest.until) own (kind, until),
    clock_timestamp() clock (at)
  WHERE own.kind = ANY (kinds);

  -- This statement comes last, so it sees all silent jobs of a kind that is off the list.
  SELECT date_part('epoch', min(first.visible_at)) - date_part('epoch', clock_timestamp())
  INTO next_due
  FROM current_mark() known, unnest(kinds) asked (kind),
    time_ranges(known, 'scheduled', asked.kind) span
  CROSS JOIN LATERAL (
    SELECT job.visible_at
    FROM live job
    WHERE job.state = {state.scheduled}
      AND job.kind = asked.kind
      AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
      AND job.visible_at <= least(span.last_at, last_due)
    ORDER BY job.visible_at, job.id
    LIMIT 1) first;
END
$venturi_watch_busy_kinds$;

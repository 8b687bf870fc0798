-- How a search for the jobs of a dedup key steps over those that have ended.
--
-- An old snapshot keeps the entries of ended jobs in `live_dedup`. A key that all requests share
-- gets a million in a night. So a caller that has read many entries stores a *mark* for that key:
-- the times at which its unfinished jobs can have been created. Later searches read only those.
--
--   21:00:00   job 7 is created. It waits for a signal all night
--   03:00:05   an enqueue has read 40 entries, and stores the times 21:00:00 and 03:00:04.5 onwards
--
-- Why no job is missed. One that the writer of the mark could not see is
--
--   * late: older than half a second when it is written, as after a requeue. A trigger then notes
--     it in `late_dedup`, and it counts as a part of the mark;
--   * or from a transaction with a later ID. It is at most half a second older than the mark;
--   * or from a transaction that was open. The mark keeps its ID, and the earliest time that it may
--     have written. All times from then on count as soon as it has ended.
--
-- The marks of ../marks/ can't do this, because they know neither keys nor the jobs in lanes.
-- Some functions have the rights of their owner, so no role needs a grant on these tables.

-- A key may name a customer, so the tables have only its hash, which no erasure has to find.
CREATE OR REPLACE FUNCTION {schema}.digest_of_key(kind text, dedup_key text) RETURNS bytea
LANGUAGE sql STABLE
AS $venturi_digest_of_key$
  SELECT substr(sha256(convert_to(kind || chr(10) || dedup_key, getdatabaseencoding())), 1, 16)
$venturi_digest_of_key$;

-- The newest mark of a key, and whether it may be used. A transaction writes with its own ID, or
-- with a slightly later one behind a savepoint. Otherwise a restore has copied the row from a
-- server with other IDs. A time in the future is from a clock that was set back. advance_mark then
-- deletes the row, which would seem right again when the clock has caught up.
CREATE OR REPLACE FUNCTION {schema}.newest_key_mark(of_key bytea)
RETURNS TABLE (known {schema}.key_mark, is_valid boolean)
LANGUAGE sql STABLE
AS $venturi_newest_key_mark$
  -- On Citus, the row has the type of a shard.
  SELECT ROW(own.*)::key_mark,
    (own.xmin::text::bigint - own.xid) & 4294967295 < 1000000 AND own.at <= clock_timestamp()
  FROM key_mark own
  WHERE own.digest = of_key
  ORDER BY own.xid DESC
  LIMIT 1
$venturi_newest_key_mark$;

-- The times of a mark, with all that has been committed behind it since.
CREATE OR REPLACE FUNCTION {schema}.times_of_key_mark(known {schema}.key_mark)
RETURNS tstzmultirange
LANGUAGE plpgsql STABLE
AS $venturi_times_of_key_mark$
BEGIN
  RETURN (
    SELECT range_agg(part.times)
    FROM (
      SELECT unnest(known.times)
      UNION ALL
      SELECT tstzrange(open.since, 'infinity', '[]')
      FROM unnest(known.open_xids, known.open_since) open (xid, since)
      WHERE txid_visible_in_snapshot(open.xid, txid_current_snapshot())
      UNION ALL
      -- One range for each transaction, because an import may have any number of jobs.
      SELECT tstzrange(min(late.created_at), max(late.created_at), '[]')
      FROM (
        SELECT late.xid, late.created_at
        FROM late_dedup late
        WHERE late.digest = known.digest AND late.xid >= known.xid
        UNION ALL
        SELECT late.xid, late.created_at
        FROM late_dedup late
        WHERE late.digest = known.digest AND late.xid = ANY (known.open_xids)) late
      GROUP BY late.xid) part (times));
END
$venturi_times_of_key_mark$;

-- The times at which unfinished jobs with this key can have been created, the latest first.
CREATE OR REPLACE FUNCTION {schema}.times_of_key(kind text, dedup_key text) RETURNS tstzrange[]
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
AS $venturi_times_of_key$
DECLARE
  digest CONSTANT bytea := digest_of_key(kind, dedup_key);
  times  tstzmultirange;
BEGIN
  SELECT times_of_key_mark(newest.known) INTO times
  FROM newest_key_mark(digest) newest
  WHERE newest.is_valid;
  IF NOT FOUND THEN
    RETURN '{"[-infinity,infinity]"}';
  END IF;
  RETURN ARRAY(SELECT span FROM unnest(times) span ORDER BY span DESC);
END
$venturi_times_of_key$;

-- The ranges of `created_at` to read in `live_dedup`, the latest first. Both ends belong to each.
CREATE OR REPLACE FUNCTION {schema}.key_ranges(kind text, dedup_key text)
RETURNS TABLE (first_at timestamptz, last_at timestamptz)
LANGUAGE sql STABLE
AS $venturi_key_ranges$
  SELECT lower(span.times), upper(span.times)
  FROM (SELECT unnest(times_of_key(kind, dedup_key))) span (times)
$venturi_key_ranges$;

-- The mark that follows `last`, which is NULL if there is none. It is STABLE, so all its reads
-- share one snapshot.
CREATE OR REPLACE FUNCTION {schema}.next_key_mark(
  kind text, dedup_key text, last {schema}.key_mark, own_xid bigint, OUT next {schema}.key_mark)
LANGUAGE plpgsql STABLE
AS $venturi_next_key_mark$
#variable_conflict use_variable
DECLARE
  -- Each time costs a scan of its own. Behind so many jobs, the ranges stay as they are.
  most_jobs CONSTANT int := 100;
  seen      CONSTANT txid_snapshot := txid_current_snapshot();
  -- A later ID was given out after this transaction began.
  since     CONSTANT timestamptz := now() - interval '0.5 s';
  before    tstzmultirange := '{[-infinity,infinity]}';
  living    timestamptz[];
BEGIN
  IF last.xid IS NOT NULL THEN
    before := times_of_key_mark(last);
  END IF;
  living := ARRAY(
    SELECT job.created_at
    FROM (SELECT unnest(before)) span (times)
    CROSS JOIN LATERAL (
      SELECT job.created_at
      FROM live job, {hint.in_index_order}
      WHERE job.kind = kind COLLATE "C" AND job.dedup_key = dedup_key COLLATE "C"
        AND job.created_at BETWEEN lower(span.times) AND least(upper(span.times), since)
      ORDER BY job.created_at
      LIMIT most_jobs) job
    LIMIT most_jobs);

  next.digest := digest_of_key(kind, dedup_key);
  next.xid    := own_xid;
  next.at     := now();
  next.times  := multirange(tstzrange(since, 'infinity', '[]'))
    + (SELECT coalesce(range_agg(tstzrange(at, at, '[]')), '{}') FROM unnest(living) at);
  IF cardinality(living) = most_jobs THEN
    next.times := next.times + before * multirange(tstzrange(living[most_jobs], 'infinity', '[]'));
  END IF;

  SELECT coalesce(array_agg(open.xid), '{}'),
    coalesce(
      array_agg(coalesce(
        last.open_since[array_position(last.open_xids, open.xid)],
        last.at - interval '0.5 s',
        '-infinity')),
      '{}')
  INTO next.open_xids, next.open_since
  FROM (
    SELECT txid_snapshot_xip(seen)
    UNION ALL
    -- A snapshot lists only the open transactions before the latest one that has ended.
    SELECT generate_series(txid_snapshot_xmax(seen), own_xid - 1)) open (xid)
  WHERE open.xid < own_xid;
END
$venturi_next_key_mark$;

-- Stores a new mark for a key under each name of its kind. It never waits.
CREATE OR REPLACE FUNCTION {schema}.renew_key_marks(kinds text[], dedup_key text) RETURNS void
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_renew_key_marks$
#variable_conflict use_variable
DECLARE
  shortest_pause CONSTANT interval := '0.25 s';
  name           text;
  newest         record;
  last           key_mark;
  next           key_mark;
BEGIN
  -- With an older snapshot, the lock on the last mark could fail the transaction.
  IF NOT sees_new_commits() OR NOT session_may_insert(table_name => 'live') THEN
    RETURN;
  END IF;

  FOREACH name IN ARRAY with_declared_names(kinds) LOOP
    SELECT * INTO newest FROM newest_key_mark(digest_of_key(name, dedup_key));
    last := CASE WHEN newest.is_valid THEN newest.known END;
    CONTINUE WHEN last.at > now() - shortest_pause OR last.xid >= txid_current();

    next := next_key_mark(name, dedup_key, last, txid_current());
    -- Each mark is right by itself. So it does no harm if two callers store one at the same time.
    DELETE FROM key_mark own
    WHERE own.ctid = (
      SELECT replaced.ctid
      FROM key_mark replaced
      WHERE replaced.digest = next.digest AND replaced.xid = (newest.known).xid
      FOR UPDATE SKIP LOCKED);
    INSERT INTO key_mark SELECT next.* ON CONFLICT DO NOTHING;
  END LOOP;
END
$venturi_renew_key_marks$;

-- How many entries of `live_dedup` this session has read lately.
CREATE OR REPLACE FUNCTION {schema}.key_entries_read() RETURNS bigint
LANGUAGE sql VOLATILE
AS $venturi_key_entries_read$
  SELECT pg_stat_get_xact_tuples_returned('live_dedup'::regclass)
$venturi_key_entries_read$;

-- Ends the searches for a key. If they have read many entries, it spares the next ones that.
--   read_before  key_entries_read before those searches
CREATE OR REPLACE FUNCTION {schema}.review_key_marks(
  kinds text[], dedup_key text, read_before bigint) RETURNS void
LANGUAGE sql VOLATILE
AS $venturi_review_key_marks$
  SELECT CASE
    WHEN key_entries_read() - read_before > 32
    THEN renew_key_marks(kinds, dedup_key)
  END
$venturi_review_key_marks$;

-- A trigger on `live`: a job with a dedup key has a time that the mark of that key may lack.
CREATE OR REPLACE FUNCTION {schema}.note_late_dedup() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_note_late_dedup$
BEGIN
  IF TG_TABLE_SCHEMA <> (current_schemas(false))[2] THEN
    PERFORM refuse_foreign_table();
  END IF;

  INSERT INTO late_dedup (xid, job_id, created_at, check_at, digest)
  VALUES (
    txid_current(), NEW.id, NEW.created_at, clock_timestamp() + interval '10 min',
    digest_of_key(NEW.kind, NEW.dedup_key))
  ON CONFLICT DO NOTHING;
  RETURN NULL;
END
$venturi_note_late_dedup$;

-- How a worker stores the next mark.
--
-- The next mark is the current one without the ranges that have no living entry any more. It reads
-- only what was written since the last one, so all workers together step over each dead entry once.
-- No worker leads: whichever has started some hundred jobs tries it, and one of them gets the lock.

-- A mark that follows no other. It can't know what open transactions have written. So it has all
-- keys if that is cheap, and else only those from now on, and a census begins with the next mark.
CREATE OR REPLACE FUNCTION {schema}.first_mark(kinds text[], own_xid bigint, OUT next {schema}.mark)
LANGUAGE plpgsql STABLE
AS $venturi_first_mark$
BEGIN
  next := (own_xid, now(), kinds, '{(,)}', '{(,)}', '{}', '{}', '{}', NULL, 0);
  IF NOT has_few_dead_rows() THEN
    next.times       := multirange(numrange(on_time_from(now()), NULL));
    next.xids        := multirange(numrange(own_xid, NULL));
    next.pages_left  := pages_of_census() + 1;
    next.covers_from := own_xid;
  END IF;
END
$venturi_first_mark$;

-- The lowest key that is on time if it is written at this time or later, as the triggers decide it.
CREATE OR REPLACE FUNCTION {schema}.on_time_from(at timestamptz) RETURNS numeric
LANGUAGE sql STABLE
AS $venturi_on_time_from$
  SELECT key_of(at - interval '0.5 s', 0)
$venturi_on_time_from$;

-- The mark that follows `last`. It is STABLE, so all its reads share one snapshot.
--   kinds      those of the worker
--   rereads    read each index from its beginning, if that is quick
-- Returns
--   taken      the transactions whose late keys the mark has taken over
--   has_found  a census has found entries that `last` lacks
CREATE OR REPLACE FUNCTION {schema}.next_mark(
  last {schema}.mark, kinds text[], rereads boolean, own_xid bigint,
  OUT next {schema}.mark, OUT taken nummultirange, OUT has_found boolean)
LANGUAGE plpgsql STABLE
AS $venturi_next_mark$
#variable_conflict use_variable
DECLARE
  seen      CONSTANT txid_snapshot := txid_current_snapshot();
  -- A transaction that has begun by now has no later key that is on time. One second is to spare.
  latest    CONSTANT numeric := key_of(now() + interval '11 s', 0);
  known     mark := current_mark();
  -- The mark says nothing of a new kind, nor of what a transaction has written before the first.
  has_gap   CONSTANT boolean := NOT kinds <@ last.kinds OR EXISTS (
    SELECT FROM unnest(last.open_xids) open (xid)
    WHERE open.xid < last.covers_from AND txid_visible_in_snapshot(open.xid, seen));
  counted  record;
BEGIN
  -- A snapshot lists only the open transactions before the latest one that has ended. That is sure
  -- to hold for those before `last`. So all later ones stay recent, with all that they may write.
  next       := last;
  next.xid   := own_xid;
  next.at    := now();
  next.xids  := multirange(numrange(last.xid, NULL));
  next.times := multirange(numrange(on_time_from(last.at), NULL));
  SELECT coalesce(array_agg(open.xid), '{}'), coalesce(array_agg(open.times), '{}')
  INTO next.open_xids, next.open_times
  FROM (
    SELECT xid,
      coalesce(
        last.open_times[array_position(last.open_xids, xid)],
        numrange(lower(last.times), latest, '[]')) AS times
    FROM txid_snapshot_xip(seen) xid
    WHERE xid < last.xid) open;

  has_found := false;
  IF (rereads OR has_gap OR known.pages_left IS NOT NULL) AND has_few_dead_rows() THEN
    has_found        := known.pages_left IS NOT NULL;
    known.times      := '{(,)}';
    known.xids       := '{(,)}';
    known.older      := '{}';
    known.pages_left := NULL;
    -- This is the moment to forget kinds, because it is cheap to find them again.
    known.kinds      := ARRAY(
      SELECT unnest(last.kinds) INTERSECT SELECT unnest(other.kinds) FROM worker other);
  ELSIF has_gap THEN
    known.pages_left := pages_of_census() + 1;
  END IF;
  known.kinds := ARRAY(SELECT DISTINCT unnest(known.kinds || kinds) ORDER BY 1);

  IF known.pages_left IS NOT NULL THEN
    counted  := go_on_with_census(known);
    known     := counted.known;
    has_found := counted.has_found;
  END IF;

  next.kinds      := known.kinds;
  next.pages_left := known.pages_left;
  next.older      := trim_older(known, next.times, next.xids);
  taken           := known.xids;
END
$venturi_next_mark$;

-- Stores the next mark, unless another worker is doing that or has just done it. It has the
-- privileges of its owner, because nobody else writes these tables.
--   kinds     those of the worker. The mark keeps those of other workers, too
--   rereads   read each index from its beginning, if that is quick. That finds the rows that were
--             written without triggers
--   restarts  the stored mark may be wrong or useless: the server's clock was set, or the last call
--             has timed out
-- Returns true if the mark is incomplete, so that the next call should follow at once.
CREATE OR REPLACE FUNCTION {schema}.advance_mark(
  kinds text[], rereads boolean, restarts boolean, OUT goes_on boolean)
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
SET lock_timeout = '250ms'
AS $venturi_advance_mark$
#variable_conflict use_variable
DECLARE
  shortest_pause CONSTANT interval := '0.25 s';
  -- Workers store a mark each minute at least. Older releases store none, however many jobs end.
  longest_pause  CONSTANT interval := '5 min';
  lock_key       CONSTANT bigint :=
    hashtextextended('venturi mark ' || (current_schemas(false))[2], 0);
  is_enough      boolean;
  last           mark;
  next           mark;
  result         record;
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RAISE EXCEPTION 'venturi: only the role of a worker may store a mark' USING ERRCODE = '42501';
  END IF;

  -- If the stored mark will do, the worker neither waits for another one nor repeats its work.
  SELECT * INTO last FROM stored_mark();
  is_enough := kinds <@ last.kinds
    AND NOT restarts
    AND last.at BETWEEN now() - longest_pause AND clock_timestamp();
  goes_on   := false;
  IF is_enough IS NOT TRUE THEN
    PERFORM pg_advisory_xact_lock(lock_key);
  ELSIF last.at > now() - shortest_pause
    AND NOT (rereads OR last.pages_left IS NOT NULL OR lower_inf(last.times))
  THEN
    RETURN;
  ELSIF NOT pg_try_advisory_xact_lock(lock_key) THEN
    RETURN;
  END IF;

  SELECT * INTO last FROM stored_mark();
  IF last.xid IS NULL OR restarts
    -- The clock was set back.
    OR last.at > clock_timestamp()
    OR last.at < now() - longest_pause AND NOT has_few_dead_rows()
  THEN
    next := first_mark(
      ARRAY(SELECT DISTINCT unnest(last.kinds || kinds) ORDER BY 1), txid_current());
    -- Without a valid mark, the table may have any rows of another server.
    DELETE FROM mark own WHERE own.xid >= coalesce(last.xid, 0);
    -- The marks of dedup keys rely on the clock in the same way. A locked one is being replaced.
    DELETE FROM key_mark own
    WHERE own.ctid = ANY (ARRAY(
      SELECT doubted.ctid FROM key_mark doubted ORDER BY doubted.at FOR UPDATE SKIP LOCKED));
  ELSE
    -- One statement, so that it deletes exactly the late keys that the mark has taken over.
    WITH step AS MATERIALIZED (SELECT * FROM next_mark(last, kinds, rereads, txid_current())),
    gone AS (
      DELETE FROM late_key own
      WHERE own.ctid = ANY (ARRAY(
        SELECT noted.ctid
        FROM (SELECT unnest(step.taken) FROM step) writers (xids)
        CROSS JOIN LATERAL (
          SELECT noted.ctid
          FROM late_key noted
          WHERE noted.xid BETWEEN coalesce(lower(writers.xids)::bigint, 0)
            AND coalesce(upper(writers.xids)::bigint, 9223372036854775807)
          {hint.keep_subquery}) noted)))
    SELECT * INTO result FROM step;

    next := result.next;
    DELETE FROM mark own WHERE own.xid = last.xid;
    IF NOT FOUND THEN
      -- A repair has deleted it meanwhile, so what follows from it is wrong, too.
      goes_on := true;
      RETURN;
    ELSIF result.has_found THEN
      PERFORM wake_workers('*');
    END IF;
  END IF;

  INSERT INTO mark SELECT next.*;
  goes_on := next.pages_left IS NOT NULL OR lower_inf(next.times);
  -- A crash may lose this commit, because the last mark and its late keys are then back, too.
  PERFORM set_config('synchronous_commit', 'off', true);
END
$venturi_advance_mark$;

-- Where the retention of workers begins, and what it deletes with the rights of the owner.
--
-- A round usually begins at the oldest row, and so finds those that were locked or still needed
-- the last time. But an old snapshot keeps the index entries of all rows that were deleted since,
-- and each round would step over more of them. So while one is open, each batch stores its
-- *position* in `cleanup_position`, and all workers go on from there.
--
-- Rows behind the position wait until that snapshot has ended. No vacuum could free them earlier.

-- The oldest transaction whose deleted rows the server has to keep.
-- Hardened databases revoke the views, so this calls the functions behind them.
CREATE OR REPLACE FUNCTION {schema}.oldest_kept_xid() RETURNS bigint
LANGUAGE plpgsql STABLE
AS $venturi_oldest_kept_xid$
DECLARE
  -- It has all transactions that have written, also the prepared ones.
  own CONSTANT bigint := txid_snapshot_xmin(txid_current_snapshot());
BEGIN
  RETURN own - greatest(0, (
    SELECT max(age(holder.oldest)) - age((own % 4294967296)::text::xid)
    FROM (
      SELECT session.backend_xmin
      FROM pg_stat_get_activity(NULL) session
      -- The sender for a standby has no database.
      WHERE session.datid IS NULL
        OR session.datid = (SELECT oid FROM pg_database WHERE datname = current_database())
      UNION ALL
      SELECT slot.xmin FROM pg_get_replication_slots() slot) holder (oldest)));
END
$venturi_oldest_kept_xid$;

-- The position to go on from, if the snapshot for which it was stored is still open.
--   parts  names for what the batch deletes. The first is exact. The last one is shared with other
--          programs, and helps a worker whose kinds are new
CREATE OR REPLACE FUNCTION {schema}.held_position(parts text[], oldest_kept bigint)
RETURNS SETOF {schema}.cleanup_position
LANGUAGE sql STABLE
AS $venturi_held_position$
  SELECT newest.*
  FROM unnest(parts) WITH ORDINALITY given (part, nth)
  CROSS JOIN LATERAL (
    SELECT own.*
    FROM cleanup_position own
    WHERE own.part = given.part COLLATE "C"
    ORDER BY own.at DESC
    LIMIT 1) newest
  WHERE newest.held_xid > oldest_kept
    -- A later one is from another server.
    AND newest.held_xid <= txid_snapshot_xmax(txid_current_snapshot())
    -- Other programs may have deleted much since this one last ran.
    AND (given.nth = cardinality(parts) OR newest.at > now() - interval '10 min')
  ORDER BY given.nth
  LIMIT 1
$venturi_held_position$;

-- The time before which a batch reads nothing. Usually that is -infinity.
CREATE OR REPLACE FUNCTION {schema}.cleanup_start(parts text[]) RETURNS timestamptz
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_cleanup_start$
DECLARE
  -- Longer than the rest between two rounds. So one begins at the oldest row whenever a snapshot
  -- has ended, even if the next one is open by then.
  patience    CONSTANT interval := '2 min';
  oldest_kept CONSTANT bigint := oldest_kept_xid();
BEGIN
  RETURN coalesce(
    (SELECT held.until
     FROM held_position(parts, oldest_kept) held
     WHERE held.held_since < now() - patience),
    '-infinity');
END
$venturi_cleanup_start$;

-- Stores how far a batch has come, if a snapshot keeps deleted rows. Returns `until`, so that a
-- statement can call it where it answers. It never waits.
--   until  NULL: it stores nothing
CREATE OR REPLACE FUNCTION {schema}.store_cleanup_position(parts text[], until timestamptz)
RETURNS timestamptz
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_store_cleanup_position$
#variable_conflict use_variable
DECLARE
  -- A snapshot that is younger than so many transactions keeps little.
  few         CONSTANT int := 100;
  next_xid    CONSTANT bigint := txid_snapshot_xmax(txid_current_snapshot());
  oldest_kept CONSTANT bigint := oldest_kept_xid();
  held        cleanup_position;
  part        text;
  newest_at   timestamptz;
BEGIN
  SELECT * INTO held FROM held_position(parts, oldest_kept);
  IF until IS NULL
    OR NOT FOUND AND oldest_kept > next_xid - few
    OR NOT session_may_insert(table_name => 'turn')
  THEN
    RETURN until;
  END IF;

  FOREACH part IN ARRAY parts LOOP
    SELECT own.at INTO newest_at
    FROM cleanup_position own
    WHERE own.part = part COLLATE "C"
    ORDER BY own.at DESC
    LIMIT 1;
    DELETE FROM cleanup_position own
    WHERE own.ctid = ANY (ARRAY(
      SELECT replaced.ctid
      FROM cleanup_position replaced
      -- Two workers may have stored one at the same time.
      WHERE replaced.part = part COLLATE "C" AND replaced.at >= newest_at - interval '1 s'
      FOR UPDATE SKIP LOCKED));
    INSERT INTO cleanup_position (at, until, held_xid, held_since, part)
    VALUES (
      clock_timestamp(), until, coalesce(held.held_xid, next_xid), coalesce(held.held_since, now()),
      part)
    ON CONFLICT DO NOTHING;
  END LOOP;
  RETURN until;
END
$venturi_store_cleanup_position$;

-- Deletes old rows of `wanted_lock`, `key_mark` and `late_dedup`. Returns the most in any of them.
--   since  it leaves the rows that were due before this time
CREATE OR REPLACE FUNCTION {schema}.forget_key_notes(most int, since timestamptz) RETURNS bigint
LANGUAGE plpgsql VOLATILE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_forget_key_notes$
#variable_conflict use_variable
DECLARE
  checked bigint;
BEGIN
  IF NOT session_may_insert(table_name => 'turn') THEN
    RETURN 0;
  END IF;

  WITH locks AS (
    DELETE FROM wanted_lock note
    WHERE note.ctid = ANY (ARRAY(
      SELECT due.ctid
      FROM wanted_lock due
      WHERE due.until >= since AND due.until < now()
      ORDER BY due.until
      LIMIT most
      FOR UPDATE SKIP LOCKED))
    RETURNING 1),

  marks AS (
    DELETE FROM key_mark own
    WHERE own.ctid = ANY (ARRAY(
      SELECT due.ctid
      FROM key_mark due
      WHERE due.at >= since - interval '24 hours' AND due.at < now() - interval '24 hours'
      ORDER BY due.at
      LIMIT most
      FOR UPDATE SKIP LOCKED))
    RETURNING 1),

  -- A mark may lack such a job for as long as it is unfinished.
  late AS MATERIALIZED (
    SELECT due.ctid AS tid,
      EXISTS (SELECT FROM live job WHERE job.id = due.job_id {hint.keep_subquery}) AS stays
    FROM late_dedup due
    WHERE due.check_at >= since AND due.check_at < now()
    ORDER BY due.check_at
    LIMIT most
    FOR UPDATE OF due SKIP LOCKED),

  postponed AS (
    UPDATE late_dedup note
    SET check_at = now() + interval '1 day'
    WHERE note.ctid = ANY (ARRAY(SELECT late.tid FROM late WHERE late.stays))),

  gone AS (
    DELETE FROM late_dedup note
    WHERE note.ctid = ANY (ARRAY(SELECT late.tid FROM late WHERE NOT late.stays)))

  SELECT greatest(
    (SELECT count(*) FROM locks), (SELECT count(*) FROM marks), (SELECT count(*) FROM late))
  INTO checked;
  RETURN checked;
END
$venturi_forget_key_notes$;

-- How statements learn where the living entries of an index are. README.md has an example.

-- The stored mark, unless there is none that this server has written.
CREATE OR REPLACE FUNCTION {schema}.stored_mark() RETURNS SETOF {schema}.mark
LANGUAGE sql STABLE
AS $venturi_stored_mark$
  SELECT (newest.own).*
  FROM (SELECT own, own.xid, own.xmin FROM mark own ORDER BY own.xid DESC LIMIT 1) newest
  WHERE newest.xmin::text::bigint = newest.xid % 4294967296
$venturi_stored_mark$;

-- The stored mark, with all that has been committed behind it since. Without one, it has no kinds,
-- and its ranges have all keys. It has the privileges of its owner, because each role reads with
-- it.
CREATE OR REPLACE FUNCTION {schema}.current_mark(OUT known {schema}.mark)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, {schema}, pg_temp
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $venturi_current_mark$
DECLARE
  late jsonb;
BEGIN
  SELECT * INTO known FROM stored_mark();
  IF NOT FOUND THEN
    known.kinds := '{}';
    known.times := '{(,)}';
    known.xids  := '{(,)}';
    known.older := '{}';
    RETURN;
  END IF;

  FOR nth IN 1 .. cardinality(known.open_xids) LOOP
    CONTINUE WHEN NOT txid_visible_in_snapshot(known.open_xids[nth], txid_current_snapshot());
    known.times := known.times + multirange(known.open_times[nth]);
    known.xids  := known.xids + multirange(
      numrange(known.open_xids[nth], known.open_xids[nth], '[]'));
  END LOOP;

  -- The clock was set back, so keys that are on time now may lie anywhere behind the mark. It is
  -- incomplete until a worker has noticed that.
  IF known.at > clock_timestamp() THEN
    known.times      := known.times + multirange(numrange(key_of(now() - interval '1 s', 0), NULL));
    known.pages_left := coalesce(known.pages_left, 0);
  END IF;

  SELECT jsonb_object_agg(
    noted.part, (noted.keys + coalesce(known.older ->> noted.part, '{}')::nummultirange)::text)
  INTO late
  FROM (
    SELECT own.part, range_agg(own.keys) AS keys
    FROM (SELECT unnest(known.xids)) writers (xids)
    CROSS JOIN LATERAL (
      SELECT own.part, own.keys
      FROM late_key own
      WHERE own.xid BETWEEN coalesce(lower(writers.xids)::bigint, 0)
          AND coalesce(upper(writers.xids)::bigint, 9223372036854775807)
        -- Most due times are still to come.
        AND NOT own.keys <@ known.times
      {hint.keep_subquery}) own
    GROUP BY own.part) noted;
  -- This also decompresses it. Otherwise each lookup of a part would do so.
  known.older := known.older || coalesce(late, '{}');
END
$venturi_current_mark$;

-- The keys that living entries may have in one part of an index.
--   recent  `known.times` or `known.xids`, whichever the index is ordered by
--   kind    empty: the index has no kinds, or this is the part for shared lanes
CREATE OR REPLACE FUNCTION {schema}.possible_keys(
  known {schema}.mark, recent nummultirange, index text, kind text, priority int)
RETURNS nummultirange
LANGUAGE sql STABLE
AS $venturi_possible_keys$
  SELECT
    {possible_keys}
$venturi_possible_keys$;

-- The ranges to read in an index that is ordered by time. Statements without a `search_path` inline
-- this function and the next. So both have the texts of the functions that they can't call.
CREATE OR REPLACE FUNCTION {schema}.time_ranges(
  known {schema}.mark, index text, kind text DEFAULT '', priority int DEFAULT 0)
RETURNS TABLE (first_at timestamptz, first_id bigint, last_at timestamptz, last_id bigint)
LANGUAGE sql STABLE
AS $venturi_time_ranges$
  SELECT
    {entries_between}
  FROM (
    SELECT unnest(
      {possible_keys})
    FROM (SELECT known.times) own (recent)) span (keys)
  {hint.keep_subquery}
$venturi_time_ranges$;

-- The ranges to read in an index that is ordered by transaction.
CREATE OR REPLACE FUNCTION {schema}.xid_ranges(
  known {schema}.mark, index text, kind text DEFAULT '', priority int DEFAULT 0)
RETURNS TABLE (first_xid bigint, last_xid bigint)
LANGUAGE sql STABLE
AS $venturi_xid_ranges$
  SELECT coalesce(lower(span.keys)::bigint, 0),
    coalesce(upper(span.keys)::bigint, 9223372036854775807)
  FROM (
    SELECT unnest(
      {possible_keys})
    FROM (SELECT known.xids) own (recent)) span (keys)
  {hint.keep_subquery}
$venturi_xid_ranges$;

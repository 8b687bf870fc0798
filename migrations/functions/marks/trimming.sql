-- How the ranges of a mark shrink to their living entries.
--
-- A range of 10:00 to 10:05 has had 150,000 ready jobs. Now one of 10:01 is left, because it is
-- locked, and a backlog from 10:04 on. So it becomes two ranges: that one job, and 10:04 to 10:05.
-- This is the last scan that steps over the entries before 10:04.

-- The keys of the first living entries in a range of one part of an index, in their order.
CREATE OR REPLACE FUNCTION {schema}.first_keys(
  index text, kind text, priority int, keys numrange, most int) RETURNS numeric[]
LANGUAGE plpgsql STABLE
AS $venturi_first_keys$
#variable_conflict use_variable
DECLARE
  first_xid bigint;
  last_xid  bigint;
  span      record;
BEGIN
  IF index IN ('change', 'wake') THEN
    first_xid := coalesce(lower(keys), 0);
    last_xid  := upper(keys);
  ELSE
    SELECT * INTO span FROM entries_between(keys);
  END IF;

  CASE index
  WHEN 'ready' THEN
    RETURN ARRAY(
      {scan_span job}
      SELECT key_of(job.created_at, job.id)
      FROM live job
      WHERE job.state = {state.ready} AND job.kind = kind AND job.priority = priority
        AND {in_span}
      ORDER BY job.created_at, job.id
      LIMIT most
      {end_scan});
  WHEN 'scheduled' THEN
    RETURN ARRAY(
      SELECT key_of(job.visible_at, job.id)
      FROM live job
      WHERE job.state = {state.scheduled} AND job.kind = kind
        AND (job.visible_at, job.id) >= (span.first_at, span.first_id)
        AND (job.visible_at, job.id) <= (span.last_at, span.last_id)
      ORDER BY job.visible_at, job.id
      LIMIT most);
  WHEN 'unreadable' THEN
    RETURN ARRAY(
      SELECT key_of(job.unreadable_at, 0)
      FROM live job
      WHERE job.unreadable_until = job.visible_at AND job.kind = kind
        AND job.unreadable_at BETWEEN span.first_at AND span.last_at
      ORDER BY job.unreadable_at
      LIMIT most);
  WHEN 'running' THEN
    RETURN ARRAY(
      SELECT key_of(run.claimed_at, run.id)
      FROM live run
      WHERE run.state = {state.claimed}
        AND (coalesce(run.claimed_at, '-infinity'), run.id) >= (span.first_at, span.first_id)
        AND (coalesce(run.claimed_at, '-infinity'), run.id) <= (span.last_at, span.last_id)
      ORDER BY coalesce(run.claimed_at, '-infinity'), run.id
      LIMIT most);
  WHEN 'turn' THEN
    RETURN ARRAY(
      SELECT key_of(own.due, 0)
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = kind AND own.priority = priority
        AND own.due BETWEEN span.first_at AND span.last_at
      ORDER BY own.due
      LIMIT most);
  WHEN 'blocked' THEN
    RETURN ARRAY(
      SELECT key_of(own.checked_at, 0)
      FROM turn own, {hint.in_index_order}
      WHERE own.kind = kind AND own.due IS NULL AND own.since IS NOT NULL
        AND own.checked_at BETWEEN span.first_at AND span.last_at
      ORDER BY own.checked_at
      LIMIT most);
  WHEN 'change' THEN
    RETURN ARRAY(
      SELECT change.xid::numeric
      FROM lane_change change
      WHERE change.kind = kind AND change.priority = priority
        AND change.xid BETWEEN first_xid AND last_xid
      ORDER BY change.xid
      LIMIT most);
  WHEN 'wake' THEN
    RETURN ARRAY(
      SELECT noted.xid::numeric
      FROM wake noted, {hint.in_index_order}
      WHERE noted.xid BETWEEN first_xid AND last_xid
      ORDER BY noted.xid
      LIMIT most);
  END CASE;
END
$venturi_first_keys$;

-- Joins the ranges between which few entries can lie, because each range costs a scan of its own.
-- If more than `most` gaps are left, it keeps the widest.
--
-- A backlog that grows by 20 jobs a second has a short gap after every few jobs, and no dead entry
-- in any of them. All statements would read a mark of 150 kB. So a queue keeps few short gaps.
CREATE OR REPLACE FUNCTION {schema}.close_small_gaps(keys nummultirange, index text, most int)
RETURNS nummultirange
LANGUAGE plpgsql IMMUTABLE
AS $venturi_close_small_gaps$
DECLARE
  whole      CONSTANT nummultirange := multirange(range_merge(keys));
  has_xids   CONSTANT boolean := index IN ('change', 'wake');
  -- 100 transactions, or a tenth of a second.
  least_gap  CONSTANT numeric := CASE WHEN has_xids THEN 100 ELSE 100000 END;
  long_gap   CONSTANT numeric := 100 * least_gap;
  most_short CONSTANT int := CASE WHEN index = 'running' THEN most ELSE 8 END;
BEGIN
  RETURN whole - (
    SELECT coalesce(range_agg(wide.gap), '{}')
    FROM (
      SELECT sized.gap
      FROM (
        SELECT gap, size.width, row_number() OVER (ORDER BY size.width DESC) AS nth
        FROM unnest(whole - keys) gap, LATERAL (SELECT upper(gap) - lower(gap)) size (width)) sized
      WHERE sized.width > long_gap
        OR sized.width > least_gap AND sized.nth <= most_short
        -- 100 IDs of one import.
        OR NOT has_xids AND sized.width > 100e-19 AND sized.width < 0.5
      ORDER BY sized.width DESC
      LIMIT most) wide);
END
$venturi_close_small_gaps$;

-- Where one part of an index has living entries that are not recent any more.
--   older   where it may have had some at the last mark
--   passed  the keys that were recent at the last mark
CREATE OR REPLACE FUNCTION {schema}.living_keys(
  index text, kind text, priority int, older nummultirange, passed nummultirange)
RETURNS nummultirange
LANGUAGE plpgsql STABLE
AS $venturi_living_keys$
DECLARE
  -- Running jobs end in any order, so it reads them all. The other indexes lose their entries at
  -- the front, and the rest of a backlog is not worth reading again and again.
  is_queue    CONSTANT boolean := index <> 'running';
  most_keys   CONSTANT int := CASE WHEN is_queue THEN 16 ELSE 2000 END;
  -- Few statements read the blocked lanes, but each has to read the mark.
  most_ranges CONSTANT int := CASE
    WHEN index = 'blocked' THEN 8 WHEN is_queue THEN 200 ELSE 2000
  END;
  most_found  CONSTANT int := CASE WHEN is_queue THEN 16 END;
  living      nummultirange := '{}';
  found       int := 0;
  span        record;
  keys        numeric[];
BEGIN
  IF older <> '{}' THEN
    older := close_small_gaps(older, index, most_ranges);
  END IF;

  -- The two stay apart. Otherwise a range that begins with many living entries would grow for ever.
  FOR span IN
    SELECT unnest(older) AS keys, false AS is_new UNION ALL SELECT unnest(passed), true
  LOOP
    IF found >= most_found AND NOT span.is_new THEN
      living := living + multirange(span.keys);
      CONTINUE;
    END IF;

    keys := first_keys(index, kind, priority, span.keys, most_keys);
    CONTINUE WHEN keys = '{}';
    found  := found + 1;
    living := living + (SELECT range_agg(numrange(key, key, '[]')) FROM unnest(keys) key);
    IF cardinality(keys) = most_keys THEN
      living := living + multirange(numrange(keys[most_keys], upper(span.keys), '[]'));
    END IF;
  END LOOP;
  RETURN CASE WHEN living = '{}' THEN living ELSE close_small_gaps(living, index, most_ranges) END;
END
$venturi_living_keys$;

-- The column `older` for the next mark.
--   times, xids  the keys that the next mark has as recent
CREATE OR REPLACE FUNCTION {schema}.trim_older(
  known {schema}.mark, times nummultirange, xids nummultirange) RETURNS jsonb
LANGUAGE plpgsql STABLE
AS $venturi_trim_older$
BEGIN
  RETURN (
    SELECT coalesce(jsonb_object_agg(part.name, part.keys::text), '{}')
    FROM (
      SELECT named.name,
        living_keys(
          own.index, own.kind, own.priority,
          older => coalesce(known.older ->> named.name, '{}')::nummultirange - next.recent,
          passed => next.before - next.recent) AS keys
      FROM (
        SELECT index, kind, priority
        FROM unnest('{ready,turn,change}'::text[]) index,
          unnest(known.kinds) kind,
          generate_series(0, 2) priority
        UNION ALL
        SELECT index, kind, 0
        FROM unnest('{scheduled,unreadable}'::text[]) index, unnest(known.kinds) kind
        UNION ALL
        SELECT 'blocked', unnest(known.kinds), 0
        UNION ALL
        SELECT unnest('{running,wake,change}'::text[]), '', 0) own
      CROSS JOIN LATERAL (SELECT part_of_index(own.index, own.kind, own.priority)) named (name)
      CROSS JOIN LATERAL (
        SELECT known.xids, xids WHERE own.index IN ('change', 'wake')
        UNION ALL
        SELECT known.times, times WHERE own.index NOT IN ('change', 'wake')) next (before, recent)
      {hint.keep_subquery}) part
    WHERE part.keys <> '{}');
END
$venturi_trim_older$;

-- How a plain search finds out that some of its kinds have jobs in lanes.
--
-- `live_lanes` would say so, but no mark bounds it, because it is ordered by lane. Each job that a
-- claim could start has a change or a turn with a due time, though, and the mark bounds those.

-- Those of the kinds for which a claim through lanes may have work. It may name a kind in vain.
CREATE OR REPLACE FUNCTION {schema}.kinds_with_work_in_lanes(known {schema}.mark, kinds text[])
RETURNS text[]
LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, {schema}, pg_temp
AS $venturi_kinds_with_work_in_lanes$
#variable_conflict use_variable
DECLARE
  -- One scan for each. The planner may leave a second ANY out of the bounds of the index.
  priorities CONSTANT smallint[] := '{0,1,2}';
BEGIN
  -- One scan for all kinds needs the same ranges for all.
  IF NOT kinds <@ known.kinds THEN
    known.times := '{(,)}';
    known.xids  := '{(,)}';
  END IF;

  -- Each plain search pays for this. So the mark answers for older entries, without a scan.
  RETURN ARRAY(
    (SELECT older.kind
     FROM jsonb_object_keys(known.older) part,
       substring(part FROM '^(?:change|turn) . (.*)$') older (kind)
     WHERE older.kind = ANY (kinds))
    UNION
    (SELECT change.kind
     FROM xid_ranges(known, 'recent') span, unnest(priorities) level (priority)
     CROSS JOIN LATERAL (
       SELECT change.kind
       FROM lane_change change
       WHERE change.kind = ANY (kinds) AND change.priority = level.priority
         AND change.xid BETWEEN span.first_xid AND span.last_xid
       LIMIT 1) change)
    UNION
    (SELECT own.kind
     FROM time_ranges(known, 'recent') span, unnest(priorities) level (priority)
     CROSS JOIN LATERAL (
       SELECT own.kind
       FROM turn own, {hint.in_index_order}
       WHERE own.kind = ANY (kinds) AND own.priority = level.priority
         AND own.due BETWEEN span.first_at AND span.last_at
       ORDER BY own.kind, own.due
       LIMIT 1) own)
    UNION
    -- A shared lane has more capacity, for which any kind may wait.
    (SELECT own.kind
     FROM xid_ranges(known, 'change') span
     CROSS JOIN LATERAL (
       SELECT change.lane
       FROM lane_change change
       WHERE change.kind = '' AND change.priority = 0
         AND change.xid BETWEEN span.first_xid AND span.last_xid
       {hint.keep_subquery}) change
     CROSS JOIN LATERAL turns_in_lane('', change.lane) own
     WHERE own.kind = ANY (kinds) AND own.since IS NOT NULL
     LIMIT 1));
END
$venturi_kinds_with_work_in_lanes$;

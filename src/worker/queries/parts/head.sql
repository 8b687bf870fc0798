-- The first ready rows of the kind `asked`, as far as the worker has capacity for it.
--
-- While an old snapshot is open, each priority begins with the index entries of jobs that are gone.
-- So it reads only the ranges in which the mark `known` has living ones, which is usually one.
SELECT head.*
FROM known
CROSS JOIN generate_series($5::int, 2) scan (priority)  -- from the priority floor on
CROSS JOIN LATERAL {schema}.time_ranges(known.mark, 'ready', asked.kind, scan.priority) span
CROSS JOIN LATERAL (
  {scan_span ready}
  SELECT ready.ctid AS tid, ready.priority, ready.created_at, ready.id, ready.losses
  FROM {schema}.live ready
  WHERE ready.state = {state.ready}
    AND ready.kind = asked.kind
    AND ready.priority = scan.priority
    AND {in_span}
    AND ready.id <> ALL ($8::bigint[])  -- skip
    -- See migrations/functions/lanes/unreadable.sql.
    AND ((ready.visible_at = ready.unreadable_since) IS NOT TRUE
      OR NOT {schema}.leaves_to_others(
        $1::text, ready.kind, ready.unreadable_by, ready.unreadable_until))
    AND ($9::bool OR ready.losses < {losses.of_suspect})  -- suspect
    AND
    {is_free}
  ORDER BY ready.created_at, ready.id
  LIMIT least(asked.capacity, {depth}){lock}
  {end_scan}) head
LIMIT least(asked.capacity, {depth})

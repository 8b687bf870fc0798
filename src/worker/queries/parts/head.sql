-- The first ready rows of the kind `asked`, as far as the worker has capacity for it.
--
-- While an old snapshot is open, the index begins with the entries of jobs that are gone. So a
-- claim may have *bounds*: for each priority, a key from which to read. Behind 200,000 such
-- entries, that takes 0.6 ms instead of 27 ms.
--   $13 bound_times timestamptz[]  the `created_at` of the keys: three per kind, for High, Normal
--                                  and Low. An element that is NULL means from the beginning
--   $14 bound_ids bigint[]         their ids. Both arrays are empty for a claim without bounds
-- Trap: bounds miss the rows before them. So a claim that finds few rows or none proves nothing.
SELECT head.*
-- With bounds, one scan for each priority from the priority floor on. Without, one scan for all.
FROM generate_series(
  $5::int, CASE WHEN $14::bigint[] = '{}' THEN $5::int ELSE 2 END) scan (priority)
CROSS JOIN LATERAL (
  SELECT ready.ctid AS tid, ready.priority, ready.created_at, ready.id, ready.losses
  FROM {schema}.live ready
  WHERE ready.state = {state.ready}
    AND ready.kind = asked.kind
    -- The last scan goes on to the end of the kind, whatever priorities were written by hand.
    AND ready.priority <= CASE
      WHEN $14::bigint[] = '{}' OR scan.priority = 2 THEN 32767
      ELSE scan.priority
    END
    -- Without a key, num_nulls is 1, and the scan begins at the end of the priority before: for
    -- priority 1 at (0, infinity, highest id). So it also finds rows with nonsense written by hand.
    AND (ready.priority, ready.created_at, ready.id) >= (
      scan.priority - num_nulls(($13::timestamptz[])[3 * asked.nth - 2 + scan.priority]),
      coalesce(($13::timestamptz[])[3 * asked.nth - 2 + scan.priority], 'infinity'),
      coalesce(($14::bigint[])[3 * asked.nth - 2 + scan.priority], 9223372036854775807))
    AND ready.id <> ALL ($9::bigint[])  -- skip
    AND ($10::bool OR ready.losses < {losses.of_suspect})  -- suspect
    AND
    {is_free}
  ORDER BY ready.kind, ready.priority, ready.created_at, ready.id
  LIMIT least(asked.capacity, {depth}){lock}) head
LIMIT least(asked.capacity, {depth})

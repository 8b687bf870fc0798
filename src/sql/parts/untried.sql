-- The jobs of the kind `asked` that other workers could not read, and `reader.name` has not tried.
-- It reads only those that were left since `reader.since`. Order them by both columns of the index
-- live_unreadable.
FROM {schema}.live untried
WHERE untried.unreadable_until = untried.visible_at
  AND untried.kind = asked.kind
  AND untried.unreadable_at >= reader.since
  AND untried.state {hint.no_index} = {state.scheduled}
  AND untried.visible_at > now()
  AND reader.name <> ALL (untried.unreadable_by)

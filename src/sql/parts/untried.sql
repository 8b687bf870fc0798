-- The jobs of the kind `asked` that other workers could not read, and `reader.name` has not tried.
-- It reads one `span` of `time_ranges(known, 'unreadable', asked.kind)`. Order them by both columns
-- of the index live_unreadable.
FROM {schema}.live untried
WHERE untried.unreadable_until = untried.visible_at
  AND untried.kind = asked.kind
  AND untried.unreadable_at BETWEEN span.first_at AND span.last_at
  AND untried.state {hint.no_index} = {state.scheduled}
  AND untried.visible_at > now()
  AND reader.name <> ALL (untried.unreadable_by)

-- The kinds whose lane is erased, under all their names. NULL means all kinds.  $2 kinds text[]: as the caller has named them
(SELECT array_agg(n.kind) FROM unnest($2::text[]) k (kind),
   unnest(coalesce((SELECT s.names FROM {schema}.kind_state s WHERE s.kind = k.kind), ARRAY[k.kind])) n (kind))

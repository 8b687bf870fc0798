-- The kinds that have limits, in the first row only.
CASE WHEN c.id IS NULL THEN ARRAY(
  SELECT p.kind FROM {schema}.kind_state p WHERE p.needs = 1 AND array_position($3::text[] || ''::text, p.kind) > 0 ORDER BY p.kind) END AS limited_kinds

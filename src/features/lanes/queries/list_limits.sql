-- list_limits: the limits that apply, by kind and lane. All names of a kind have the same.
-- Rows: as parts/limits_info.sql.  Locks: none.  Index: limits_pkey, kind_state_pkey.
WITH ruling AS (
  SELECT DISTINCT ON (own.name, rule.lane) own.name, rule.*
  FROM {schema}.limits rule
  LEFT JOIN LATERAL (
    SELECT state.names FROM {schema}.kind_state state
    WHERE state.kind = rule.kind
    {hint.keep_subquery}) joined ON true
  CROSS JOIN LATERAL unnest(coalesce(joined.names, ARRAY[rule.kind])) own (name)
  -- As in the function ruling_name.
  ORDER BY own.name, rule.lane, rule.declared,
    CASE WHEN NOT rule.declared THEN rule.changed_at END DESC,
    array_position(joined.names, rule.kind))
{limits_info}

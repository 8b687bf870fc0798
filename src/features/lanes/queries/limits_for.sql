-- limits_for: the limits that apply to a kind, and those of one of its lanes.
--   $1 kind text  $2 lane text (empty: only those of the kind).
-- Rows: up to two, as parts/limits_info.sql.  Locks: none.  Index: limits_pkey, kind_state_pkey.
WITH ruling AS (
  SELECT DISTINCT ON (rule.lane) $1::text AS name, rule.*
  FROM unnest(coalesce(
      (SELECT state.names FROM {schema}.kind_state state WHERE state.kind = $1::text),
      ARRAY[$1::text])) WITH ORDINALITY own (kind, nth),
    unnest(ARRAY['', $2::text]) asked (lane),
    LATERAL (
      SELECT * FROM {schema}.limits stored
      WHERE stored.kind = own.kind AND stored.lane = asked.lane
      {hint.keep_subquery}) rule
  -- As in the function ruling_name.
  ORDER BY rule.lane, rule.declared,
    CASE WHEN NOT rule.declared THEN rule.changed_at END DESC,
    own.nth)
{limits_info}

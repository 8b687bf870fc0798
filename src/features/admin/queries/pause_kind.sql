-- pause_kind: leave the jobs of a kind pending from now on, under each of its names. Runs that have
-- begun go on.
--   $1 kind text
-- Rows: one: changed bool (it was not paused before).
-- Locks: the rows, in the order of their names; waits for another pause or resume of the kind.
-- Index: kind_state_pkey.
WITH paused AS (
  INSERT INTO {schema}.kind_state AS state (kind, paused_at)
  SELECT unnest({schema}.with_declared_names(ARRAY[$1::text])), clock_timestamp()
  ON CONFLICT (kind) DO UPDATE SET paused_at = coalesce(state.paused_at, excluded.paused_at)
  RETURNING state.paused_at)
SELECT bool_or(paused.paused_at >= statement_timestamp()) AS changed
FROM paused

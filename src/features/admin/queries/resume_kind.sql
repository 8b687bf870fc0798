-- resume_kind: let the jobs of a kind be claimed again, under each of its names.
--   $1 kind text
-- Rows: one: changed bool (it was paused).
-- Locks: the rows, in the order of their names; waits for another pause or resume of the kind.
-- Index: kind_state_pkey.
-- The rows stay, because they may say more about the kind.
WITH resumed AS (
  UPDATE {schema}.kind_state state
  SET paused_at = NULL
  WHERE state.kind = ANY ((SELECT {schema}.with_declared_names(ARRAY[$1::text]))::text[])
    AND state.paused_at IS NOT NULL
  RETURNING state.kind)
SELECT EXISTS (SELECT FROM resumed) AS changed

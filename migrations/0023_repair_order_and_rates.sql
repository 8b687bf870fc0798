-- Safe before the new code. Only the functions in lanes/ use the index.

-- Delayed jobs that have not run yet. Without `state = 1`, so that no statement can mistake it for live_scheduled.
CREATE INDEX live_delayed ON {schema}.live (kind, lane, visible_at, id) WHERE state > 0 AND run_count = 0 AND lane > '';

COMMENT ON COLUMN {schema}.turn.running_since IS
  'No running job of the lane was claimed before this time. In an ordered lane, no delayed job was due before it, either';

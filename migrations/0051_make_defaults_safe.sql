-- Safe while workers and queues run. It reads the unfinished and the dead jobs, and no others.
--
-- The files in schema/ explain the new columns.

-- Dedup keys

ALTER TABLE {schema}.live ADD replaces_earlier boolean;
ALTER TABLE {schema}.declaration ADD replaces boolean, ADD needs_key boolean;
ALTER TABLE {schema}.policy ADD replaces boolean, ADD needs_key boolean;

DROP INDEX {schema}.live_dedup;
CREATE INDEX live_dedup ON {schema}.live (kind, dedup_key, created_at)
  WHERE dedup_key IS NOT NULL;

-- It gets its body with the other functions.
CREATE FUNCTION {schema}.keyed_run_ended() RETURNS trigger
LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER keyed_run_ended AFTER UPDATE OF failure_count ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.dedup_key IS NOT NULL AND OLD.state = 2 AND NEW.state < 2)
  EXECUTE FUNCTION {schema}.keyed_run_ended();

-- A later task has to find the jobs that are dead already.
INSERT INTO {schema}.requeue_marker AS marker (kind, dedup_key, job_id, lane, task_at)
SELECT DISTINCT ON (dead.kind, dead.dedup_key)
  dead.kind, dead.dedup_key, dead.id, dead.lane, dead.created_at
FROM {schema}.finished dead
WHERE dead.status = 4 AND NOT starts_with(dead.dedup_key, 'equal:')
ORDER BY dead.kind, dead.dedup_key, dead.created_at DESC, dead.id DESC
ON CONFLICT (kind, dedup_key) DO UPDATE
SET job_id = excluded.job_id, lane = excluded.lane, task_at = excluded.task_at
WHERE (excluded.task_at, excluded.job_id) > (marker.task_at, marker.job_id);

DROP FUNCTION IF EXISTS
  {schema}.passed_over(text, text, bigint[], boolean, boolean),
  {schema}.passed_over_on_node(text, text, bigint[], boolean, boolean),
  {schema}.insert_task({schema}.new_task, timestamptz),
  {schema}.insert_task_on_node({schema}.new_task, timestamptz);

-- Lanes and limits

ALTER TABLE {schema}.live ADD has_no_lane boolean;

ALTER TABLE {schema}.limits
  ADD unordered   boolean     NOT NULL DEFAULT false,
  ADD goes_on     boolean     NOT NULL DEFAULT false,
  ADD stops_since timestamptz NOT NULL DEFAULT now(),
  DROP CONSTRAINT limits_valid;

ALTER TABLE {schema}.limits ADD CONSTRAINT limits_valid CHECK (
  octet_length(kind) BETWEEN 1 AND 100
  AND per_lane >= 0
  AND in_all >= 0
  AND (lane_starts IS NULL) = (lane_period IS NULL)
  AND lane_burst BETWEEN 1 AND coalesce(lane_starts, 1)
  AND (kind_starts IS NULL) = (kind_period IS NULL)
  AND kind_burst BETWEEN 1 AND coalesce(kind_starts, 1)
  AND lane_period > 0
  AND kind_period > 0
  AND (ordered OR NOT stops OR NOT declared)
  AND (lane = '' OR NOT declared AND in_all IS NULL AND kind_starts IS NULL
    AND NOT (ordered OR unordered OR stops OR goes_on)));

-- This silences the triggers, also on a node of Citus, which can't notify in a two-phase commit.
SET LOCAL citus.propagate_set_commands = 'local';
SET LOCAL venturi.declaring = 'inherited';

-- A lane that is stopped now stays stopped. In all other kinds, only later deaths stop a lane.
-- So far, the row of an operator has hidden the declared one, and with it its `stops`.
UPDATE {schema}.limits rule
SET stops_since = '-infinity'
WHERE rule.stops
  AND (NOT rule.declared OR NOT EXISTS (
    SELECT FROM {schema}.limits hiding
    WHERE hiding.kind = rule.kind AND hiding.lane = '' AND NOT hiding.declared
      AND NOT hiding.stops));

SET LOCAL venturi.declaring = '';

-- Follow-ups

CREATE INDEX live_follow_ups ON {schema}.live (follows)
  WHERE follows IS NOT NULL;

-- Schedules

ALTER TABLE {schema}.worker ADD schedules jsonb;

ALTER TABLE {schema}.schedule
  ADD confirmed_at    timestamptz,
  ADD declarer_kinds  text[] COLLATE "C",
  ADD replaced        text,
  ADD is_made_by_hand boolean NOT NULL DEFAULT false,
  ADD retired_at      timestamptz,
  ADD is_passed_over  boolean NOT NULL DEFAULT false,
  ADD former_times    text,
  ADD former_from     timestamptz,
  ADD gap_from        timestamptz,
  ADD skips_since     timestamptz;

CREATE INDEX schedule_declared ON {schema}.schedule (name)
  WHERE declared IS NOT NULL;

-- Unreadable jobs

ALTER TABLE {schema}.live
  ADD unreadable_by    text[] COLLATE "C",
  ADD unreadable_since timestamptz,
  ADD unreadable_at    timestamptz,
  ADD unreadable_until timestamptz;

CREATE INDEX live_unreadable ON {schema}.live (kind, unreadable_at)
  WHERE unreadable_until = visible_at;

-- Retention

ALTER TABLE {schema}.kind_state ADD swept_until timestamptz[];
ALTER TABLE {schema}.declaration ADD retains boolean;

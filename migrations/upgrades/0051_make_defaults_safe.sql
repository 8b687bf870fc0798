-- Safe while workers and queues run. It reads the unfinished and the dead jobs, and no others.
--
-- The files in schema/ explain the new columns.

-- Dedup keys

ALTER TABLE {schema}.live ADD replaces_earlier boolean;
ALTER TABLE {schema}.declaration ADD replaces boolean, ADD needs_key boolean, ADD is_unique boolean;
ALTER TABLE {schema}.policy ADD replaces boolean, ADD needs_key boolean, ADD is_unique boolean;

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

-- The dashboard's changes of many jobs

ALTER TABLE {schema}.form_token
  ADD progress    text,
  ADD holder      bigint,
  ADD held_until  timestamptz,
  ADD is_stopping boolean NOT NULL DEFAULT false;

-- Retention

ALTER TABLE {schema}.kind_state ADD swept_until timestamptz[];
ALTER TABLE {schema}.declaration ADD retains boolean, ADD expires double precision;
ALTER TABLE {schema}.policy ADD expires double precision;

-- Names of fields and parameters. No statement of schema 50 has them.

ALTER TYPE {schema}.held_kind RENAME ATTRIBUTE places TO permits;
ALTER TYPE {schema}.claim_queue RENAME ATTRIBUTE place TO queue_index;
ALTER TYPE {schema}.lane_backlog RENAME ATTRIBUTE place TO queue_index;
ALTER TYPE {schema}.lane_visit RENAME ATTRIBUTE place TO queue_index;
ALTER TYPE {schema}.lane_visit RENAME ATTRIBUTE places TO permits;
ALTER TYPE {schema}.claim_offer RENAME ATTRIBUTE place TO queue_index;
ALTER TYPE {schema}.claim_offer RENAME ATTRIBUTE places TO permits;

-- They come back with the other functions. CREATE OR REPLACE can't rename a parameter.
DROP FUNCTION IF EXISTS
  {schema}.advance_cursor(
    {schema}.claim_cursor, int, {schema}.claim_queue[], txid_snapshot, timestamptz),
  {schema}.advance_cursor_on_node(
    {schema}.claim_cursor, int, {schema}.claim_queue[], txid_snapshot, timestamptz),
  {schema}.room_under_names(text[], {schema}.limits, timestamptz, timestamptz),
  {schema}.room_under_names_on_node(text[], {schema}.limits, timestamptz, timestamptz);

-- What schema 42 and older have kept in `once`
--
--   what            kind        key                            job_id
--   signal ID       of the key  chr(1) twice, and a hash       0
--   form token      empty       chr(1) and the token           0
--   successor       empty       chr(1), "after " and the job   the successor
--   requeue marker  of the job  chr(1) and the dedup key       the job
--
-- No once key has a control character. Each statement finds its rows through an index.

INSERT INTO {schema}.kept_signal_id AS kept (kind, digest, binds_next_job, expires_at)
SELECT sent.kind, decode(substr(sent.key, 3), 'base64'), sent.is_over IS NULL, sent.expires_at
FROM {schema}.once sent
WHERE sent.job_id = 0 AND starts_with(sent.key, chr(1) || chr(1))
ON CONFLICT (kind, digest) DO UPDATE
SET binds_next_job = kept.binds_next_job OR excluded.binds_next_job,
  expires_at = greatest(kept.expires_at, excluded.expires_at);

INSERT INTO {schema}.form_token (token, expires_at)
SELECT substr(used.key, 2), used.expires_at
FROM {schema}.once used
WHERE used.job_id = 0 AND ascii(used.key) = 1 AND NOT starts_with(used.key, chr(1) || chr(1))
ON CONFLICT DO NOTHING;

DELETE FROM {schema}.once moved WHERE moved.job_id = 0 AND ascii(moved.key) = 1;

-- Several such successors may follow each other, and `chain_link` may have some of their jobs. All
-- get the lowest first ID among them, and so do the other jobs of their chains.
-- The rows pass through variables, because Citus fails on such an INSERT ... SELECT. Nor can it
-- make a generic plan for an INSERT with variables.
SET LOCAL plan_cache_mode = force_custom_plan;

DO LANGUAGE plpgsql $venturi_successors$
DECLARE
  jobs   bigint[];
  firsts bigint[];
BEGIN
  WITH RECURSIVE link AS MATERIALIZED (
    SELECT substr(noted.key, 8)::bigint AS job_id, noted.job_id AS successor
    FROM {schema}.once noted
    WHERE noted.kind = '' AND noted.key >= chr(1) || 'after ' AND noted.key < chr(1) || 'after!'),

  walk (start_id, job_id) AS (
    SELECT link.job_id, link.job_id
    FROM link
    WHERE NOT EXISTS (SELECT FROM link earlier WHERE earlier.successor = link.job_id)
    UNION ALL
    SELECT walk.start_id, noted.job_id
    FROM walk
    JOIN {schema}.once noted
      ON noted.kind = '' AND noted.key = chr(1) || 'after ' || walk.job_id::text
    WHERE noted.job_id > walk.job_id),

  member AS MATERIALIZED (
    SELECT walk.job_id, linked.first_id AS former_first_id,
      min(coalesce(linked.first_id, walk.job_id)) OVER (PARTITION BY walk.start_id) AS first_id
    FROM walk
    LEFT JOIN {schema}.chain_link linked ON linked.job_id = walk.job_id)

  SELECT array_agg(joined.job_id), array_agg(joined.first_id)
  INTO jobs, firsts
  FROM (
    SELECT member.job_id, member.first_id FROM member WHERE member.former_first_id IS NULL
    UNION ALL
    SELECT linked.job_id, chain.first_id
    FROM (SELECT DISTINCT member.former_first_id, member.first_id FROM member) chain
    JOIN {schema}.chain_link linked ON linked.first_id = chain.former_first_id
    WHERE chain.first_id < chain.former_first_id) joined;

  INSERT INTO {schema}.chain_link (job_id, first_id, stored_at, check_at)
  SELECT joined.job_id, min(joined.first_id), now(), now() + interval '24 h'
  FROM unnest(jobs, firsts) joined (job_id, first_id)
  GROUP BY joined.job_id
  ON CONFLICT (job_id) DO UPDATE SET first_id = excluded.first_id;
END
$venturi_successors$;

DELETE FROM {schema}.once moved WHERE moved.kind = '' AND moved.key < chr(2);

-- The primary key begins with the kind, so this steps from kind to kind. A marker has expired two
-- years after its task.
DO LANGUAGE plpgsql $venturi_markers$
DECLARE
  of_kind text COLLATE "C" := '';
BEGIN
  LOOP
    SELECT min(own.kind) INTO of_kind FROM {schema}.once own WHERE own.kind > of_kind;
    EXIT WHEN of_kind IS NULL;

    INSERT INTO {schema}.requeue_marker AS marker (kind, dedup_key, job_id, lane, task_at)
    SELECT noted.kind, substr(noted.key, 2), noted.job_id, noted.lane,
      timezone('UTC', timezone('UTC', noted.expires_at) - interval '17520 hours')
    FROM {schema}.once noted
    WHERE noted.kind = of_kind AND noted.key < chr(2)
    ON CONFLICT (kind, dedup_key) DO UPDATE
    SET job_id = excluded.job_id, lane = excluded.lane, task_at = excluded.task_at
    WHERE (excluded.task_at, excluded.job_id) > (marker.task_at, marker.job_id);

    DELETE FROM {schema}.once moved WHERE moved.kind = of_kind AND moved.key < chr(2);
  END LOOP;
END
$venturi_markers$;

-- So each row of `once` is a once key now. The view also gets `due_at`.
CREATE OR REPLACE VIEW {schema}.jobs AS
  SELECT
    job.id,
    job.kind,
    job.priority,
    CASE job.state WHEN 2 THEN 'claimed' ELSE 'pending' END AS status,
    job.created_at,
    job.visible_at,
    job.claim_expires_at,
    job.cancel_requested_at,
    NULL::timestamptz AS finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    coalesce(
      job.payload,
      (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id)) AS payload,
    job.carry,
    NULL::text AS outcome,
    CASE WHEN job.run_count > 0 THEN (
      SELECT entry.note
      FROM {schema}.journal entry
      WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT 1)
    END AS note,
    NULL::json AS attachment,
    job.trace,
    CASE job.state WHEN 2 THEN job.claimed_at END AS claimed_at,
    job.start_by,
    nullif(job.lane, '') AS lane,
    coalesce(
      CASE WHEN job.state = 1 AND job.run_count > 0 AND job.visible_at > statement_timestamp() THEN (
        SELECT nullif(nullif(entry.waits -> 0 ->> 'for', 'timeout'), 'attempt')
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
        ORDER BY entry.run_no DESC
        LIMIT 1)
      END,
      ({schema}.waits_for(job.id)).reason) AS waits_for,
    CASE
      WHEN job.state <> 1 OR job.run_count = 0 OR (
        SELECT entry.waits = '[]' OR entry.waits @? '$[*].seconds'
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
        ORDER BY entry.run_no DESC
        LIMIT 1) IS NOT FALSE
      THEN ({schema}.waits_for(job.id)).until
    END AS waits_until,
    CASE WHEN job.state = 1 AND job.run_count > 0 AND job.visible_at > statement_timestamp() THEN (
      SELECT nullif(entry.waits, '[]')
      FROM {schema}.journal entry
      WHERE entry.job_id = job.id AND entry.claimed_by IS NOT NULL
      ORDER BY entry.run_no DESC
      LIMIT 1)
    END AS waits,
    job.parent,
    CASE
      WHEN job.run_count > 0 THEN (
        SELECT coalesce(sum((entry.attachment ->> 2)::bigint), 0)::bigint
        FROM {schema}.journal entry
        WHERE entry.job_id = job.id AND entry.event = 15)
      ELSE 0
    END AS children,
    (SELECT own.key
     FROM {schema}.once own, generate_series(1, (SELECT 1)) in_order
     WHERE own.job_id BETWEEN job.id AND job.id
     ORDER BY own.job_id
     LIMIT 1) AS once_key,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND job.run_count > 0 AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.done_with_children(job.id, head.done, head.total)
       ELSE head.done
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_done,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND job.run_count > 0 AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.total_with_children(job.id, head.done, head.total)
       ELSE head.total
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_total,
    job.visible_at AS due_at
  FROM {schema}.live job
  UNION ALL
  SELECT
    job.id,
    job.kind,
    job.priority,
    CASE job.status WHEN 3 THEN 'completed' WHEN 4 THEN 'dead' ELSE 'cancelled' END AS status,
    job.created_at,
    job.visible_at,
    NULL AS claim_expires_at,
    job.cancel_requested_at,
    job.finished_at,
    job.claimed_by,
    job.run_count,
    job.failure_count,
    job.dedup_key,
    coalesce(
      job.payload,
      (SELECT large.body FROM {schema}.payload large WHERE large.job_id = job.id)) AS payload,
    job.carry,
    CASE job.outcome
      WHEN 3 THEN 'completed'
      WHEN 4 THEN 'dead'
      WHEN 5 THEN 'cancelled'
      ELSE 'stale-recovered'
    END AS outcome,
    job.note,
    job.attachment,
    job.trace,
    NULL AS claimed_at,
    NULL AS start_by,
    nullif(job.lane, '') AS lane,
    NULL AS waits_for,
    NULL AS waits_until,
    NULL AS waits,
    job.parent,
    (SELECT coalesce(sum((entry.attachment ->> 2)::bigint), 0)::bigint
     FROM {schema}.journal entry
     WHERE entry.job_id = job.id AND entry.event = 15) AS children,
    (SELECT own.key
     FROM {schema}.once own, generate_series(1, (SELECT 1)) in_order
     WHERE own.job_id BETWEEN job.id AND job.id
     ORDER BY own.job_id
     LIMIT 1) AS once_key,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.done_with_children(job.id, head.done, head.total)
       ELSE head.done
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_done,
    (SELECT CASE
       WHEN (head.done IS NULL OR head.with_children) AND EXISTS (
         SELECT FROM {schema}.journal entry
         WHERE entry.job_id = job.id AND entry.event = 15
         OFFSET 0)
       THEN {schema}.total_with_children(job.id, head.done, head.total)
       ELSE head.total
     END
     FROM (SELECT) one
     LEFT JOIN LATERAL (
       SELECT own.done, own.total, own.with_children
       FROM {schema}.output own, generate_series(1, (SELECT 1)) in_order
       WHERE own.job_id = job.id AND own.run_no = 0
       ORDER BY own.last_no
       LIMIT 1) head ON true) AS progress_total,
    job.visible_at AS due_at
  FROM {schema}.finished job;

-- The starts that schema 31 and older have stored in `lane`

-- They have counted until `rate_state` had a row for their lane.
INSERT INTO {schema}.rate_state (version, expires_at, debt, memory, kind, lane, times, starts)
SELECT 0,
  timezone('UTC', timezone('UTC', used.times[1]) + make_interval(secs => coalesce(used.memory, 0))),
  used.debt, used.memory, used.kind, used.lane, used.times, used.starts
FROM {schema}.lane used
WHERE used.times[1] IS NOT NULL
  AND NOT EXISTS (
    SELECT FROM {schema}.rate_state later WHERE later.kind = used.kind AND later.lane = used.lane);

COMMENT ON TABLE {schema}.rate_state IS 'The recent starts under a rate.';

CREATE TYPE {schema}.recent_starts AS (
  debt        double precision,
  memory      double precision,
  times       timestamptz[],
  starts      int[],
  cools_until timestamptz
);

-- They had the row type of `lane`. No call waits in them, because it has read `limits` before.
DROP FUNCTION IF EXISTS
  {schema}.starts_of(text[], text),
  {schema}.starts_of_on_node(text[], text),
  {schema}.debt_of({schema}.lane, {schema}.rate, timestamptz, timestamptz),
  {schema}.debt_of_on_node({schema}.lane, {schema}.rate, timestamptz, timestamptz);

-- Jobs that a worker of schema 4 has made ready without regard to their lanes

-- In an upgrade from schema 10, the triggers do nothing yet. It is a loop, because Citus fails on
-- such an INSERT ... SELECT.
DO LANGUAGE plpgsql $venturi_astray$
DECLARE
  astray record;
BEGIN
  FOR astray IN
    SELECT job.kind, job.priority, job.lane, min(job.created_at) AS since
    FROM {schema}.live job
    WHERE job.state = 0 AND job.lane > ''
    GROUP BY job.kind, job.priority, job.lane
  LOOP
    INSERT INTO {schema}.lane_change (xid, at, since, priority, sweeps, kind, lane)
    VALUES (0, now(), astray.since, astray.priority, false, astray.kind, astray.lane)
    ON CONFLICT DO NOTHING;
  END LOOP;
END
$venturi_astray$;

UPDATE {schema}.live job SET state = -1 WHERE job.state = 0 AND job.lane > '';

-- The placeholders for workers of schema 10

-- Their limits stay in `limits` until a worker of the kind declares its own.
DROP TRIGGER older_worker_declares ON {schema}.limits;
DROP TRIGGER older_worker_declared ON {schema}.limits;
DELETE FROM {schema}.declaration own WHERE own.worker = 'schema 10: ' || own.kind;
DELETE FROM {schema}.worker placeholder WHERE placeholder.version = 'schema 10';

-- Schedules that a worker of schema 10 has stopped, because it could not read their times

UPDATE {schema}.schedule stopped
SET next_at = nullif(stopped.resume_at, '-infinity'), resume_at = NULL, problem = NULL
WHERE stopped.resume_at < 'infinity';

ALTER INDEX {schema}.schedule_due RENAME TO schedule_due_50;
CREATE INDEX schedule_due ON {schema}.schedule (coalesce(next_at, '-infinity'))
  WHERE num_nonnulls(paused_at) = 0;

-- Jobs that fall due together.

CREATE INDEX live_due_groups ON {schema}.live
  (kind, priority, visible_at, hashtextextended(coalesce(lane, ''), 0), (id + 0))
  WHERE state - 1 = 0;

-- Marks. Workers of schema 50 read all of `live_running` where they have used `live_lease`.

DROP INDEX {schema}.live_lease;
CREATE INDEX live_running ON {schema}.live ((coalesce(claimed_at, '-infinity')), id)
  WHERE state = 2;

DROP INDEX {schema}.live_scheduled;
CREATE INDEX live_scheduled ON {schema}.live (kind, visible_at, id)
  WHERE state = 1;

CREATE INDEX wake_order ON {schema}.wake (xid);

CREATE TABLE {schema}.mark (
  xid          bigint        NOT NULL,
  at           timestamptz   NOT NULL,
  kinds        text[]        COLLATE "C" NOT NULL,
  times        nummultirange NOT NULL,
  xids         nummultirange NOT NULL,
  older        jsonb         NOT NULL,
  open_xids    bigint[]      NOT NULL,
  open_times   numrange[]    NOT NULL,
  pages_left   bigint,
  covers_from  bigint        NOT NULL,
  CONSTRAINT mark_pkey PRIMARY KEY (xid)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 1000,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.mark IS
  'One row: where the living entries of the indexes are. Workers maintain it. Deleting it is safe.';

CREATE TABLE {schema}.late_key (
  xid  bigint   NOT NULL,
  part text     COLLATE "C" NOT NULL,
  keys numrange NOT NULL,
  CONSTRAINT late_key_pkey PRIMARY KEY (xid, part, keys)
) WITH (
  autovacuum_vacuum_scale_factor = 0,
  autovacuum_vacuum_threshold = 5000,
  autovacuum_vacuum_cost_delay = 0,
  vacuum_index_cleanup = on,
  vacuum_truncate = off);

COMMENT ON TABLE {schema}.late_key IS
  'Index entries that the mark may lack. Triggers add rows, workers delete them. Never change it.';

-- They get their bodies with the other functions.
CREATE FUNCTION {schema}.late_job() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE FUNCTION {schema}.late_turn() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TRIGGER late_job AFTER INSERT OR UPDATE ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.state >= 0 AND (
    CASE NEW.state WHEN 0 THEN NEW.created_at WHEN 1 THEN NEW.visible_at ELSE NEW.claimed_at END
      BETWEEN clock_timestamp() - interval '0.5 s' AND now() + interval '10 s') IS NOT TRUE)
  EXECUTE FUNCTION {schema}.late_job();

CREATE TRIGGER late_turn AFTER INSERT OR UPDATE ON {schema}.turn
  FOR EACH ROW
  WHEN (coalesce(NEW.due, CASE WHEN NEW.since IS NOT NULL THEN NEW.checked_at END)
    NOT BETWEEN clock_timestamp() - interval '0.5 s' AND now() + interval '10 s')
  EXECUTE FUNCTION {schema}.late_turn();

-- The indexes of lanes that are read with the mark

DROP INDEX {schema}.live_begun;
CREATE INDEX live_begun ON {schema}.live (
  kind, state, lane, (CASE WHEN state = 1 THEN visible_at ELSE claimed_at END))
  WHERE lane IS NOT NULL AND state > 0 AND (run_count > 0 OR keeps_place);

DROP INDEX {schema}.turn_passed;
CREATE INDEX turn_passed ON {schema}.turn (kind, checked_at)
  WHERE passed_at IS NOT NULL;

CREATE INDEX turn_blocked ON {schema}.turn (kind, checked_at)
  WHERE due IS NULL AND since IS NOT NULL;

-- It comes back with one more column.
DROP FUNCTION IF EXISTS
  {schema}.turns_of_lanes({schema}.held_lane[]),
  {schema}.turns_of_lanes_on_node({schema}.held_lane[]);

-- Dedup keys and retention beside an old snapshot

-- It gets its body with the other functions.
CREATE FUNCTION {schema}.note_late_dedup() RETURNS trigger
LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';

CREATE TABLE {schema}.key_mark (
  xid        bigint         NOT NULL,
  at         timestamptz    NOT NULL,
  digest     bytea          NOT NULL,
  times      tstzmultirange NOT NULL,
  open_xids  bigint[]       NOT NULL,
  open_since timestamptz[]  NOT NULL,
  CONSTRAINT key_mark_pkey PRIMARY KEY (digest, xid)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.key_mark IS
  'Where the unfinished jobs of a busy dedup key are in its index. Deleting a row is safe.';

CREATE INDEX key_mark_age ON {schema}.key_mark (at);

CREATE TABLE {schema}.late_dedup (
  xid        bigint      NOT NULL,
  job_id     bigint      NOT NULL,
  created_at timestamptz NOT NULL,
  check_at   timestamptz NOT NULL,
  digest     bytea       NOT NULL,
  CONSTRAINT late_dedup_pkey PRIMARY KEY (digest, xid, job_id, created_at)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.late_dedup IS
  'Jobs that the mark of their dedup key may lack. Triggers add the rows. Never change it.';

CREATE INDEX late_dedup_check ON {schema}.late_dedup (check_at);

CREATE TRIGGER late_dedup_added AFTER INSERT ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.dedup_key IS NOT NULL AND NEW.created_at < clock_timestamp() - interval '0.5 s')
  EXECUTE FUNCTION {schema}.note_late_dedup();

CREATE TRIGGER late_dedup_moved AFTER UPDATE OF kind, dedup_key, created_at ON {schema}.live
  FOR EACH ROW
  WHEN (NEW.dedup_key IS NOT NULL AND (NEW.kind, NEW.dedup_key, NEW.created_at)
    IS DISTINCT FROM (OLD.kind, OLD.dedup_key, OLD.created_at))
  EXECUTE FUNCTION {schema}.note_late_dedup();

CREATE TABLE {schema}.cleanup_position (
  at         timestamptz NOT NULL,
  until      timestamptz NOT NULL,
  held_xid   bigint      NOT NULL,
  held_since timestamptz NOT NULL,
  part       text        COLLATE "C" NOT NULL,
  CONSTRAINT cleanup_position_pkey PRIMARY KEY (part, at)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.cleanup_position IS
  'How far the retention of workers has come beside an old snapshot. Deleting a row is safe.';

-- For workers of schema 50, until the next upgrade

CREATE FUNCTION {schema}.schedule_50() RETURNS trigger
LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp
AS $venturi_schedule_50$
BEGIN
  -- Those workers prefer it to `next_at`, and later ones don't move it. So a time in it would
  -- get a second job.
  NEW.resume_at := NULL;

  -- Such a worker declares the schedule, and knows nothing of retirement. If the schedule runs
  -- under another name, that worker fires it there.
  IF NEW.declared_at > OLD.declared_at
    AND NEW.declared_at IS DISTINCT FROM NEW.confirmed_at
    AND (isfinite(NEW.retired_at) OR NEW.declared <> OLD.declared)
  THEN
    NEW.retired_at := NULL;
  END IF;
  RETURN NEW;
END
$venturi_schedule_50$;

-- Triggers fire in the order of their names, and this one has to come before `schedule_changed`.
CREATE TRIGGER schedule_50 BEFORE UPDATE ON {schema}.schedule
  FOR EACH ROW
  EXECUTE FUNCTION {schema}.schedule_50();

-- What only the programs of schema 46 and older have used

DROP TABLE {schema}.shared_rule;

-- After a move, Citus keeps the old shards for a while, and they still have these triggers.
DROP FUNCTION IF EXISTS
  {schema}.older_worker_declares(),
  {schema}.older_worker_declares_on_node(),
  {schema}.older_worker_declared(),
  {schema}.older_worker_declared_on_node()
  CASCADE;

DROP FUNCTION IF EXISTS
  {schema}.older_worker_claims(text[]),
  {schema}.older_worker_claims_on_node(text[]),
  {schema}.renew_older_worker(text, text, timestamptz),
  {schema}.renew_older_worker_on_node(text, text, timestamptz),
  {schema}.choose_jobs(text[], int[], text[], int, int, bigint[], boolean, jsonb),
  {schema}.choose_jobs_on_node(text[], int[], text[], int, int, bigint[], boolean, jsonb),
  {schema}.room_in_lanes({schema}.limits, boolean, text[], timestamptz),
  {schema}.room_in_lanes_on_node({schema}.limits, boolean, text[], timestamptz),
  {schema}.room_in_kind({schema}.limits, timestamptz),
  {schema}.room_in_kind_on_node({schema}.limits, timestamptz),
  {schema}.gap_of_starts(int, float8, int),
  {schema}.gap_of_starts_on_node(int, float8, int),
  {schema}.waits_in_note(text, numeric),
  {schema}.waits_in_note_on_node(text, numeric),
  {schema}.store_signal(bigint, text[], text, text, json),
  {schema}.store_signal_on_node(bigint, text[], text, text, json),
  {schema}.replace_refused_signal(bigint, int, text, json),
  {schema}.replace_refused_signal_on_node(bigint, int, text, json),
  {schema}.is_undone_copy(text, text, timestamptz, timestamptz),
  {schema}.is_undone_copy_on_node(text, text, timestamptz, timestamptz),
  {schema}.mark_undone(text, text, boolean),
  {schema}.mark_undone_on_node(text, text, boolean),
  {schema}.lock_cooldowns(text[]),
  {schema}.lock_cooldowns_on_node(text[]),
  {schema}.batch_due(text[], int, float8),
  {schema}.batch_due_on_node(text[], int, float8),
  {schema}.claim_named(text, float8[], text[], int[], int, bigint[], bigint[], boolean, text[]),
  {schema}.claim_named_on_node(
    text, float8[], text[], int[], int, bigint[], bigint[], boolean, text[]),
  {schema}.hand_over(bigint, text, json, boolean),
  {schema}.hand_over_on_node(bigint, text, json, boolean),
  {schema}.delete_locked(bigint[]),
  {schema}.delete_locked_on_node(bigint[]),
  {schema}.announce_jobs(text, bigint),
  {schema}.announce_jobs_on_node(text, bigint),
  {schema}.complete_jobs(text, bigint[], int[], text, json[]),
  {schema}.complete_jobs_on_node(text, bigint[], int[], text, json[]),
  {schema}.claim_by_turns(
    text, float8[], {schema}.claim_request, text, boolean, text[], text[], float8,
    {schema}.claim_favour),
  {schema}.claim_by_turns_on_node(
    text, float8[], {schema}.claim_request, text, boolean, text[], text[], float8,
    {schema}.claim_favour);

-- Safe while workers and queues run. It reads the unfinished jobs, and no others.
--
-- The files in schema/ explain the new columns.

-- What the last upgrade has left for the programs of schema 50

DROP TRIGGER IF EXISTS schedule_50 ON {schema}.schedule;
-- After a move, Citus keeps the old shards for a while, and they still have that trigger.
DROP FUNCTION IF EXISTS {schema}.schedule_50(), {schema}.schedule_50_on_node() CASCADE;
DROP INDEX IF EXISTS {schema}.schedule_due_50;
DROP INDEX IF EXISTS {schema}.live_astray;

-- Their statements lead to these.
DROP FUNCTION IF EXISTS
  {schema}.complete_jobs(text, bigint[], integer[], text, json[], double precision),
  {schema}.complete_jobs_on_node(text, bigint[], integer[], text, json[], double precision),
  {schema}.store_step_inside(text, bigint, integer, text, json, timestamp with time zone),
  {schema}.store_step_inside_on_node(text, bigint, integer, text, json, timestamp with time zone),
  {schema}.forget_links(integer),
  {schema}.forget_links_on_node(integer),
  {schema}.payload_within_budget(bigint),
  {schema}.payload_within_budget_on_node(bigint),
  {schema}.has_form_token_in_once(text),
  {schema}.has_form_token_in_once_on_node(text),
  {schema}.requeue_marker_in_once(text, text),
  {schema}.requeue_marker_in_once_on_node(text, text),
  {schema}.is_once_key(text),
  {schema}.is_once_key_on_node(text),
  {schema}.relay_news(bigint, boolean),
  {schema}.relay_news_on_node(bigint, boolean),
  {schema}.send_news(bigint[], text[], bigint[]),
  {schema}.send_news_on_node(bigint[], text[], bigint[]),
  {schema}.take_news(boolean),
  {schema}.take_news_on_node(boolean),
  {schema}.take_news_at_home(boolean),
  {schema}.take_news_at_home_on_node(boolean);

-- A call that has waited for the upgrade goes on with its old body. It may be in one of these, or
-- call it.
DROP FUNCTION IF EXISTS
  {schema}.check_lane({schema}.named_job, bigint[], bigint, timestamp with time zone),
  {schema}.check_lane_on_node({schema}.named_job, bigint[], bigint, timestamp with time zone),
  {schema}.enter_lane({schema}.named_job, {schema}.named_job[], bigint),
  {schema}.enter_lane_on_node({schema}.named_job, {schema}.named_job[], bigint),
  {schema}.insert_task({schema}.new_task, timestamp with time zone),
  {schema}.insert_task_on_node({schema}.new_task, timestamp with time zone),
  {schema}.look_back_for_equal({schema}.new_task, timestamp with time zone),
  {schema}.look_back_for_equal_on_node({schema}.new_task, timestamp with time zone),
  {schema}.take_all_changes({schema}.claim_queue[], integer[], {schema}.held_lane[]),
  {schema}.take_all_changes_on_node({schema}.claim_queue[], integer[], {schema}.held_lane[]),
  {schema}.passed_over(text, text, bigint[], boolean, boolean),
  {schema}.passed_over_on_node(text, text, bigint[], boolean, boolean),
  {schema}.startable_jobs(text[], text[], integer, timestamp with time zone),
  {schema}.startable_jobs_on_node(text[], text[], integer, timestamp with time zone),
  {schema}.send_signal(bigint, text[], text, text, json, boolean),
  {schema}.send_signal_on_node(bigint, text[], text, text, json, boolean),
  {schema}.signal_id_in_once(text, text, text),
  {schema}.signal_id_in_once_on_node(text, text, text),
  {schema}.signal_id_key(text, text),
  {schema}.signal_id_key_on_node(text, text),
  {schema}.successor_key(bigint),
  {schema}.successor_key_on_node(bigint);

-- The same for the functions of lanes that read without a mark.
DROP FUNCTION IF EXISTS
  {schema}.advance_cursor(
    {schema}.claim_cursor, integer, {schema}.claim_queue[], txid_snapshot,
    timestamp with time zone),
  {schema}.advance_cursor_on_node(
    {schema}.claim_cursor, integer, {schema}.claim_queue[], txid_snapshot,
    timestamp with time zone),
  {schema}.changed_lanes(text[], {schema}.claim_cursor),
  {schema}.changed_lanes_on_node(text[], {schema}.claim_cursor),
  {schema}.changes_behind(text, smallint, bigint, bigint[]),
  {schema}.changes_behind_on_node(text, smallint, bigint, bigint[]),
  {schema}.choose_named(bigint[], text[], integer[], integer, bigint[], text[], bigint[]),
  {schema}.choose_named_on_node(bigint[], text[], integer[], integer, bigint[], text[], bigint[]),
  {schema}.first_ready_jobs(text, integer, text, integer),
  {schema}.first_ready_jobs_on_node(text, integer, text, integer),
  {schema}.is_first_in_lane({schema}.named_job, bigint[], bigint),
  {schema}.is_first_in_lane_on_node({schema}.named_job, bigint[], bigint),
  {schema}.is_next_in_order(
    {schema}.named_job, boolean, bigint, timestamp with time zone, timestamp with time zone),
  {schema}.is_next_in_order_on_node(
    {schema}.named_job, boolean, bigint, timestamp with time zone, timestamp with time zone),
  {schema}.lingering_in_lane(
    text, integer, text, text[], integer, double precision, timestamp with time zone),
  {schema}.lingering_in_lane_on_node(
    text, integer, text, text[], integer, double precision, timestamp with time zone),
  {schema}.lingering_jobs(text, integer, text, integer, double precision),
  {schema}.lingering_jobs_on_node(text, integer, text, integer, double precision),
  {schema}.next_in_order(text[], text, boolean, timestamp with time zone),
  {schema}.next_in_order_on_node(text[], text, boolean, timestamp with time zone),
  {schema}.overdue_in_lane(
    text[], text, timestamp with time zone, timestamp with time zone, integer),
  {schema}.overdue_in_lane_on_node(
    text[], text, timestamp with time zone, timestamp with time zone, integer),
  {schema}.recall_passed_lanes({schema}.claim_cursor, {schema}.claim_request),
  {schema}.recall_passed_lanes_on_node({schema}.claim_cursor, {schema}.claim_request),
  {schema}.runs_in_lane(text[], text, timestamp with time zone),
  {schema}.runs_in_lane_on_node(text[], text, timestamp with time zone),
  {schema}.runs_in_own_lane(text, text, timestamp with time zone),
  {schema}.runs_in_own_lane_on_node(text, text, timestamp with time zone),
  {schema}.runs_in_shared_lane(text, timestamp with time zone),
  {schema}.runs_in_shared_lane_on_node(text, timestamp with time zone),
  {schema}.runs_under_names(text[], text, timestamp with time zone),
  {schema}.runs_under_names_on_node(text[], text, timestamp with time zone),
  {schema}.store_turns(
    {schema}.lane_visit[], bigint[], bigint[], integer[], integer[], boolean,
    timestamp with time zone),
  {schema}.store_turns_on_node(
    {schema}.lane_visit[], bigint[], bigint[], integer[], integer[], boolean,
    timestamp with time zone),
  {schema}.survey_queues({schema}.claim_request, {schema}.claim_cursor, timestamp with time zone),
  {schema}.survey_queues_on_node(
    {schema}.claim_request, {schema}.claim_cursor, timestamp with time zone),
  {schema}.take_changes({schema}.claim_queue, integer),
  {schema}.take_changes_on_node({schema}.claim_queue, integer),
  {schema}.unlocked_visit(
    {schema}.claim_queue, text, timestamp with time zone, timestamp with time zone),
  {schema}.unlocked_visit_on_node(
    {schema}.claim_queue, text, timestamp with time zone, timestamp with time zone),
  {schema}.visit_lanes(
    {schema}.held_lane[], text[], {schema}.claim_cursor, timestamp with time zone),
  {schema}.visit_lanes_on_node(
    {schema}.held_lane[], text[], {schema}.claim_cursor, timestamp with time zone);

-- A column stays if something of the user's depends on it, such as a view with SELECT *.
DO LANGUAGE plpgsql $venturi_columns$
DECLARE
  home    CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  command text;
BEGIN
  FOR command IN
    SELECT pg_catalog.format('ALTER TABLE %s DROP COLUMN %I', own.oid::regclass, unused.column_name)
    FROM (VALUES
      ('kind_state', 'laneless_at'),
      ('kind_state', 'laneless_job'),
      ('kind_state', 'next_lane'),
      ('lane', 'debt'),
      ('lane', 'memory'),
      ('lane', 'starts'),
      ('lane', 'times'),
      ('schedule', 'conflict_at'),
      ('schedule', 'resume_at')) unused (table_name, column_name)
    JOIN pg_catalog.pg_class own
      ON own.relnamespace = home AND own.relname = unused.table_name
    JOIN pg_catalog.pg_attribute field
      ON field.attrelid = own.oid AND field.attname = unused.column_name
    WHERE NOT EXISTS (
      SELECT FROM pg_catalog.pg_depend need
      WHERE need.refclassid = 'pg_catalog.pg_class'::regclass
        AND need.refobjid = own.oid
        AND need.refobjsubid = field.attnum)
  LOOP
    EXECUTE command;
  END LOOP;
END
$venturi_columns$;

-- Deadlines of ended jobs, next rounds and follow-ups

ALTER TABLE {schema}.live
  ADD first_round       bigint,
  ADD first_cause       bigint,
  ADD causes            bigint[],
  ADD cancels_all_kinds boolean,
  ADD follow_up         bigint;
ALTER TABLE {schema}.finished
  ADD start_by          timestamptz,
  ADD first_round       bigint,
  ADD first_cause       bigint,
  ADD causes            bigint[],
  ADD cancels_all_kinds boolean,
  ADD follow_up         bigint;

-- One claim

CREATE TYPE {schema}.claim_terms AS (
  worker         text,
  kinds          text[],
  capacities     int[],
  want           int,
  priority_floor int,
  boost_floor    int,
  passed_at      timestamptz,
  draw           bigint,
  spare          int,
  skip           bigint[],
  takes_suspect  boolean,
  lingers        json
);

CREATE TYPE {schema}.queue_head AS (
  kind         text COLLATE "C",
  priority     smallint,
  names        text[] COLLATE "C",
  is_limited   boolean,
  is_open      boolean,
  first_change bigint,
  first_turn   timestamptz,
  due_until    timestamptz,
  turn_age     timestamptz,
  first_job    timestamptz
);

CREATE TYPE {schema}.kind_room AS (
  kind     text COLLATE "C",
  names    text[] COLLATE "C",
  cap      int,
  capacity int,
  permits  int,
  starts   int,
  opens_at timestamptz,
  rate     {schema}.rate
);

CREATE TYPE {schema}.visit AS (
  kind      text COLLATE "C",
  names     text[] COLLATE "C",
  lane      text COLLATE "C",
  priority  smallint,
  scope     bigint,
  is_locked boolean,
  tid       tid,
  place     timestamptz,
  since     timestamptz,
  since_id  bigint,
  misses    smallint,
  permits   int,
  starts    int,
  opens_at  timestamptz,
  rate      {schema}.rate,
  next_at   timestamptz,
  next_id   bigint
);

CREATE TYPE {schema}.offer AS (
  id         bigint,
  tid        tid,
  kind       text COLLATE "C",
  name       text COLLATE "C",
  lane       text COLLATE "C",
  priority   smallint,
  created_at timestamptz,
  urgency    int,
  place      int,
  cap        int,
  visit      int,
  scope      bigint,
  permits    int,
  starts     int,
  is_suspect boolean,
  is_late    boolean,
  is_cut     boolean
);

CREATE TYPE {schema}.claim_reply AS (
  id            bigint,
  run_count     int,
  kind          text,
  priority      smallint,
  created_at    timestamptz,
  visible_at    timestamptz,
  claimed_at    timestamptz,
  too_late      boolean,
  needs_record  boolean,
  suspect       boolean,
  has_key       boolean,
  fills_limit   boolean,
  batch_limit   int,
  failure_count int,
  trace         text,
  lane          text,
  parent        bigint,
  carry         json,
  payload       json,
  ready_kinds   text[],
  are_locked    boolean,
  full_kinds    text[],
  timed_kinds   text[],
  opens_in      double precision[],
  gaps          double precision[],
  moved_turns   boolean,
  used_rates    boolean,
  wakes         text[]
);

CREATE TABLE {schema}.busy_kinds (
  written_at timestamptz   NOT NULL,
  kinds      text[]        COLLATE "C" NOT NULL,
  until      timestamptz[] NOT NULL,
  CONSTRAINT busy_kinds_pkey PRIMARY KEY (written_at)
) WITH (vacuum_truncate = false);

COMMENT ON TABLE {schema}.busy_kinds IS
  'One row: the kinds whose enqueues send no notification, because workers look for them anyway';

DROP INDEX {schema}.live_running;
CREATE INDEX live_running ON {schema}.live ((coalesce(claimed_at, '-infinity')), id, kind)
  WHERE state = 2;

-- Workers of schema 51 count for `in_all` by a list of the running jobs, if there is one. New
-- claims add nothing to those lists, so there must be none.
DELETE FROM {schema}.run_list;
CREATE OR REPLACE FUNCTION {schema}.list_runs(of_kind text, starting bigint[]) RETURNS void
LANGUAGE plpgsql VOLATILE
AS $venturi_list_runs$
BEGIN
END
$venturi_list_runs$;

-- They begin to count the running jobs of a lane at this time, which new claims don't store.
ALTER TABLE {schema}.turn ALTER running_since SET DEFAULT '-infinity';

-- A clock that was ahead

CREATE TABLE {schema}.clock_state (
  seen_at      timestamptz NOT NULL,
  skipped      tstzrange,
  behind_since timestamptz,
  back_at      timestamptz,
  last_job     bigint,
  is_current   boolean     NOT NULL DEFAULT true,
  CONSTRAINT clock_state_pkey PRIMARY KEY (is_current)
) WITH (vacuum_truncate = off);

COMMENT ON TABLE {schema}.clock_state IS
  'One row: the latest time that workers have seen on the server. Deleting it is safe.';

-- Schedules: when they were calculated, and keys of 1,000 bytes

ALTER TABLE {schema}.schedule
  ADD calculated_at timestamptz NOT NULL DEFAULT now(),
  DROP CONSTRAINT schedule_valid,
  ADD CONSTRAINT schedule_valid CHECK (
    octet_length(name) BETWEEN 1 AND 100
    AND octet_length(kind) BETWEEN 1 AND 100
    AND priority BETWEEN 0 AND 2
    AND coalesce(octet_length(dedup_key) BETWEEN 1 AND 1000, true)
    AND coalesce(start_within >= 0, true));

-- The first heartbeat then corrects the schedules that a wrong clock has stopped already.
UPDATE {schema}.schedule
SET calculated_at = greatest(counts_from, last_at)
WHERE counts_from > now() OR last_at > now() AND last_at < next_at;

CREATE INDEX schedule_calculated ON {schema}.schedule (calculated_at);

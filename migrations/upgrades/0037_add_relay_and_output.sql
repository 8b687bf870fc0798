-- From schema 31. It reads no finished job.

-- Deferred retries and batches

ALTER TABLE {schema}.live ADD COLUMN deferred_run int, ADD COLUMN batch_limit int;

-- Former names

-- The upgrade to 31 leaves these out, but a schema of that release has them.
DROP TRIGGER IF EXISTS limits_undone ON {schema}.limits;
DROP TRIGGER IF EXISTS rules_stored ON {schema}.limits;
DROP TRIGGER IF EXISTS cooldown_begins ON {schema}.lane;
DROP TRIGGER IF EXISTS cooldown_undone ON {schema}.lane;
DROP TRIGGER IF EXISTS rules_stored ON {schema}.lane;
DROP TRIGGER IF EXISTS cooldown_undone ON {schema}.kind_state;
DROP TRIGGER IF EXISTS rules_stored ON {schema}.kind_state;

-- This silences the triggers. A node of Citus needs the setting, too, because it can't notify in a two-phase commit.
SET LOCAL citus.propagate_set_commands = 'local';
SET LOCAL venturi.declaring = 'inherited';

-- Schema 31 copied limits and cooldowns to each name that parted. This removes the copies that apply to no worker, because they
-- would bring back a rule that an operator has removed. In doubt a copy stays, because a lost limit does more harm.
DO LANGUAGE plpgsql $venturi_copies$
DECLARE
  own     record;
  -- The names whose undone rules this name loses, and those to which it leaves all rules that it shares with them.
  undoers text[];
  heirs   text[];
  copy    record;
BEGIN
  FOR own IN
    SELECT s.kind, s.names || s.kind AS names, s.relatives, s.next_lane, coalesce(max(n.used_at), '-infinity') AS used_at,
      bool_and(n.declared_by IS NOT NULL) AS is_former, bool_or(n.used_at > coalesce(n.walked_at, '-infinity')) AS was_used_since
    FROM {schema}.kind_state s JOIN {schema}.kind_state n ON n.kind = ANY (s.names || s.kind)
    WHERE s.relatives IS NOT NULL GROUP BY 1, 2, 3, 4
  LOOP
    undoers := '{}';
    heirs   := '{}';
    IF own.was_used_since IS NOT TRUE AND NOT EXISTS (SELECT FROM {schema}.worker w WHERE w.kinds && own.names) THEN
      undoers := ARRAY(SELECT unnest(own.relatives) EXCEPT SELECT unnest(own.names));
      SELECT array_agg(s.kind) INTO heirs FROM {schema}.kind_state s
      WHERE own.is_former AND s.kind = ANY (undoers)
        AND (s.used_at > own.used_at OR EXISTS (SELECT FROM {schema}.worker w WHERE s.kind = ANY (w.kinds)));
    END IF;
    FOR copy IN
      SELECT r.lane, r.changed_at, r.cools_until FROM {schema}.shared_rule r
      WHERE r.kind = ANY (heirs) OR r.is_undone AND (r.kind = ANY (undoers) OR r.kind = ANY (own.names) AND r.lane >= own.next_lane)
    LOOP
      IF copy.cools_until = '-infinity' THEN
        DELETE FROM {schema}.limits l WHERE l.kind = own.kind AND l.lane = copy.lane AND NOT l.declared AND l.changed_at = copy.changed_at;
      ELSIF copy.lane = '' THEN
        UPDATE {schema}.kind_state s SET cools_until = NULL WHERE s.kind = own.kind AND s.cools_until = copy.cools_until;
      ELSE
        UPDATE {schema}.lane s SET cools_until = NULL
        WHERE s.kind = own.kind AND s.lane = copy.lane AND s.cools_until IS NOT DISTINCT FROM copy.cools_until;
      END IF;
    END LOOP;
    -- What the triggers would have done for each row.
    IF FOUND AND pg_catalog.to_regprocedure(E'{schema_in_text}.recheck_lanes(text)') IS NOT NULL THEN
      PERFORM {schema}.recheck_lanes(own.kind COLLATE "default");
      UPDATE {schema}.kind_state s SET needs = 0
      WHERE s.kind = ANY (own.names) AND s.needs = 1 AND s.cools_until IS NULL
        AND NOT EXISTS (SELECT FROM {schema}.limits l WHERE l.kind = ANY (own.names));
    END IF;
  END LOOP;
END
$venturi_copies$;

SET LOCAL venturi.declaring = '';
SET LOCAL citus.propagate_set_commands = 'none';

DELETE FROM {schema}.shared_rule;
DROP INDEX IF EXISTS {schema}.shared_rule_undone;
UPDATE {schema}.kind_state SET next_lane = NULL, next_names = NULL WHERE next_lane IS NOT NULL OR next_names IS NOT NULL;

COMMENT ON TABLE {schema}.shared_rule IS 'Empty. Programs of schema 31 read it';

-- Copies of rules.
DROP FUNCTION IF EXISTS
  {schema}.rule_undone(),
  {schema}.rule_undone_on_node(),
  {schema}.rule_stored(),
  {schema}.rule_stored_on_node(),
  {schema}.cooldown_begins(),
  {schema}.cooldown_begins_on_node(),
  {schema}.would_mix_kinds(text[], text[]),
  {schema}.would_mix_kinds_on_node(text[], text[]),
  {schema}.store_kind_names(text[]),
  {schema}.store_kind_names_on_node(text[]),
  {schema}.join_kinds(text[], boolean),
  {schema}.join_kinds_on_node(text[], boolean),
  {schema}.rules_under(text[], text, text),
  {schema}.rules_under_on_node(text[], text, text),
  {schema}.inherit_limits(text[], text, text),
  {schema}.inherit_limits_on_node(text[], text, text),
  {schema}.inherit_cooldowns(text[], text, text, text),
  {schema}.inherit_cooldowns_on_node(text[], text, text, text),
  {schema}.remember_rules(text[], text, text),
  {schema}.remember_rules_on_node(text[], text, text),
  {schema}.drop_undone_rules(text[], text, text),
  {schema}.drop_undone_rules_on_node(text[], text, text),
  {schema}.last_use(text[]),
  {schema}.last_use_on_node(text[]),
  {schema}.end_of_step(text[], boolean, text),
  {schema}.end_of_step_on_node(text[], boolean, text),
  {schema}.walk_one_step(text[]),
  {schema}.walk_one_step_on_node(text[]),
  {schema}.start_walk(text[], boolean),
  {schema}.start_walk_on_node(text[], boolean),
  {schema}.continue_walks(text[]),
  {schema}.continue_walks_on_node(text[]);

-- Claims with fewer parameters.
DROP FUNCTION IF EXISTS
  {schema}.claim_jobs(
    text, double precision[], {schema}.claim_request, text, boolean, text[], text[]),
  {schema}.claim_jobs_on_node(
    text, double precision[], {schema}.claim_request, text, boolean, text[], text[]),
  {schema}.claim_by_turns(
    text, double precision[], {schema}.claim_request, text, boolean, text[], text[],
    double precision),
  {schema}.claim_by_turns_on_node(
    text, double precision[], {schema}.claim_request, text, boolean, text[], text[],
    double precision);

-- This one of Citus gets more parameters.
DROP FUNCTION IF EXISTS {schema}.signal_from_coordinator(bigint, text[], text, text, json);

-- Waiting for bursts of changes. take_changes comes back with other results.
DROP FUNCTION IF EXISTS
  {schema}.drop_repeated_changes({schema}.claim_queue, {schema}.held_lane[], bigint),
  {schema}.drop_repeated_changes_on_node({schema}.claim_queue, {schema}.held_lane[], bigint),
  {schema}.take_repeated_changes({schema}.claim_queue, {schema}.held_lane[], int),
  {schema}.take_repeated_changes_on_node({schema}.claim_queue, {schema}.held_lane[], int),
  {schema}.flood_key({schema}.claim_queue, timestamptz),
  {schema}.flood_key_on_node({schema}.claim_queue, timestamptz),
  {schema}.meets_flood({schema}.claim_queue, timestamptz),
  {schema}.meets_flood_on_node({schema}.claim_queue, timestamptz),
  {schema}.may_hide_turn({schema}.claim_queue, {schema}.held_lane[]),
  {schema}.may_hide_turn_on_node({schema}.claim_queue, {schema}.held_lane[]),
  {schema}.waits_for_flood({schema}.claim_queue, boolean, int, int),
  {schema}.waits_for_flood_on_node({schema}.claim_queue, boolean, int, int),
  {schema}.reach_into_floods({schema}.held_lane[], {schema}.claim_queue[]),
  {schema}.reach_into_floods_on_node({schema}.held_lane[], {schema}.claim_queue[]),
  {schema}.take_changes({schema}.claim_queue, int),
  {schema}.take_changes_on_node({schema}.claim_queue, int);

-- The outbox, lists of runs, and rates

-- The functions that use the first two tables have the privileges of their owner.

CREATE TABLE {schema}.outbox (
  xid  bigint NOT NULL,
  nth  int NOT NULL,
  job  bigint,
  news text NOT NULL,
  PRIMARY KEY (xid, nth)
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.outbox IS 'Notifications that a worker sends for the transactions that have stored them';

CREATE TABLE {schema}.relay (
  open_until timestamptz PRIMARY KEY,
  next_xid   bigint NOT NULL,
  is_over    boolean NOT NULL,
  open_xids  bigint[] NOT NULL
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.relay IS 'One row: until when transactions may use the outbox, and which of them may still have rows there';

-- The next two keys end in a growing version, so that a scan from the end finds a row before the versions that an old snapshot keeps.

CREATE TABLE {schema}.run_list (
  version       bigint NOT NULL,
  first_version bigint NOT NULL,
  kind          text COLLATE "C" NOT NULL,
  job_ids       bigint[],
  job_tids      tid[],
  PRIMARY KEY (kind, version)
) WITH (vacuum_truncate = false);
COMMENT ON TABLE {schema}.run_list IS 'The jobs of a kind with in_all that may be running, while an old snapshot is open. Claims maintain it.';

CREATE TABLE {schema}.rate_state (
  version    bigint NOT NULL,
  updates    bigint NOT NULL DEFAULT 0,
  expires_at timestamptz NOT NULL,
  debt       double precision,
  memory     double precision,
  kind       text COLLATE "C" NOT NULL,
  lane       text COLLATE "C" NOT NULL,
  times      timestamptz[],
  starts     int[],
  PRIMARY KEY (kind, lane, version)
) WITH (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, vacuum_truncate = false);
CREATE INDEX rate_state_age ON {schema}.rate_state (expires_at);
COMMENT ON TABLE {schema}.rate_state IS 'The recent starts under a rate. They take precedence over the same columns of the table lane.';

-- A role may do with these two tables what it may do with `lane`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  what text;
  who  text;
BEGIN
  FOR what, who IN
    SELECT a.privilege_type, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'lane' AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.run_list, %s.rate_state TO %s', what, home, home, who);
  END LOOP;
END
$venturi_roles$;

-- Output

-- A row has consecutive items of one run. Each job also has a head row, with 0 as run_no and last_no, for its progress.
CREATE TABLE {schema}.output (
  job_id       bigint NOT NULL,
  last_no      bigint NOT NULL,
  at           timestamptz NOT NULL DEFAULT now(),
  after_no     bigint,
  bytes_so_far bigint,
  done         bigint,
  total        bigint,
  check_at     timestamptz,
  run_no       int NOT NULL,
  after_run    int,
  bytes        int,
  items        json,
  steps        json,
  PRIMARY KEY (job_id, run_no, last_no)
) WITH (fillfactor = 90, vacuum_truncate = false);
-- With "+ 0", the planner never takes this index for the primary key, or the other way round.
CREATE INDEX output_bytes ON {schema}.output ((job_id + 0), bytes_so_far) WHERE bytes_so_far IS NOT NULL;
CREATE INDEX output_check ON {schema}.output (check_at) WHERE check_at IS NOT NULL;
COMMENT ON TABLE {schema}.output IS 'The progress and the live output of jobs. Read them in the views jobs and output_items.';

CREATE VIEW {schema}.output_items AS
  SELECT o.job_id, o.run_no, CASE o.after_run WHEN o.run_no THEN o.after_no ELSE 0 END + i.nth AS item_no, o.at, i.step, i.value
  FROM {schema}.output o,
    ROWS FROM (json_array_elements(o.items), json_array_elements_text(o.steps)) WITH ORDINALITY i (value, step, nth);
COMMENT ON VIEW {schema}.output_items IS 'What jobs have emitted. Each run numbers its items from 1, so a missing number is a gap.';

CREATE INDEX once_job ON {schema}.once (job_id);

ALTER TABLE {schema}.kind_state ADD laneless_job bigint, ADD laneless_at timestamptz;

-- Output is a part of its job. A role may do with it what it may do with finished jobs, and a reader of the view jobs may read it.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  held record;
BEGIN
  FOR held IN
    SELECT a.privilege_type AS what, m.heir, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC') AS who
    FROM (VALUES ('finished', 'output'), ('jobs', 'output_items')) m (model, heir), pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = m.model AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.%I TO %s', held.what, home, held.heir, held.who);
  END LOOP;
END
$venturi_roles$;

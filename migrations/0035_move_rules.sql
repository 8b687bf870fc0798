-- Safe before the new code. Programs of schema 31 still read `shared_rule` and the unused columns of `kind_state`, so these stay.

-- Heartbeats and declarations then wait before they enter a function whose helpers this step drops.
LOCK TABLE {schema}.worker;

DROP TRIGGER limits_undone ON {schema}.limits;
DROP TRIGGER rules_stored ON {schema}.limits;
DROP TRIGGER cooldown_begins ON {schema}.lane;
DROP TRIGGER cooldown_undone ON {schema}.lane;
DROP TRIGGER rules_stored ON {schema}.lane;
DROP TRIGGER cooldown_undone ON {schema}.kind_state;
DROP TRIGGER rules_stored ON {schema}.kind_state;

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
DROP INDEX {schema}.shared_rule_undone;
UPDATE {schema}.kind_state SET next_lane = NULL, next_names = NULL WHERE next_lane IS NOT NULL OR next_names IS NOT NULL;

COMMENT ON TABLE {schema}.shared_rule IS 'Empty. Programs of schema 31 read it';
COMMENT ON COLUMN {schema}.kind_state.is_parting IS 'A name of its kind is withdrawn, and stays until heartbeats have moved its limits and cooldowns';
COMMENT ON COLUMN {schema}.kind_state.relatives IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.next_names IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.next_lane IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.walked_at IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.used_at IS 'Unused';

-- Copies of rules.
DROP FUNCTION IF EXISTS {schema}.rule_undone();
DROP FUNCTION IF EXISTS {schema}.rule_undone_on_node();
DROP FUNCTION IF EXISTS {schema}.rule_stored();
DROP FUNCTION IF EXISTS {schema}.rule_stored_on_node();
DROP FUNCTION IF EXISTS {schema}.cooldown_begins();
DROP FUNCTION IF EXISTS {schema}.cooldown_begins_on_node();
DROP FUNCTION IF EXISTS {schema}.would_mix_kinds(text[], text[]);
DROP FUNCTION IF EXISTS {schema}.would_mix_kinds_on_node(text[], text[]);
DROP FUNCTION IF EXISTS {schema}.store_kind_names(text[]);
DROP FUNCTION IF EXISTS {schema}.store_kind_names_on_node(text[]);
DROP FUNCTION IF EXISTS {schema}.join_kinds(text[], boolean);
DROP FUNCTION IF EXISTS {schema}.join_kinds_on_node(text[], boolean);
DROP FUNCTION IF EXISTS {schema}.rules_under(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.rules_under_on_node(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.inherit_limits(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.inherit_limits_on_node(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.inherit_cooldowns(text[], text, text, text);
DROP FUNCTION IF EXISTS {schema}.inherit_cooldowns_on_node(text[], text, text, text);
DROP FUNCTION IF EXISTS {schema}.remember_rules(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.remember_rules_on_node(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.drop_undone_rules(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.drop_undone_rules_on_node(text[], text, text);
DROP FUNCTION IF EXISTS {schema}.last_use(text[]);
DROP FUNCTION IF EXISTS {schema}.last_use_on_node(text[]);
DROP FUNCTION IF EXISTS {schema}.end_of_step(text[], boolean, text);
DROP FUNCTION IF EXISTS {schema}.end_of_step_on_node(text[], boolean, text);
DROP FUNCTION IF EXISTS {schema}.walk_one_step(text[]);
DROP FUNCTION IF EXISTS {schema}.walk_one_step_on_node(text[]);
DROP FUNCTION IF EXISTS {schema}.start_walk(text[], boolean);
DROP FUNCTION IF EXISTS {schema}.start_walk_on_node(text[], boolean);
DROP FUNCTION IF EXISTS {schema}.continue_walks(text[]);
DROP FUNCTION IF EXISTS {schema}.continue_walks_on_node(text[]);

-- The claims of versions 14 to 25, which were never released.
DROP FUNCTION IF EXISTS {schema}.claim_jobs(text, double precision[], {schema}.claim_request, text, boolean, text[], text[]);
DROP FUNCTION IF EXISTS {schema}.claim_jobs_on_node(text, double precision[], {schema}.claim_request, text, boolean, text[], text[]);
DROP FUNCTION IF EXISTS {schema}.claim_by_turns(text, double precision[], {schema}.claim_request, text, boolean, text[], text[], double precision);
DROP FUNCTION IF EXISTS {schema}.claim_by_turns_on_node(text, double precision[], {schema}.claim_request, text, boolean, text[], text[], double precision);

-- Waiting for bursts of changes. take_changes comes back with other results.
DROP FUNCTION IF EXISTS {schema}.drop_repeated_changes({schema}.claim_queue, {schema}.held_lane[], bigint);
DROP FUNCTION IF EXISTS {schema}.drop_repeated_changes_on_node({schema}.claim_queue, {schema}.held_lane[], bigint);
DROP FUNCTION IF EXISTS {schema}.take_repeated_changes({schema}.claim_queue, {schema}.held_lane[], int);
DROP FUNCTION IF EXISTS {schema}.take_repeated_changes_on_node({schema}.claim_queue, {schema}.held_lane[], int);
DROP FUNCTION IF EXISTS {schema}.flood_key({schema}.claim_queue, timestamptz);
DROP FUNCTION IF EXISTS {schema}.flood_key_on_node({schema}.claim_queue, timestamptz);
DROP FUNCTION IF EXISTS {schema}.meets_flood({schema}.claim_queue, timestamptz);
DROP FUNCTION IF EXISTS {schema}.meets_flood_on_node({schema}.claim_queue, timestamptz);
DROP FUNCTION IF EXISTS {schema}.may_hide_turn({schema}.claim_queue, {schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.may_hide_turn_on_node({schema}.claim_queue, {schema}.held_lane[]);
DROP FUNCTION IF EXISTS {schema}.waits_for_flood({schema}.claim_queue, boolean, int, int);
DROP FUNCTION IF EXISTS {schema}.waits_for_flood_on_node({schema}.claim_queue, boolean, int, int);
DROP FUNCTION IF EXISTS {schema}.reach_into_floods({schema}.held_lane[], {schema}.claim_queue[]);
DROP FUNCTION IF EXISTS {schema}.reach_into_floods_on_node({schema}.held_lane[], {schema}.claim_queue[]);
DROP FUNCTION IF EXISTS {schema}.take_changes({schema}.claim_queue, int);
DROP FUNCTION IF EXISTS {schema}.take_changes_on_node({schema}.claim_queue, int);

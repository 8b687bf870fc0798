-- Safe before the new code. The heartbeats of older workers continue walks, too.

ALTER TABLE {schema}.kind_state
  ADD COLUMN relatives text[] COLLATE "C", ADD COLUMN is_parting boolean NOT NULL DEFAULT false,
  ADD COLUMN next_names text[] COLLATE "C", ADD COLUMN next_lane text COLLATE "C", ADD COLUMN walked_at timestamptz;
COMMENT ON COLUMN {schema}.kind_state.relatives IS 'All names that renames have ever connected with this one';
COMMENT ON COLUMN {schema}.kind_state.is_parting IS 'A name is withdrawn. It stays until the walk has copied the limits and cooldowns';
COMMENT ON COLUMN {schema}.kind_state.next_names IS 'The names of its kind after that walk';
COMMENT ON COLUMN {schema}.kind_state.next_lane IS 'Where the walk through the limits and cooldowns continues. NULL: there is none';
COMMENT ON COLUMN {schema}.kind_state.walked_at IS 'When the last step of a walk has ended';

-- lanes/shared_rules.sql replaces both functions.
CREATE FUNCTION {schema}.cooldown_begins() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE TRIGGER cooldown_begins BEFORE INSERT ON {schema}.lane FOR EACH ROW
  WHEN (NEW.cools_until IS NOT NULL AND current_setting('venturi.declaring', true) IS DISTINCT FROM 'inherited')
  EXECUTE FUNCTION {schema}.cooldown_begins();
-- Triggers fire by name. Before this one, limits_changed waits for a step, and rules_changed renews `changed_at`.
CREATE FUNCTION {schema}.rule_stored() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER rules_stored AFTER INSERT OR UPDATE ON {schema}.limits FOR EACH ROW
  WHEN (NOT NEW.declared AND current_setting('venturi.declaring', true) IS DISTINCT FROM 'inherited') EXECUTE FUNCTION {schema}.rule_stored();
CREATE TRIGGER rules_stored AFTER INSERT OR UPDATE OF cools_until ON {schema}.lane FOR EACH ROW
  WHEN (NEW.cools_until IS NOT NULL AND current_setting('venturi.declaring', true) IS DISTINCT FROM 'inherited') EXECUTE FUNCTION {schema}.rule_stored();
CREATE TRIGGER rules_stored AFTER UPDATE OF cools_until ON {schema}.kind_state FOR EACH ROW
  WHEN (NEW.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.rule_stored();

-- Migration 28 has passed the rules of a withdrawn name on only through one rename. A rule is undone if the newest name lacks it.
INSERT INTO {schema}.shared_rule (kind, lane, changed_at, cools_until, is_undone)
WITH RECURSIVE heir (origin, kind, since) AS (
  SELECT s.kind, unnest(s.parted_from), s.parted_at FROM {schema}.kind_state s
  UNION
  SELECT h.origin, unnest(s.parted_from), s.parted_at FROM heir h JOIN {schema}.kind_state s ON s.kind = h.kind AND s.parted_at > h.since),
held AS (
  SELECT l.kind, l.lane, l.changed_at, timestamptz '-infinity' AS cools_until FROM {schema}.limits l WHERE NOT l.declared
  UNION ALL
  SELECT c.kind, c.lane, '-infinity', c.cools_until FROM {schema}.lane c WHERE c.cools_until = c.shared_cooldown
  UNION ALL
  SELECT k.kind, '', '-infinity', k.cools_until FROM {schema}.kind_state k WHERE k.cools_until = k.shared_cooldown)
SELECT DISTINCT h.kind, r.lane, r.changed_at, r.cools_until, s.parted_at IS NULL AND s.used_at IS NOT DISTINCT FROM '-infinity' AND CASE
  WHEN r.cools_until = '-infinity' THEN NOT EXISTS (SELECT FROM {schema}.limits l WHERE l.kind = h.kind AND l.lane = r.lane AND NOT l.declared)
  WHEN r.lane = '' THEN coalesce(s.cools_until, '-infinity') < r.cools_until
  ELSE NOT EXISTS (SELECT FROM {schema}.lane c WHERE c.kind = h.kind AND c.lane = r.lane AND coalesce(c.cools_until, '-infinity') >= r.cools_until) END
FROM heir h JOIN {schema}.kind_state s ON s.kind = h.kind JOIN {schema}.kind_state o ON o.kind = h.origin AND o.parted_at < h.since
JOIN held r ON r.kind = o.kind AND r.changed_at <= o.parted_at
ON CONFLICT DO NOTHING;

UPDATE {schema}.kind_state s SET relatives = r.names FROM (
  WITH RECURSIVE together (names) AS (
    SELECT s.names || s.parted_from FROM {schema}.kind_state s
    UNION
    SELECT array_agg(r.kind) FROM {schema}.shared_rule r GROUP BY r.lane, r.changed_at, r.cools_until),
  related (kind, other) AS (
    SELECT n.kind, n.kind FROM together t, unnest(t.names) n (kind)
    UNION
    SELECT r.kind, unnest(t.names) FROM related r JOIN together t ON r.other = ANY (t.names))
  SELECT r.kind, array_agg(r.other ORDER BY r.other) FROM related r GROUP BY 1) r (kind, names)
WHERE s.kind = r.kind;

-- Schema 27 did not ask which name is in use. If only another one has workers, the rule is in doubt, and stays.
UPDATE {schema}.shared_rule r SET is_undone = false FROM {schema}.kind_state s
WHERE s.kind = r.kind AND r.is_undone AND s.used_at = '-infinity'
  AND EXISTS (SELECT FROM {schema}.kind_state p WHERE s.kind = ANY (p.parted_from))
  AND EXISTS (SELECT FROM {schema}.worker w WHERE w.kinds && s.relatives)
  AND NOT EXISTS (SELECT FROM {schema}.worker w WHERE w.kinds && (s.names || s.kind));

-- No rule is undone that the kind still has.
UPDATE {schema}.shared_rule r SET is_undone = false FROM {schema}.kind_state s
WHERE s.kind = r.kind AND r.is_undone AND (
  r.lane = '' AND r.cools_until = s.cools_until
  OR EXISTS (SELECT FROM {schema}.limits l WHERE l.kind = ANY (s.names || s.kind) AND l.lane = r.lane AND NOT l.declared AND l.changed_at = r.changed_at)
  OR EXISTS (SELECT FROM {schema}.lane c WHERE c.kind = ANY (s.names || s.kind) AND c.lane = r.lane AND c.cools_until IS NOT DISTINCT FROM r.cools_until));

DROP INDEX {schema}.shared_rule_copies;
CREATE INDEX shared_rule_undone ON {schema}.shared_rule (kind, lane) WHERE is_undone;
DROP FUNCTION IF EXISTS {schema}.inherit_rules(text[]);
DROP FUNCTION IF EXISTS {schema}.inherit_rules_on_node(text[]);
DROP FUNCTION IF EXISTS {schema}.remember_rules(text[]);
DROP FUNCTION IF EXISTS {schema}.remember_rules_on_node(text[]);
DROP FUNCTION IF EXISTS {schema}.rules_under(text[]);
DROP FUNCTION IF EXISTS {schema}.rules_under_on_node(text[]);
DROP FUNCTION IF EXISTS {schema}.drop_undone_rules(text[]);
DROP FUNCTION IF EXISTS {schema}.drop_undone_rules_on_node(text[]);

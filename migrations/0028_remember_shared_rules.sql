-- Safe before the new code. Only the functions use the table and the column.

CREATE TABLE {schema}.shared_rule (
  kind        text COLLATE "C" NOT NULL,
  lane        text COLLATE "C" NOT NULL,
  changed_at  timestamptz NOT NULL,
  cools_until timestamptz NOT NULL,
  is_undone   boolean NOT NULL,
  PRIMARY KEY (kind, lane, changed_at, cools_until)
);
CREATE INDEX shared_rule_copies ON {schema}.shared_rule (lane);
ALTER TABLE {schema}.kind_state ADD COLUMN used_at timestamptz;

COMMENT ON TABLE {schema}.shared_rule IS 'Limits and cooldowns that a name has had, and of which other names may have copies';
COMMENT ON COLUMN {schema}.shared_rule.changed_at IS 'Identifies limits. It is -infinity for a cooldown';
COMMENT ON COLUMN {schema}.shared_rule.cools_until IS 'Identifies a cooldown. It is -infinity for limits';
COMMENT ON COLUMN {schema}.kind_state.used_at IS 'The latest start of a removed worker. Only for a kind that has or had other names';
COMMENT ON COLUMN {schema}.kind_state.parted_from IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.parted_at IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.shared_cooldown IS 'Unused';
COMMENT ON COLUMN {schema}.lane.shared_cooldown IS 'Unused';

CREATE TRIGGER limits_deleted AFTER DELETE ON {schema}.limits FOR EACH STATEMENT EXECUTE FUNCTION {schema}.limits_changed();

-- lanes/shared_rules.sql replaces it.
CREATE FUNCTION {schema}.rule_undone() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TRIGGER limits_undone AFTER DELETE ON {schema}.limits
  FOR EACH ROW WHEN (NOT OLD.declared) EXECUTE FUNCTION {schema}.rule_undone();
CREATE TRIGGER cooldown_undone AFTER UPDATE OF cools_until OR DELETE ON {schema}.lane
  FOR EACH ROW WHEN (OLD.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.rule_undone();
CREATE TRIGGER cooldown_undone AFTER UPDATE OF cools_until ON {schema}.kind_state
  FOR EACH ROW WHEN (OLD.cools_until IS NOT NULL) EXECUTE FUNCTION {schema}.rule_undone();

INSERT INTO {schema}.shared_rule (kind, lane, changed_at, cools_until, is_undone)
SELECT DISTINCT unnest(s.parted_from), r.lane, r.changed_at, r.cools_until, false
FROM {schema}.kind_state s JOIN (
  SELECT l.kind, l.lane, l.changed_at, timestamptz '-infinity' AS cools_until FROM {schema}.limits l WHERE NOT l.declared
  UNION ALL
  SELECT c.kind, c.lane, '-infinity', c.shared_cooldown FROM {schema}.lane c WHERE c.cools_until = c.shared_cooldown
  UNION ALL
  SELECT k.kind, '', '-infinity', k.shared_cooldown FROM {schema}.kind_state k WHERE k.cools_until = k.shared_cooldown
) r ON r.kind = s.kind AND r.changed_at <= s.parted_at;

-- Schema 27 takes a rule as undone if the newest name lacks it.
UPDATE {schema}.shared_rule r SET is_undone = true
WHERE r.kind IN (SELECT s.kind FROM {schema}.kind_state s WHERE s.parted_at IS NULL) AND CASE
  WHEN r.cools_until = '-infinity' THEN NOT EXISTS (SELECT FROM {schema}.limits l WHERE l.kind = r.kind AND l.lane = r.lane AND NOT l.declared)
  WHEN r.lane = '' THEN NOT EXISTS (SELECT FROM {schema}.kind_state k WHERE k.kind = r.kind AND k.cools_until >= r.cools_until)
  ELSE NOT EXISTS (SELECT FROM {schema}.lane c WHERE c.kind = r.kind AND c.lane = r.lane AND c.cools_until >= r.cools_until) END;

UPDATE {schema}.kind_state s SET used_at = '-infinity' WHERE s.kind IN (SELECT unnest(p.parted_from) FROM {schema}.kind_state p);

DROP FUNCTION IF EXISTS {schema}.drop_undone_rules(text, text, timestamptz);
DROP FUNCTION IF EXISTS {schema}.drop_undone_rules_on_node(text, text, timestamptz);

-- A role may do with the new table what it may do with `declaration`.
DO LANGUAGE plpgsql $venturi_roles$
DECLARE
  home CONSTANT regnamespace := pg_catalog.to_regnamespace(E'{schema_in_text}');
  what text;
  who  text;
BEGIN
  FOR what, who IN
    SELECT a.privilege_type, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC')
    FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
    WHERE c.relnamespace = home AND c.relname = 'declaration' AND a.grantee <> c.relowner
  LOOP
    EXECUTE format('GRANT %s ON %s.shared_rule TO %s', what, home, who);
  END LOOP;
END
$venturi_roles$;

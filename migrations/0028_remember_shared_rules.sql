-- Safe before the new code. Only the functions use the table and the column.

CREATE TABLE {schema}.shared_rule (
  kind        text COLLATE "C" NOT NULL,
  lane        text COLLATE "C" NOT NULL,
  changed_at  timestamptz NOT NULL,
  cools_until timestamptz NOT NULL,
  PRIMARY KEY (kind, lane, changed_at, cools_until)
);
ALTER TABLE {schema}.kind_state ADD COLUMN used_at timestamptz;

COMMENT ON TABLE {schema}.shared_rule IS 'Limits and cooldowns that a name has had, and of which other names may have copies';
COMMENT ON COLUMN {schema}.shared_rule.changed_at IS 'Identifies limits. It is -infinity for a cooldown';
COMMENT ON COLUMN {schema}.shared_rule.cools_until IS 'Identifies a cooldown. It is -infinity for limits';
COMMENT ON COLUMN {schema}.kind_state.used_at IS 'When a worker of the kind last came or went. NULL: it never had another name';
COMMENT ON COLUMN {schema}.kind_state.parted_from IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.parted_at IS 'Unused';
COMMENT ON COLUMN {schema}.kind_state.shared_cooldown IS 'Unused';
COMMENT ON COLUMN {schema}.lane.shared_cooldown IS 'Unused';

INSERT INTO {schema}.shared_rule (kind, lane, changed_at, cools_until)
SELECT DISTINCT unnest(s.parted_from), r.lane, r.changed_at, r.cools_until
FROM {schema}.kind_state s JOIN (
  SELECT l.kind, l.lane, l.changed_at, timestamptz '-infinity' AS cools_until FROM {schema}.limits l WHERE NOT l.declared
  UNION ALL
  SELECT c.kind, c.lane, '-infinity', c.shared_cooldown FROM {schema}.lane c WHERE c.cools_until = c.shared_cooldown
  UNION ALL
  SELECT k.kind, '', '-infinity', k.shared_cooldown FROM {schema}.kind_state k WHERE k.cools_until = k.shared_cooldown
) r ON r.kind = s.kind AND r.changed_at <= s.parted_at;

UPDATE {schema}.kind_state SET used_at = parted_at WHERE parted_at IS NOT NULL AND names IS NULL;
UPDATE {schema}.kind_state s SET used_at = now()
WHERE s.used_at IS NULL AND (s.names IS NOT NULL OR s.kind IN (SELECT p.parted_from[1] FROM {schema}.kind_state p));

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

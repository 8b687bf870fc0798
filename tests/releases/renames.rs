//! The upgrade of kinds that the functions of schema 31 have renamed.

use super::frozen::Frozen;

/// A limit and a cooldown for the kind `old`, and each of them for two of its lanes.
const RULES: &str = "
    INSERT INTO limits (kind, lane, per_lane) VALUES ('old', '', 1), ('old', 'kept', 2), ('old', 'removed', 3);
    INSERT INTO lane (kind, lane, cools_until) SELECT 'old', unnest('{kept,removed}'::text[]), now() + '1 h';
    UPDATE kind_state SET cools_until = now() + '1 h' WHERE kind = 'old'";
const REMOVE: &str = "SELECT reset_limits('new', 'removed'), lift_cooldown('new', 'removed')";
const ALL: [&str; 6] =
    ["(cooldown:)", "(cooldown:kept)", "(cooldown:removed)", "(limit:)", "(limit:kept)", "(limit:removed)"];
const KEPT: [&str; 4] = ["(cooldown:)", "(cooldown:kept)", "(limit:)", "(limit:kept)"];

/// More rules than schema 31 copies in one step. Their lanes come before the others.
const MANY_RULES: &str = "INSERT INTO limits (kind, lane, per_lane) SELECT 'old', generate_series(1, 250), 1";
const ONE_STEP: &str = "SELECT walk_one_step('{new,old}')";

/// Schema 31, after `old` has got its rules and the name `new`.
fn renamed() -> Frozen {
    let mut frozen = Frozen::of(31);
    frozen.run("SET search_path = pg_catalog, frozen_schema");
    deploy(&mut frozen, "{old}");
    frozen.run(RULES);
    deploy(&mut frozen, "{new,old}");
    frozen
}

fn stop(frozen: &mut Frozen) {
    frozen.run("UPDATE worker SET expires_at = '-infinity', remove_at = '-infinity'; SELECT expire_workers(false)");
}

/// Replaces all workers by one that declares these names.
fn deploy(frozen: &mut Frozen, names: &str) {
    stop(frozen);
    frozen.run(&format!(
        "INSERT INTO worker (name, version, kinds, expires_at) VALUES ('w', '1', '{names}', now() + '1 h');
         INSERT INTO declaration (kind, worker, names, lane_burst, kind_burst, ordered, stops)
         SELECT unnest('{names}'::text[]), 'w', '{names}', 1, 1, false, false;
         SELECT apply_declarations('{names}')"
    ));
}

/// The rows of killed workers stay, and tell the upgrade which names were in use.
fn upgrade(frozen: &mut Frozen) {
    frozen.let_workers_expire();
    frozen.migrate();
}

/// Those of `RULES` that apply to this name.
fn rules(frozen: &mut Frozen, name: &str) -> Vec<String> {
    Vec::from_iter(frozen.rows(&format!(
        "SELECT 'limit:' || lane FROM limits WHERE kind = ANY (names_of('{name}')) AND lane !~ '[0-9]'
         UNION SELECT 'cooldown:' || lane FROM lane WHERE kind = ANY (names_of('{name}')) AND cools_until > now()
         UNION SELECT 'cooldown:' FROM kind_state WHERE kind = '{name}' AND cools_until > now()"
    )))
}

#[test]
fn a_kind_keeps_its_rules_and_its_withdrawn_name_loses_the_copies() {
    for is_stopped in [false, true] {
        let mut frozen = renamed();
        deploy(&mut frozen, "{new}");
        frozen.run(REMOVE);
        if is_stopped {
            stop(&mut frozen);
        }
        assert_eq!(rules(&mut frozen, "old"), ALL);
        upgrade(&mut frozen);
        assert_eq!(rules(&mut frozen, "new"), KEPT);
        assert_eq!(rules(&mut frozen, "old"), [""; 0]);
    }
}

#[test]
fn a_withdrawn_name_that_has_had_workers_again_keeps_its_rules() {
    for is_stopped in [false, true] {
        let mut frozen = renamed();
        deploy(&mut frozen, "{new}");
        frozen.run(REMOVE);
        deploy(&mut frozen, "{old}");
        if is_stopped {
            deploy(&mut frozen, "{new}");
        }
        upgrade(&mut frozen);
        assert_eq!(rules(&mut frozen, "new"), KEPT);
        assert_eq!(rules(&mut frozen, "old"), ALL);
    }
}

#[test]
fn a_withdrawal_that_has_copied_some_rules_ends_with_all_of_them() {
    let mut frozen = renamed();
    frozen.run(MANY_RULES);
    deploy(&mut frozen, "{new}");
    frozen.run(ONE_STEP);
    upgrade(&mut frozen);
    let heartbeat = "UPDATE frozen_schema.worker SET seen_at = now(), expires_at = now() + '1 h';
        SELECT frozen_schema.expire_workers(false)";
    frozen.run_as("worker", heartbeat);
    assert_eq!(rules(&mut frozen, "new"), ALL);
    assert_eq!(rules(&mut frozen, "old"), [""; 0]);
    assert_eq!(frozen.rows("SELECT lane FROM limits WHERE kind = 'new' AND lane ~ '[0-9]'").len(), 250);
}

#[test]
fn a_copy_of_a_removed_rule_that_a_join_has_yet_to_drop_does_not_come_back() {
    let mut frozen = renamed();
    frozen.run(MANY_RULES);
    deploy(&mut frozen, "{new}");
    frozen.run(&format!("{ONE_STEP} FROM generate_series(1, 5); SELECT apply_declarations('{{new}}')"));
    frozen.run(REMOVE);
    deploy(&mut frozen, "{new,old}");
    assert_eq!(rules(&mut frozen, "new"), ALL);
    upgrade(&mut frozen);
    assert_eq!(rules(&mut frozen, "new"), KEPT);
}

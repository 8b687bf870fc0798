//! Renames of kinds that have too many rules for one statement.

use super::*;
use crate::features::cooldown::queries::ListCooldowns;
use crate::sql::tests::{heartbeat, try_ask};

/// Prefixes for the many lanes. They decide if the first step of a walk reaches the lanes `x` and `y`.
const BEFORE: &str = "a";
const BEHIND: &str = "z";

const ONE_STEP: &str = "BEGIN; SET LOCAL search_path = pg_catalog, {schema};
    SELECT walk_one_step(s.names) FROM kind_state s WHERE s.kind = s.names[1] AND s.next_lane = ''; COMMIT";

impl Deployments {
    /// Only `a` has run. It has a limit or a cooldown in each of 220 lanes.
    fn large(prefix: &str) -> Self {
        let mut it = Self::after("a");
        let rows = |first, value| {
            Vec::from_iter((first..220).step_by(2).map(|nth| format!("('a', '{prefix}{nth}', {value})"))).join(", ")
        };
        it.db.run(&format!("INSERT INTO {{schema}}.limits (kind, lane, per_lane) VALUES {}", rows(0, "1")));
        it.db.run(&format!(
            "INSERT INTO {{schema}}.lane (kind, lane, cools_until) VALUES {}",
            rows(1, "now() + '30 min'")
        ));
        it
    }

    /// Walks rest until the step `=`, which ends them. `>` lets them make one step.
    pub(super) fn play(&mut self, history: &'static str) {
        for step in history.split(' ') {
            self.db.run("UPDATE {schema}.kind_state SET walked_at = now()");
            if step == "=" {
                self.steps.push(step);
                assert!((0..50).any(|_| !self.walks_on()));
            } else if step == ">" {
                self.steps.push(step);
                self.db.run(ONE_STEP);
            } else {
                self.step(step);
            }
        }
    }

    fn walks_on(&mut self) -> bool {
        self.db.run("UPDATE {schema}.kind_state SET walked_at = NULL WHERE walked_at IS NOT NULL");
        self.db.ask(heartbeat(&self.workers[0])).again_in.is_some()
    }

    /// Counts the four rules of the step `+`, as an operator sees them.
    fn assert_listed(&mut self, name: &str, expected: usize) {
        let names = self.names(name);
        let limits = self.db.ask(ListLimits).into_iter().map(|it| (it.kind, it.lane, true));
        let cooldowns = self.db.ask(ListCooldowns).into_iter().map(|it| (it.kind, it.lane, false));
        let rules: std::collections::BTreeSet<_> = (limits.chain(cooldowns))
            .filter(|(kind, lane, _)| names.contains(kind) && lane.as_ref().is_none_or(|it| it.len() == 1))
            .map(|(_, lane, is_limit)| (lane, is_limit))
            .collect();
        assert_eq!(rules.len(), expected, "{}", self.steps.join(" "));
        assert_eq!(self.db.ask(LimitsFor { kind: name.into(), lane: "x".into() }).len(), expected / 2);
    }
}

#[test]
fn names_part_only_when_heartbeats_have_copied_all_rules() {
    for prefix in [BEFORE, BEHIND] {
        let mut it = Deployments::large(prefix);
        it.play("ba b > +a");
        assert_eq!(it.names("b"), "ba");
        it.play("=");
        assert_eq!(it.names("b"), "b");
        it.assert_rules("a", 224);
        it.assert_rules("b", 224);
        it.play("/b ba =");
        it.assert_rules("b", 220);
    }
}

#[test]
fn a_name_joins_at_once_while_another_parts() {
    let mut it = Deployments::large(BEFORE);
    it.play("ba . cb");
    assert_eq!(it.names("c"), "cba");
    it.play("&a cba =");
    assert_eq!(it.names("c"), "cba");
    it.play("cb =");
    assert_eq!((it.names("c"), it.names("a")), ("cb".into(), "a".into()));
    it.assert_rules("c", 220);
}

#[test]
fn a_rollback_during_a_walk_undoes_no_withdrawal() {
    for (history, names) in [
        ("ba b a =", ["a", "b"]),
        ("cba cb a =", ["a", "cb"]),
        ("cba cb b =", ["a", "cb"]),
        ("ba b ba a =", ["ba", "ba"]),
    ] {
        let mut it = Deployments::large(BEFORE);
        it.play(history);
        assert_eq!([it.names("a"), it.names("b")], names, "{history}");
    }
}

#[test]
fn another_kind_gets_a_name_only_after_it_has_parted() {
    for history in ["ba b &ca +c", "ba b +c . ca", "ba +c . ca &b"] {
        let mut it = Deployments::large(BEFORE);
        it.play(history);
        assert_eq!(it.names("c"), "c", "{history}");
        it.play("=");
        assert_eq!(it.names("c"), "ca");
        it.assert_rules("b", 220);
        it.assert_rules("c", 224);
    }
}

#[test]
fn calls_under_a_name_that_waits_for_its_join_name_the_former_one() {
    let mut it = Deployments::large(BEFORE);
    it.play("+a ba b &a &cb");
    let set = SetLimits { kind: "c".into(), lane: String::new(), limits: Limits::none().in_all(40) };
    let refusal = try_ask(&mut it.db.client, &it.db.texts, &set).unwrap_err();
    assert!(refusal.as_db_error().unwrap().message().contains(r#"has not joined "b" yet"#), "{refusal:?}");
    assert_eq!(refusal.code().unwrap().code(), "22023");
    it.play("/b = /c");
    it.assert_listed("c", 0);
}

#[test]
fn a_worker_that_waits_for_its_join_keeps_no_copy_in_use() {
    for (history, name) in [("+a ba b = cb c ba /b =", "b"), ("+a cba c = ba . b cb /b =", "c")] {
        let mut it = Deployments::large(BEFORE);
        it.play(history);
        it.assert_rules(name, 220);
    }
}

#[test]
fn a_worker_that_leaves_has_no_walk_to_begin() {
    let mut it = Deployments::large(BEFORE);
    it.play("ba &b");
    it.stop_all_but(1);
    assert!(it.db.value::<bool>("SELECT bool_and(is_parting) FROM {schema}.kind_state"));
    assert_eq!(it.db.value::<i64>("SELECT count(*) FROM {schema}.limits WHERE kind = 'b'"), 0);
}

#[test]
fn cooldowns_and_lifts_behind_a_walk_never_deadlock() {
    let mut it = Deployments::large(BEHIND);
    it.play("ba b >");
    thread::scope(|scope| {
        for kind in ["a", "b"] {
            let (mut client, texts) = (session(), &it.db.texts);
            client.batch_execute("SET lock_timeout = 0").unwrap();
            scope.spawn(move || {
                for _ in 0..100 {
                    ask(
                        &mut client,
                        texts,
                        &CoolDown(vec![NewCooldown { kind, lane: Some("y".into()), time: 600 * SECOND }]),
                    );
                    ask(&mut client, texts, &LiftCooldown::new(kind, Some("y")).unwrap());
                }
            });
        }
    });
    it.assert_listed("b", 0);
}

#[test]
fn rules_that_are_stored_behind_a_walk_are_copied_at_once() {
    let mut it = Deployments::large(BEHIND);
    it.play("ba b > +b");
    let copies =
        "SELECT (SELECT count(*) FROM {schema}.limits WHERE lane = 'x') + count(*) FROM {schema}.lane WHERE lane = 'y'";
    assert_eq!(it.db.value::<i64>(copies), 4);
}

#[test]
fn a_call_during_a_deployment_is_not_missed_by_the_walk() {
    let mut it = Deployments::large(BEHIND);
    it.play("ba .");
    during(&mut it, &["b"], CoolDown(vec![NewCooldown { kind: "a", lane: Some("y".into()), time: 3_600 * SECOND }]));
    it.play("b =");
    it.assert_rules("b", 221);
}

#[test]
fn a_cooldown_during_a_walk_neither_waits_for_a_reset_nor_undoes_it() {
    let (mut it, mut other) = (Deployments::large(BEHIND), session());
    it.play("+a ba b >");
    other.batch_execute("BEGIN").unwrap();
    ask_inside(&mut other, &it.db.texts, &ResetLimits { kind: "b".into(), lane: "x".into() }).unwrap();
    it.db.ask(CoolDown(vec![NewCooldown { kind: "b", lane: Some("x".into()), time: 3_600 * SECOND }]));
    other.batch_execute("COMMIT").unwrap();
    it.play("=");
    it.assert_rules("a", 224);
    it.assert_rules("b", 224);
}

#[test]
fn a_copy_that_has_yet_to_be_dropped_holds_no_job_back() {
    let mut it = Deployments::large(BEFORE);
    it.play("+a ba b = /b ba");
    it.assert_rules("a", 222);
    it.assert_listed("a", 0);
    it.db.enqueue(vec![in_lane("x"), in_lane("y")]);
    assert_eq!((0..30).flat_map(|_| it.db.start()).count(), 2);

    it.db.ask(CoolDown(vec![NewCooldown { kind: "a", lane: Some("y".into()), time: 600 * SECOND }]));
    it.play("=");
    assert!(
        it.db.value::<bool>("SELECT max(cools_until) < now() + interval '11 min' FROM {schema}.lane WHERE lane = 'y'")
    );
}

#[test]
fn a_walk_that_meets_a_lock_fails_no_heartbeat_and_no_declaration() {
    let (mut it, mut other) = (Deployments::large(BEFORE), session());
    it.play("ba b");
    it.db.run("UPDATE {schema}.kind_state SET walked_at = NULL");
    let schema: String = it.db.value("SELECT E'{schema_in_text}'");
    other
        .batch_execute(&format!("BEGIN; INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('a', '0', 1)"))
        .unwrap();
    assert!(it.walks_on());
    it.step("&b");
    assert_eq!(it.names("b"), "ba");
    other.batch_execute("COMMIT").unwrap();
    it.play("=");
    it.assert_rules("b", 221);
}

#[test]
fn no_deployment_during_a_walk_changes_the_rules() {
    let steps = ["a", "b", "c", "ba", "ab", "cb", "ca", "cba", "+a", "+b", "+c", "/a", "/b", "/c", "=", "=", ">", ">"];
    for (seed, prefix) in (0..).zip([BEFORE, BEHIND].repeat(3)) {
        let (mut dice, mut it, mut names, mut rules) = (Dice::scrambled(seed), Deployments::large(prefix), "a", 0);
        for _ in 0..70 {
            let step = dice.pick(&steps);
            match &step[..1] {
                "=" | ">" => {}
                _ if !step.contains(|name| names.contains(name)) => continue,
                "+" => rules = 4,
                "/" => rules = 0,
                _ => names = step,
            }
            it.play(step);
            let joined = it.names(&names[..1]);
            if !names.chars().all(|name| joined.contains(name)) {
                it.play("=");
            }
            it.assert_listed(&names[..1], rules);
        }
        it.play("= +a +b +c");
        it.assert_rules(&names[..1], 224);
    }
}

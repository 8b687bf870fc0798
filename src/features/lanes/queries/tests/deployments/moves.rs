//! Renames of kinds that have too many rules for one statement.

use super::*;
use crate::features::cooldown::queries::ListCooldowns;
use crate::sql::tests::{heartbeat, try_ask};

/// Prefixes for the many lanes. They decide if the first heartbeat moves the limit of the lane `x`.
const BEFORE: &str = "a";
const BEHIND: &str = "z";

/// The rules of a large kind. A heartbeat moves 500, so they need three.
const MANY: i64 = 1_100;

fn cool_down(kind: &'static str, lane: &str) -> CoolDown {
    let cooldown = NewCooldown { kind, lane: Some(lane.into()), time: 3_600 * SECOND };
    CoolDown { worker: ME.into(), rows: vec![(None, cooldown)] }
}

impl Deployments {
    /// Only `a` has run. Half of its many lanes have a limit, and the others a cooldown.
    fn large(prefix: &str) -> Self {
        let mut it = Self::after("a");
        // On Citus, an INSERT with a SELECT needs a two-phase commit, in which the triggers can't notify.
        let rows = |first: i64, rule: &str| {
            Vec::from_iter((first..=MANY).step_by(2).map(|nth| format!("('a', '{prefix}{nth}', {rule})"))).join(", ")
        };
        it.db.run(&format!("INSERT INTO {{schema}}.limits (kind, lane, per_lane) VALUES {}", rows(1, "1")));
        it.db.run(&format!(
            "INSERT INTO {{schema}}.lane (kind, lane, cools_until) VALUES {}",
            rows(2, "now() + '30 min'")
        ));
        it
    }

    /// The further step `=` sends heartbeats until all withdrawn names have parted.
    pub(super) fn play(&mut self, history: &'static str) {
        for step in history.split(' ') {
            if step == "=" {
                self.steps.push(step);
                assert!((0..50).any(|_| !self.heartbeat()), "{}", self.steps.join(" "));
            } else {
                self.step(step);
            }
        }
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
fn names_part_only_when_heartbeats_have_moved_all_rules() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    for prefix in [BEFORE, BEHIND] {
        let mut it = Deployments::large(prefix);
        it.play("ba b +a");
        assert_eq!(it.db.ask(heartbeat(&it.workers[0])).again_in, Some(Duration::ZERO));
        assert_eq!(it.names("b"), "ba");
        it.play("=");
        assert_eq!(it.names("b"), "b");
        it.assert_rules("a", 0);
        it.assert_rules("b", MANY + 4);
        it.play("/b ba =");
        it.assert_rules("b", MANY);
    }
}

#[test]
fn a_new_name_joins_when_a_withdrawn_one_has_parted() {
    let mut it = Deployments::large(BEFORE);
    it.play("ba . cb");
    assert_eq!(it.names("c"), "c");
    it.play("=");
    assert_eq!([it.names("c"), it.names("a")], ["cb", "a"]);
    it.assert_rules("c", MANY);
}

#[test]
fn a_rollback_during_a_move_keeps_all_rules() {
    for history in ["ba b a =", "ba b ba a =", "ba b . a ="] {
        let mut it = Deployments::large(BEFORE);
        it.play(history);
        assert_eq!(it.names("a"), "ba", "{history}");
        it.assert_rules("a", MANY);
    }
}

#[test]
fn another_kind_gets_a_name_only_after_it_has_parted() {
    let mut it = Deployments::large(BEFORE);
    it.play("ba b &ca +c");
    assert_eq!(it.names("c"), "c");
    it.play("=");
    assert_eq!(it.names("c"), "ca");
    it.assert_rules("b", MANY);
    it.assert_rules("c", 4);
}

#[test]
fn calls_under_a_name_that_waits_for_its_join_name_the_former_one() {
    let mut it = Deployments::large(BEFORE);
    it.play("+a ba b &a &cb");
    let set = SetLimits { kind: "c".into(), lane: String::new(), limits: Limits::none().in_all(40), replaces: false };
    let refusal = try_ask(&mut it.db.client, &it.db.texts, &set).unwrap_err();
    assert!(refusal.as_db_error().unwrap().message().contains(r#"has not joined "b" yet"#), "{refusal:?}");
    assert_eq!(refusal.code().unwrap().code(), "22023");
    it.play("/b = /c");
    it.assert_listed("c", 0);
}

#[test]
fn a_worker_that_leaves_moves_no_rule() {
    let mut it = Deployments::large(BEFORE);
    it.play("ba &b");
    it.stop_all_but(1);
    assert!(it.db.value::<bool>("SELECT bool_and(is_parting) FROM {schema}.kind_state"));
    assert_eq!(it.db.value::<i64>("SELECT count(*) FROM {schema}.limits WHERE kind = 'b'"), 0);
}

#[test]
fn cooldowns_and_lifts_during_a_move_never_deadlock() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let mut it = Deployments::large(BEHIND);
    it.play("ba b >");
    thread::scope(|scope| {
        for kind in ["a", "b"] {
            let (mut client, texts) = (session(), &it.db.texts);
            client.batch_execute("SET lock_timeout = 0").unwrap();
            scope.spawn(move || {
                for _ in 0..100 {
                    ask(&mut client, texts, &cool_down(kind, "y"));
                    ask(&mut client, texts, &LiftCooldown::new(kind, Some("y")).unwrap());
                }
            });
        }
        for _ in 0..10 {
            ask(&mut it.db.client, &it.db.texts, &heartbeat(&it.workers[0]));
        }
    });
    it.assert_listed("b", 0);
}

#[test]
fn a_call_during_a_deployment_is_not_missed_by_the_move() {
    test_support::not_on_citus!("it takes a lock on the coordinator that the node doesn't see");
    let mut it = Deployments::large(BEHIND);
    it.play("ba .");
    during(&mut it, &["b"], cool_down("a", "y"));
    it.play("b =");
    it.assert_rules("b", MANY + 1);
}

#[test]
fn a_cooldown_during_a_move_neither_waits_for_a_reset_nor_undoes_it() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let (mut it, mut other) = (Deployments::large(BEHIND), session());
    it.play("+a ba b >");
    other.batch_execute("BEGIN").unwrap();
    ask_inside(&mut other, &it.db.texts, &ResetLimits { kind: "b".into(), lane: "x".into() }).unwrap();
    it.db.ask(cool_down("b", "x"));
    other.batch_execute("COMMIT").unwrap();
    it.play("=");
    it.assert_rules("a", 0);
    it.assert_rules("b", MANY + 4);
}

#[test]
fn a_cooldown_that_is_extended_during_its_move_keeps_its_later_end() {
    test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
    let (mut it, mut other) = (Deployments::after("ba"), session());
    it.db.run("INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ('a', 'y', now() + '10 min')");
    let pid: i32 = it.db.value("SELECT pg_backend_pid()");
    other.batch_execute("BEGIN").unwrap();
    ask_inside(&mut other, &it.db.texts, &cool_down("a", "y")).unwrap();
    // A heartbeat would wait too briefly for a test.
    let sql = "SET LOCAL lock_timeout = 0; SET LOCAL search_path = pg_catalog, {schema}; SELECT move_rules('a', 'b')";
    thread::scope(|scope| {
        let mover = scope.spawn(|| it.db.run(sql));
        while !mover.is_finished() && other.query("SELECT unnest(pg_blocking_pids($1))", &[&pid]).unwrap().is_empty() {
            thread::sleep(SECOND / 200);
        }
        other.batch_execute("COMMIT").unwrap();
    });
    assert_eq!(it.db.value::<String>("SELECT kind FROM {schema}.lane WHERE cools_until > now() + '30 min'"), "b");
}

#[test]
fn a_move_that_meets_a_lock_fails_no_heartbeat_and_no_declaration() {
    let (mut it, mut other) = (Deployments::large(BEFORE), session());
    it.play("ba b");
    let schema: String = it.db.value("SELECT E'{schema_in_text}'");
    other
        .batch_execute(&format!("BEGIN; INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('a', '0', 1)"))
        .unwrap();
    assert!(it.heartbeat());
    it.step("&b");
    assert_eq!(it.names("b"), "ba");
    other.batch_execute("COMMIT").unwrap();
    it.play("=");
    it.assert_rules("b", MANY + 1);
}

/// The same steps in random orders.
mod repeats {
    use super::*;

    #[test]
    fn no_deployment_during_a_move_changes_the_rules() {
        test_support::not_on_citus!("it calls a function on the coordinator that is meant for the node");
        let steps =
            ["a", "b", "c", "ba", "ab", "cb", "ca", "cba", "+a", "+b", "+c", "/a", "/b", "/c", "=", "=", ">", ">"];
        for (seed, prefix) in (0..).zip([BEFORE, BEHIND]) {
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
            it.assert_rules(&names[..1], MANY + 4);
        }
    }
}

//! Limits and cooldowns, while deployments rename a kind and roll back.

mod moves;

use test_support::dice::Dice;

use super::*;
use crate::features::cooldown::queries::{CoolDown, LiftCooldown};
use crate::sql::tests::{Question, ask, session};

const SET: &str = "
    INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ($1, '', 0), ($1, 'x', 0)
    ON CONFLICT (kind, lane, declared) DO UPDATE SET changed_at = excluded.changed_at;
    INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ($1, 'y', now() + interval '1 h')
    ON CONFLICT (kind, lane) DO UPDATE SET cools_until = excluded.cools_until;
    INSERT INTO {schema}.kind_state (kind, cools_until) VALUES ($1, now() + interval '1 h')
    ON CONFLICT (kind) DO UPDATE SET cools_until = excluded.cools_until;
    UPDATE {schema}.kind_state SET cools_until = now() + interval '1 h' WHERE kind = ANY ($2)";
const UNDO: &str = "
    DELETE FROM {schema}.limits WHERE kind = ANY ($2);
    UPDATE {schema}.lane SET cools_until = NULL WHERE kind = ANY ($2);
    UPDATE {schema}.kind_state SET cools_until = NULL WHERE kind = ANY ($2)";
const COUNT: &str = "SELECT (SELECT count(DISTINCT lane) FROM {schema}.limits WHERE kind = ANY ($2))
    + (SELECT count(DISTINCT lane) FROM {schema}.lane WHERE kind = ANY ($2) AND cools_until IS NOT NULL)
    + (SELECT count(cools_until) FROM {schema}.kind_state WHERE kind = $1)";

/// Plays steps in which each letter is a name.
///
/// * `ba`: a rolling deployment of `b`, formerly `a`.
/// * `&a`: one more worker starts.
/// * `.`: all workers stop.
/// * `!`: all workers expire.
/// * `+a`: two limits and two cooldowns are set.
/// * `-a`: they are reset and lifted.
/// * `/a`: the same through the calls, instead of by hand.
/// * `^`: the newest worker is killed, and stays listed.
/// * `>`: each worker sends a heartbeat. A rolling deployment ends with this step.
struct Deployments {
    db: Db,
    workers: Vec<String>,
    steps: Vec<&'static str>,
}

impl Deployments {
    fn new() -> Self {
        Self { db: Db::new(), workers: Vec::new(), steps: Vec::new() }
    }

    fn after(history: &'static str) -> Self {
        let mut deployments = Self::new();
        history.split(' ').for_each(|step| deployments.step(step));
        deployments
    }

    fn step(&mut self, step: &'static str) {
        self.steps.push(step);
        match step.split_at(1) {
            ("+", name) => self.change(SET, name),
            ("-", name) => self.change(UNDO, name),
            ("/", name) => {
                for (limited, cooling) in [("", None), ("x", Some("y"))] {
                    self.db.ask(ResetLimits { kind: name.into(), lane: limited.into() });
                    self.db.ask(LiftCooldown::new(name, cooling).unwrap());
                }
            }
            ("^", _) => _ = self.workers.remove(0),
            (">", _) => _ = self.heartbeat(),
            ("&", names) => self.start(names),
            ("!", _) => self.db.run("UPDATE {schema}.worker SET expires_at = now()"),
            (".", _) => self.stop_all_but(0),
            _ => {
                self.start(step);
                self.stop_all_but(1);
                self.heartbeat();
            }
        }
    }

    fn start(&mut self, names: &'static str) {
        let worker = self.steps.len().to_string();
        self.db.ask(declaration(&worker, &names.matches(char::is_alphabetic).collect::<Vec<_>>(), Limits::none()));
        self.workers.insert(0, worker);
    }

    /// Returns true if names have yet to part.
    fn heartbeat(&mut self) -> bool {
        for worker in &self.workers {
            self.db.ask(heartbeat(worker));
        }
        self.db.value("SELECT EXISTS (SELECT FROM {schema}.kind_state WHERE is_parting)")
    }

    fn stop_all_but(&mut self, newest: usize) {
        for worker in self.workers.split_off(newest) {
            self.db.ask(Leave(worker.as_str().into()));
        }
    }

    fn under(&mut self, name: &str, sql: &str) -> String {
        let names = format!("SELECT max(names::text) FROM {{schema}}.kind_state WHERE kind = '{name}'");
        let names = self.db.value::<Option<String>>(&names).unwrap_or_else(|| format!("{{{name}}}"));
        sql.replace("$1", &format!("'{name}'")).replace("$2", &format!("'{names}'"))
    }

    fn names(&mut self, name: &str) -> String {
        self.under(name, "$2").replace(|it: char| !it.is_alphabetic(), "")
    }

    fn change(&mut self, sql: &str, name: &str) {
        let sql = self.under(name, sql);
        self.db.run(&sql);
    }

    fn assert_rules(&mut self, name: &str, expected: i64) {
        let sql = self.under(name, COUNT);
        assert_eq!(self.db.value::<i64>(&sql), expected, "{}", self.steps.join(" "));
    }
}

fn assert_rules_after(histories: &[&'static str], expected: i64) {
    for history in histories {
        Deployments::after(history).assert_rules(&history.rsplit(' ').next().unwrap()[..1], expected);
    }
}

#[test]
fn a_name_that_is_declared_again_brings_back_no_rule_that_was_removed() {
    assert_rules_after(&["a +a ba b /b ba", "ba +b b cb c -c cba", "ba +b b cb c -c ca", "ba +b b &a -b ba"], 0);
}

#[test]
fn the_start_of_a_worker_reads_each_declaration_of_its_kind_a_few_times_however_many_names_it_has() {
    let names: Vec<&'static str> = "a b c d e f g h i j k l m n o p q r s t".split(' ').collect();
    let declare = |worker: usize| declaration(&format!("w{worker}"), &names, Limits::default());
    let mut db = Db::new();
    for worker in 1..32 {
        db.ask(declare(worker));
    }
    let (buffers, _) = snapshots::buffers_of(&mut db, &declare(32));
    let declarations = 32 * 20;
    assert!(buffers < 15 * declarations, "{buffers} buffers");
}

#[test]
fn rules_follow_a_rename_and_its_rollback() {
    assert_rules_after(&["a +a ba b", "a ba +b a", "a +a ba b ba a", "a +a . ba . b . ba . a", "a +a ba b cb c"], 4);
}

#[test]
fn a_rollback_that_skips_the_version_with_both_names_leaves_the_rules_under_the_newer_one() {
    assert_rules_after(&["a +a ba b a"], 0);
    assert_rules_after(&["a +a ba b a b", "a +a ba b a /a ba"], 4);
}

#[test]
fn a_killed_worker_of_the_newer_name_takes_no_rule_away_from_a_rollback() {
    for history in ["a +a ba b ^ ba a", "a +a ba b ^ ba . a"] {
        let mut deployments = Deployments::after(history);
        deployments.assert_rules("a", 4);
        deployments.db.run("UPDATE {schema}.worker SET expires_at = now(), remove_at = now() WHERE kinds = '{b}'");
        assert!(!deployments.heartbeat(), "{history}");
        deployments.assert_rules("a", 4);
    }
}

#[test]
fn names_that_leave_a_kind_together_stay_joined() {
    let mut deployments = Deployments::after("cba +c &ba &c");
    deployments.stop_all_but(2);
    // A new name does not wait for the workers of the withdrawn ones.
    deployments.step("&dc");
    deployments.heartbeat();
    assert_eq!([deployments.names("a"), deployments.names("b"), deployments.names("c")], ["ba", "ba", "dc"]);
    deployments.assert_rules("c", 4);
}

#[test]
fn rules_apply_to_both_versions_until_the_withdrawn_name_has_no_worker() {
    for history in ["ba +b &a &b", "ba +b cba &cb &ba ba &a &b", "ba +b &cb ba &a &b"] {
        let mut deployments = Deployments::after(history);
        deployments.stop_all_but(2);
        deployments.heartbeat();
        deployments.assert_rules("b", 4);
        deployments.assert_rules("a", 4);
        deployments.stop_all_but(1);
        deployments.heartbeat();
        deployments.assert_rules("b", 4);
        deployments.assert_rules("a", 0);
    }
}

#[test]
fn a_worker_of_the_newer_name_that_stops_slowly_takes_no_rule_away_from_a_rollback() {
    let mut deployments = Deployments::after("a +a ba b &ba &a");
    deployments.workers.swap(1, 2);
    for workers in [2, 1] {
        deployments.stop_all_but(workers);
        deployments.heartbeat();
        deployments.assert_rules("a", 4);
    }
}

#[test]
fn another_kind_can_take_a_name_from_one_that_was_rolled_back() {
    let mut deployments = Deployments::after("cba +c b &da >");
    assert_eq!([deployments.names("a"), deployments.names("b")], ["da", "cb"]);
    deployments.assert_rules("b", 4);
    deployments.assert_rules("d", 0);
}

#[test]
fn a_name_is_withdrawn_after_the_rollback_of_a_later_rename() {
    for history in ["ba cb ba b", "cba ba b", "cba . ba . b", "ba cb ba &a &b ! b", "dc cba dcba ba ca c"] {
        let mut deployments = Deployments::after(history);
        assert_eq!(deployments.names("a"), "a", "{history}");
        assert!(deployments.names("c").contains('b'), "{history}");
    }
    let mut deployments = Deployments::after("+a ba cb ba b /a");
    deployments.assert_rules("b", 4);
}

#[test]
fn a_rollback_withdraws_no_name() {
    for history in ["ba cb ba a", "ba cba b", "cba ba a", "bc cba b", "ba cba &a &b ! a"] {
        assert_eq!(Deployments::after(history).names("a").len(), 3, "{history}");
    }
}

#[test]
fn jobs_of_a_withdrawn_name_start_when_its_rules_have_moved() {
    let mut deployments = Deployments::after("a +a ba");
    deployments.db.enqueue(vec![in_lane("x"), in_lane("y")]);
    assert!((0..3).all(|_| deployments.db.start().is_empty()));
    deployments.step("b");
    assert_eq!((0..3).flat_map(|_| deployments.db.start()).count(), 2);
}

#[test]
fn no_deployment_that_keeps_a_name_changes_the_rules() {
    let versions = ["a", "b", "c", "d", "ba", "ab", "cb", "ca", "dc", "da", "cba", "dcba"];
    for seed in 0..test_support::size(2, 10) {
        let (mut dice, mut deployments, mut names, mut rules) = (Dice::scrambled(seed), Deployments::new(), "a", 0);
        deployments.step(names);
        for _ in 0..120 {
            let step = if dice.one_in(2) {
                dice.pick(&versions)
            } else {
                dice.pick(&["+a", "+b", "+c", "+d", "-a", "-b", "-c", "-d", "."])
            };
            if !step.contains(|name| name == '.' || names.contains(name)) {
                continue;
            }
            deployments.step(step);
            match &step[..1] {
                "+" => rules = 4,
                "-" => rules = 0,
                "." => {}
                _ => {
                    let joined = deployments.names(&step[..1]);
                    let is_kept = |name| joined.contains(name) && !step.contains(name) && step[..1] == names[..1];
                    assert!(!names.chars().any(is_kept), "{joined} after {}", deployments.steps.join(" "));
                    names = step;
                }
            }
            deployments.assert_rules(&names[..1], rules);
        }
    }
}

#[test]
fn the_reset_of_many_limits_reads_few_rows_for_each() {
    test_support::not_on_citus!("it reads counters or sizes on the coordinator");
    let mut deployments = Deployments::new();
    deployments.step("ba");
    deployments
        .change("INSERT INTO {schema}.limits (kind, lane, per_lane) SELECT $1, generate_series(1, 1000), 1", "b");
    deployments.play("b =");
    let db = &mut deployments.db;
    let read = "SELECT sum(pg_stat_get_xact_tuples_returned(oid))::bigint FROM pg_class
                WHERE relnamespace = to_regnamespace(E'{schema_in_text}')";
    db.run("BEGIN; SET LOCAL search_path = pg_catalog, {schema}; SET LOCAL enable_seqscan = off");
    let before: i64 = db.value(read);
    db.run("DELETE FROM limits WHERE kind = 'b' AND lane <> '999'; DELETE FROM limits WHERE kind = 'b'");
    assert!(db.value::<bool>("SELECT needs = 0 FROM kind_state WHERE kind = 'b'"));
    let rows = db.value::<i64>(read) - before;
    db.run("COMMIT");
    assert!(rows < 100_000, "{rows} rows");
    deployments.assert_rules("b", 0);
}

/// Makes the call while a transaction changes the names. That one commits when the call has ended or waits for it.
fn during(deployments: &mut Deployments, names: &[&'static str], call: impl Question + Send) {
    let (db, mut other) = (&mut deployments.db, session());
    let pid: i32 = other.query_one("SELECT pg_backend_pid()", &[]).unwrap().get(0);
    db.run("BEGIN");
    ask_inside(&mut db.client, &db.texts, &declaration(ME, names, Limits::none())).unwrap();
    thread::scope(|scope| {
        let texts = &db.texts;
        let call = scope.spawn(move || _ = ask(&mut other, texts, &call));
        while !call.is_finished() && db.client.query("SELECT unnest(pg_blocking_pids($1))", &[&pid]).unwrap().is_empty()
        {
            thread::sleep(SECOND / 200);
        }
        db.client.batch_execute("COMMIT").unwrap();
    });
}

#[test]
fn a_call_during_a_deployment_removes_the_rule_under_all_names() {
    test_support::not_on_citus!("it takes a lock on the coordinator that the node doesn't see");
    for (history, names) in [("ba +b b", &["b", "a"][..]), ("ba +a .", &["b"])] {
        for call in 0..4 {
            let mut deployments = Deployments::after(history);
            match call {
                0 | 1 => during(&mut deployments, names, ResetLimits { kind: "b".into(), lane: "x".repeat(call) }),
                _ => during(&mut deployments, names, LiftCooldown::new("b", (call == 2).then_some("y")).unwrap()),
            }
            names.iter().for_each(|name| deployments.assert_rules(name, 3));
        }
    }
}

#[test]
fn a_call_during_a_deployment_holds_back_all_names() {
    test_support::not_on_citus!("it takes a lock on the coordinator that the node doesn't see");
    for is_limit in [true, false] {
        let mut deployments = Deployments::new();
        if is_limit {
            during(
                &mut deployments,
                &["a", "b"],
                SetLimits { kind: "b".into(), lane: String::new(), limits: Limits::none().in_all(0), replaces: false },
            );
        } else {
            during(
                &mut deployments,
                &["a", "b"],
                CoolDown {
                    worker: ME.into(),
                    rows: vec![(None, NewCooldown { kind: "b", lane: None, time: 3_600 * SECOND })],
                },
            );
        }
        deployments.db.enqueue_one("a");
        assert!(deployments.db.start().is_empty(), "{is_limit}");
    }
}

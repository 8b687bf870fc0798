//! Limits and cooldowns, while deployments rename a kind and roll back.

use super::*;
use crate::worker::tests::dice::Dice;

const SET: &str = "
    INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ($1, '', 0), ($1, 'x', 0)
    ON CONFLICT (kind, lane, declared) DO UPDATE SET changed_at = now();
    INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ($1, 'y', now() + interval '1 h')
    ON CONFLICT (kind, lane) DO UPDATE SET cools_until = excluded.cools_until;
    INSERT INTO {schema}.kind_state (kind, cools_until) VALUES ($1, now() + interval '1 h')
    ON CONFLICT (kind) DO UPDATE SET cools_until = excluded.cools_until;
    UPDATE {schema}.kind_state SET cools_until = now() + interval '1 h' WHERE kind = ANY ($2)";
const UNDO: &str = "
    DELETE FROM {schema}.limits WHERE kind = ANY ($2);
    UPDATE {schema}.lane SET cools_until = NULL WHERE kind = ANY ($2);
    UPDATE {schema}.kind_state SET cools_until = NULL WHERE kind = ANY ($2)";
const EDIT: &str = "UPDATE {schema}.limits SET per_lane = 1 WHERE kind = $1";
const COUNT: &str = "SELECT (SELECT count(DISTINCT lane) FROM {schema}.limits WHERE kind = ANY ($2))
    + (SELECT count(DISTINCT lane) FROM {schema}.lane WHERE kind = ANY ($2) AND cools_until IS NOT NULL)
    + (SELECT count(cools_until) FROM {schema}.kind_state WHERE kind = $1)";

/// Each letter is a name. `ba` is a rolling deployment of `b`, formerly `a`. `&a` adds a worker, and `.` stops all.
/// `+a` sets four rules under a name, `-a` undoes them, and `~a` edits the two limits by hand.
struct Deployments {
    db: Db,
    workers: Vec<String>,
    steps: Vec<&'static str>,
}

impl Deployments {
    fn new() -> Self {
        Self { db: Db::new(), workers: Vec::new(), steps: Vec::new() }
    }

    fn step(&mut self, step: &'static str) {
        self.steps.push(step);
        match step.split_at(1) {
            ("+", name) => self.change(SET, name),
            ("-", name) => self.change(UNDO, name),
            ("~", name) => self.change(EDIT, name),
            ("&", names) => self.start(names),
            (".", _) => self.stop_all_but(0),
            _ => {
                self.start(step);
                self.stop_all_but(1);
            }
        }
    }

    fn start(&mut self, names: &'static str) {
        let worker = self.steps.len().to_string();
        self.db.ask(declaration(&worker, &names.matches(char::is_alphabetic).collect::<Vec<_>>(), Limits::none()));
        self.workers.insert(0, worker);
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
        let mut deployments = Deployments::new();
        history.split(' ').for_each(|step| deployments.step(step));
        deployments.assert_rules(&history.rsplit(' ').next().unwrap()[..1], expected);
    }
}

#[test]
fn rules_that_were_undone_under_the_name_in_use_stay_undone() {
    let histories = [
        "ba +b b cb c -c cba",
        "ba +b b cb c -c ca",
        "a +a ba b a -a ba",
        "a +a ba b a . -a ba",
        "a +a ba b a &b . -a ba",
        "cba +c c ba -b cba",
        "cba cb +c c -c a cba",
        "ba +b b &a -b ba",
    ];
    assert_rules_after(&histories, 0);
}

#[test]
fn rules_stay_that_were_undone_only_under_another_name() {
    let histories = [
        "a +a +b -a ba",
        "ba +b b -a ab",
        "ba +b b a b -a ba",
        "ba +b b a b . -a ba",
        "ba +b b &a -a ba",
        "ba +b b -b +a ba",
        "ba b +b cb c a ca",
    ];
    assert_rules_after(&histories, 4);
}

#[test]
fn limits_that_were_edited_by_hand_are_no_longer_a_copy() {
    assert_rules_after(&["ba +b b -b ~a ba"], 2);
}

#[test]
fn no_deployment_that_keeps_a_name_changes_the_rules() {
    let versions = ["a", "b", "c", "d", "ba", "ab", "cb", "ca", "dc", "da", "cba", "dcba"];
    for seed in 0..10 {
        let (mut dice, mut deployments, mut names, mut rules) = (Dice::new(seed), Deployments::new(), "a", 0);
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
                _ => names = step,
            }
            deployments.assert_rules(&names[..1], rules);
        }
    }
}

//! Cooldowns on a server.
#![allow(clippy::disallowed_methods, reason = "the bans are for the library")]

use std::time::{Duration, SystemTime};

use crate::sql::tests::*;

#[test]
fn a_later_cooldown_can_make_one_longer_but_not_shorter() {
    let mut db = Db::new();
    for (asked, left) in [(3_600, 3_600), (1, 3_600), (7_200, 7_200)] {
        db.ask(cool_down(asked));
        let ends = db.ask(ListCooldowns).into_iter().map(|it| it.until.duration_since(SystemTime::now()).unwrap());
        let is_right = |time: Duration| (left - 600..=left).contains(&time.as_secs());
        assert_eq!(Vec::from_iter(ends.map(is_right)), [true; 3], "{asked}");
    }
}

#[test]
fn retention_keeps_a_cooldown_and_afterwards_leaves_only_the_mark_of_limits() {
    let mut db = Db::new();
    let after_cleanup = |db: &mut Db| {
        db.ask(CleanupOnce { from: f64::NEG_INFINITY, most: 100 });
        db.value::<String>("SELECT concat(needs, ' ', (SELECT count(*) FROM {schema}.lane)) FROM {schema}.kind_state")
    };
    let end = "UPDATE {schema}.kind_state SET cools_until = '2020-01-01';
               UPDATE {schema}.lane SET cools_until = '2020-01-01', next_start = '2020-01-01'";
    db.ask(cool_down(3_600));
    assert_eq!(after_cleanup(&mut db), "1 2");
    db.run(end);
    assert_eq!(after_cleanup(&mut db), "0 0");

    db.ask(cool_down(3_600));
    db.ask(SetLimits { kind: "a".into(), lane: String::new(), limits: Limits::none().in_all(1), replaces: false });
    db.ask(ResetLimits { kind: "a".into(), lane: String::new() });
    assert_eq!(after_cleanup(&mut db), "1 2");
    db.ask(SetLimits { kind: "a".into(), lane: String::new(), limits: Limits::none().in_all(1), replaces: false });
    for lane in [None, Some("x"), Some("/a/b")] {
        assert!(db.ask(LiftCooldown::new("a", lane).unwrap()));
    }
    assert_eq!(after_cleanup(&mut db), "1 0");
}

#[test]
fn a_cooldown_reaches_a_name_that_its_kind_gets_later() {
    let mut db = Db::new();
    db.ask(cool_down(3_600));
    db.ask(declaration(ME, &["b", "a"], Limits::none()));
    let job = db.enqueue(vec![job("b")])[0];
    assert_eq!(
        db.value::<String>(&format!("SELECT waits_for FROM {{schema}}.jobs WHERE id = {job}")),
        "cooldown of kind"
    );
    assert!(db.claim(Claim { kinds: vec!["b"], ..claim_a(ME) }).jobs.is_empty());
}

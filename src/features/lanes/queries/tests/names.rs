//! Former names, while they come and go.

use super::*;

const JOIN: &str = "INSERT INTO {schema}.kind_state (kind, names) VALUES ('a', '{a,b}'), ('b', '{a,b}')
    ON CONFLICT (kind) DO UPDATE SET names = excluded.names";
const SPLIT: &str = "UPDATE {schema}.kind_state SET names = NULL";

impl Db {
    /// Adds jobs to one lane, and returns how many of any name start then.
    fn starts_after(&mut self, kind: &'static str, jobs: usize) -> usize {
        self.enqueue(vec![NewJob { lane: Some("x".into()), ..job(kind) }; jobs]);
        (0..3).map(|_| self.claim(of_both()).jobs.len()).sum()
    }
}

fn with_rates_of_4(test: impl Fn(Db)) {
    for rate in [Limits::rate_in_all, Limits::rate_per_lane] {
        let mut db = Db::new();
        for kind in ["a", "b"] {
            db.limit(kind, "", rate(Limits::none(), 4, 3_600 * SECOND).burst(4));
        }
        test(db);
    }
}

#[test]
fn a_rate_counts_the_starts_of_all_names_from_before_they_were_joined() {
    with_rates_of_4(|mut db| {
        assert_eq!([db.starts_after("b", 2), db.starts_after("a", 1)], [2, 1]);
        db.run(JOIN);
        assert_eq!(db.starts_after("b", 4), 1);
    });
}

#[test]
fn a_name_keeps_its_starts_when_it_is_withdrawn() {
    with_rates_of_4(|mut db| {
        db.run(JOIN);
        assert_eq!(db.starts_after("b", 3), 3);
        db.run(SPLIT);
        assert_eq!(db.starts_after("b", 4), 1);
    });
}

#[test]
fn the_limits_that_were_set_last_count_under_all_names() {
    for (first, last, lane) in [("a", "b", ""), ("b", "a", ""), ("a", "b", "x")] {
        let mut db = Db::new();
        db.run(JOIN);
        for (name, most, starts) in [(first, 1, 1), (last, 0, 0), (first, 1, 1)] {
            db.limit(name, lane, Limits::none().per_lane(most));
            let listed: Vec<_> = db.ask(ListLimits).into_iter().map(|it| (it.kind, it.limits.per_lane)).collect();
            assert_eq!(listed, [("a".to_owned(), Some(most)), ("b".to_owned(), Some(most))]);
            assert_eq!(db.starts_after("a", 1), starts, "{name} {lane}");
            db.run("DELETE FROM {schema}.live WHERE state = 2");
        }
        assert!(db.ask(ResetLimits { kind: first.to_owned(), lane: lane.to_owned() }));
        assert!(db.ask(ListLimits).is_empty());
    }
}

#[test]
fn limits_that_are_set_again_under_another_name_free_a_blocked_lane() {
    let mut db = Db::new();
    db.run(JOIN);
    db.limit("a", "", Limits::none().per_lane(1));
    db.limit("b", "", Limits::none().per_lane(0));
    assert_eq!(db.starts_after("a", 1), 0);
    db.limit("a", "", Limits::none().per_lane(1));
    assert_eq!(db.start().len(), 1);
}

#[test]
fn a_job_that_runs_under_a_former_name_counts_even_if_it_began_before_that_was_declared() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["other"], Limits::none()));
    db.limit("a", "", Limits::none().per_lane(1));
    for kind in ["b", "a"] {
        db.enqueue(vec![NewJob { lane: Some("x".into()), ..job(kind) }]);
        let run = db.claim(of_both()).jobs[0].id;
        if kind == "a" {
            db.ended(run, JournalEvent::Completed, 0.0);
        }
    }
    db.run(JOIN);
    let next = db.enqueue(vec![in_lane("x")])[0];
    assert_eq!((ids(&db.claim(of_both())), db.waits_for(next)), (vec![], Some(WaitsFor::FullLane)));
}

#[test]
fn limits_that_are_changed_by_hand_count_as_the_latest() {
    for name in ["a", "b"] {
        let mut db = Db::new();
        db.run(JOIN);
        db.limit("a", "", Limits::none().in_all(5));
        db.limit("b", "", Limits::none().in_all(4));
        for (most, name) in [(3, "b"), (0, name)] {
            db.run(&format!("UPDATE {{schema}}.limits SET in_all = {most} WHERE kind = '{name}'"));
        }
        assert_eq!(db.starts_after("a", 1), 0, "{name}");
    }
}

#[test]
fn the_decisions_of_an_operator_are_stored_under_each_name() {
    let mut db = Db::new();
    db.run(JOIN);
    db.limit("b", "", Limits::none().in_all(0));
    db.limit("a", "", Limits::none().ordered().on_dead(OnDead::Stop));
    db.enqueue(vec![NewJob { lane: Some("x".into()), ..job("b") }]);
    let run = db.claim(of_both()).jobs[0].id;
    db.ended(run, JournalEvent::Dead, 0.0);
    assert!(db.ask(ResumeLane { kind: "a".into(), lane: "x".into() }));
    db.run(SPLIT);
    assert_eq!(db.starts_after("b", 2), 1);
}

#[test]
fn a_job_waits_for_a_run_that_was_locked_when_its_name_became_a_former_one() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["other"], Limits::none()));
    db.limit("a", "", Limits::none().in_all(1));
    db.enqueue(vec![job("b")]);
    assert_eq!(db.claim(claim(ME)).jobs.len(), 1);
    db.run("UPDATE {schema}.kind_state SET unmarked = NULL");
    let mut other = session();
    other.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.live FOR UPDATE")).unwrap();
    db.run(JOIN);
    let next = db.enqueue(vec![job("a")])[0];
    assert_eq!((db.start(), db.waits_for(next)), (vec![], Some(WaitsFor::FullKind)));
}

#[test]
fn a_lane_that_is_freed_under_one_name_wakes_the_workers_of_the_others() {
    let mut db = Db::new();
    db.run(JOIN);
    db.limit("a", "", Limits::none().ordered());
    let retry_and_ready = db.enqueue(vec![in_lane("x"); 2]);
    let id = db.start()[0];
    db.expire();
    let rows = vec![crate::job::lost_claim::ClaimRecovery {
        resets: false,
        id,
        claimed_by: ME.into(),
        dead: false,
        suspect: false,
        delay: 100.0,
    }];
    assert_eq!(db.ask(Recover { rows })[0].vacated.as_deref(), Some("*"));
    for id in retry_and_ready {
        let touch =
            Touch { ids: vec![id], statuses: vec![JobStatus::Pending], runs: Vec::new(), patient: true, by: None };
        assert_eq!(db.ask(Cancel(touch))[0].1, Touched::Outcome(CancelOutcome::Cancelled, Some("*".into())));
    }
}

#[test]
fn a_kind_keeps_the_limits_and_cooldowns_of_a_name_that_is_withdrawn() {
    for (held_by, starts) in [
        ("limits (kind, per_lane) VALUES ('b', 1)", 1),
        ("limits (kind, lane, per_lane) VALUES ('b', 'x', 2)", 2),
        ("limits (kind, per_lane, changed_at) VALUES ('a', 3, 'epoch'), ('b', 1, now())", 1),
        ("limits (kind, per_lane, changed_at) VALUES ('a', 3, now()), ('b', 1, 'epoch')", 3),
        ("lane (kind, lane, cools_until) VALUES ('b', 'x', now() + interval '1 h')", 0),
    ] {
        let mut db = Db::new();
        db.run(&format!("INSERT INTO {{schema}}.{held_by}"));
        db.ask(declaration(OTHER, &["a", "b"], Limits::none()));
        db.ask(declaration(ME, &["a"], Limits::none()));
        db.ask(Leave(OTHER.into()));
        db.ask(heartbeat(ME));
        assert_eq!(db.value::<i64>("SELECT count(names) FROM {schema}.kind_state"), 0);
        assert_eq!(db.starts_after("a", 4), starts, "{held_by}");
    }
}

#[test]
fn a_worker_with_one_name_sees_that_the_first_job_under_another_is_gone() {
    for change in
        ["DELETE FROM {schema}.live", "UPDATE {schema}.live SET state = 1, visible_at = now() + interval '1 h'"]
    {
        let mut db = Db::new();
        db.run(JOIN);
        db.limit("a", "", Limits::none().ordered());
        let jobs = db.enqueue(vec![NewJob { lane: Some("x".into()), ..job("b") }, in_lane("x")]);
        assert!(db.start().is_empty());
        db.run(&format!("{change} WHERE kind = 'b'"));
        assert_eq!(numbers(&db.start()), [jobs[1]], "{change}");
    }
}

/// The second step happens while the name `b` is withdrawn.
#[test]
fn a_name_that_is_declared_again_brings_back_nothing_that_was_undone_meanwhile() {
    let of_kind = "INSERT INTO {schema}.limits (kind, in_all) VALUES ('b', 0)";
    let of_lane = "INSERT INTO {schema}.limits (kind, lane, per_lane) VALUES ('b', 'x', 0)";
    let cool_lane = "INSERT INTO {schema}.lane (kind, lane, cools_until) VALUES ('b', 'x', now() + interval '1 h')";
    let cool_kind =
        "UPDATE {schema}.kind_state SET cools_until = now() + interval '1 h' WHERE kind = 'b' OR names IS NOT NULL";
    let undo = |name: &str| {
        let ways = [
            "DELETE FROM {schema}.limits",
            "UPDATE {schema}.lane SET cools_until = NULL",
            "UPDATE {schema}.kind_state SET cools_until = NULL",
        ];
        ways.map(|way| format!("{way} WHERE kind = '{name}';")).concat()
    };
    for rule in [of_kind, of_lane, cool_lane, cool_kind] {
        for (first, second, starts) in [(rule, &*undo("a"), 1), (rule, &undo("b"), 0), (rule, "", 0), ("", rule, 0)] {
            let mut db = Db::new();
            db.ask(declaration(OTHER, &["a", "b"], Limits::none()));
            db.run(first);
            db.ask(declaration(ME, &["a"], Limits::none()));
            db.ask(Leave(OTHER.into()));
            db.ask(heartbeat(ME));
            db.run(second);
            db.ask(declaration(OTHER, &["a", "b"], Limits::none()));
            assert_eq!(db.starts_after("a", 1), starts, "{first}; {second}");
        }
    }
}

#[test]
fn the_rollback_of_a_second_rename_brings_back_no_limit() {
    let mut db = Db::new();
    db.ask(declaration(OTHER, &["a", "b"], Limits::none()));
    db.limit("a", "x", Limits::none().per_lane(0));
    db.ask(declaration(ME, &["c", "a"], Limits::none()));
    db.ask(Leave(OTHER.into()));
    db.ask(heartbeat(ME));
    db.run("DELETE FROM {schema}.limits WHERE kind <> 'b'");
    db.ask(Leave(ME.into()));
    db.ask(declaration(OTHER, &["a", "b"], Limits::none()));
    assert_eq!(db.starts_after("a", 1), 1);
}

//! Live workers and their declarations on a server.
#![allow(clippy::disallowed_methods, reason = "the bans are for the library")]

use std::time::Duration;

use crate::job::limits::OnDead;
use crate::sql::tests::*;

const SECOND: Duration = Duration::from_secs(1);

fn per_lane(jobs: u32) -> Limits {
    Limits::none().per_lane(jobs)
}

/// The limits that count, by kind.
fn limits(db: &mut Db) -> Vec<Limits> {
    db.ask(ListLimits).into_iter().map(|it| it.limits).collect()
}

fn names(db: &mut Db) -> Vec<String> {
    db.value("SELECT ARRAY(SELECT kind || names::text FROM {schema}.kind_state WHERE names IS NOT NULL ORDER BY kind)")
}

/// Lets two hours pass for all workers. Then one of them sends a heartbeat.
fn later(db: &mut Db, heartbeat: Heartbeat) -> HeartbeatReply {
    db.run(
        "UPDATE {schema}.worker SET seen_at = seen_at - interval '2 h', expires_at = expires_at - interval '2 h', \
         remove_at = remove_at - interval '2 h'",
    );
    db.ask(heartbeat)
}

/// Returns a session that has locked all limits.
fn lock_limits(db: &Db) -> Client {
    let mut holder = session();
    holder.batch_execute(&db.render("BEGIN; SELECT FROM {schema}.limits FOR UPDATE")).unwrap();
    holder
}

#[test]
fn a_worker_is_listed_with_what_it_declares_until_it_leaves() {
    let mut db = Db::new();
    let mut both = declaration(ME, &["b", "z", "a"], per_lane(2).rate_in_all(5, SECOND));
    both.kinds.extend(declaration(ME, &["c"], Limits::none()).kinds);
    both.names.push("c");
    for _ in 0..2 {
        db.ask(both.clone());
    }
    let listed = db.ask(ListLiveWorkers);
    let [it] = listed.as_slice() else { panic!("{listed:?}") };
    assert_eq!((&*it.name, it.slots, it.expired, &it.kinds), (ME, Some(4), false, &both.kinds));
    assert_eq!(db.ask(heartbeat(ME)).kinds, 2);
    db.ask(Leave(ME.into()));
    assert_eq!((db.ask(heartbeat(ME)).kinds, db.ask(ListLiveWorkers)), (0, vec![]));
    assert_eq!(db.value::<i64>("SELECT count(*) FROM {schema}.declaration"), 0);
}

#[test]
fn the_stricter_of_each_limit_holds_and_those_of_the_last_worker_stay() {
    let mut db = Db::new();
    let old = per_lane(4).in_all(9).rate_per_lane(100, 60 * SECOND).burst(10).rate_in_all(60, 60 * SECOND);
    let new = per_lane(2).rate_per_lane(5, SECOND).burst(3).rate_in_all(1, SECOND).ordered().on_dead(OnDead::Stop);
    for (worker, limits) in [("new", new.clone()), ("old", old), ("plain", Limits::none())] {
        db.ask(declaration(worker, &["a"], limits));
    }
    assert_eq!(limits(&mut db), [new.clone().in_all(9).rate_per_lane(100, 60 * SECOND).burst(3)]);
    for worker in ["old", "plain", "new"] {
        db.ask(Leave(worker.into()));
        assert_eq!(limits(&mut db), std::slice::from_ref(&new), "{worker}");
    }
    db.ask(declaration("plain", &["a"], Limits::none()));
    assert_eq!(limits(&mut db), []);
}

#[test]
fn the_slower_rate_gets_a_burst_that_keeps_the_other_rate_too() {
    // Starts, seconds and burst of the slower rate and of the other one. Then the burst that holds.
    let cases = [
        ((240, 60, 10), (10, 2, 10), 3),
        ((10, 2, 10), (16, 3, 16), 2),
        ((10, 1, 10), (600, 60, 50), 10),
        ((10, 60, 10), (1, 1, 1), 1),
        ((10, 60, 5), (100, 1, 100), 5),
    ];
    let rates = |(starts, seconds, burst): (u32, u32, u32)| {
        let period = seconds * SECOND;
        Limits::none().rate_per_lane(starts, period).burst(burst).rate_in_all(starts, period).burst(burst)
    };
    for (slower, other, burst) in cases {
        let mut db = Db::new();
        db.ask(declaration(ME, &["a"], rates(slower)));
        db.ask(declaration(OTHER, &["a"], rates(other)));
        assert_eq!(limits(&mut db), [rates((slower.0, slower.1, burst))], "{other:?}");
    }
}

#[test]
fn a_worker_that_changes_no_limit_writes_none() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["a"], per_lane(1)));
    let _holder = lock_limits(&db);
    db.ask(declaration(OTHER, &["a"], per_lane(2)));
    db.ask(Leave(OTHER.into()));
    assert_eq!(db.ask(ListLiveWorkers).len(), 1);
}

#[test]
fn a_silent_worker_is_removed_after_a_grace_period_without_an_outage() {
    test_support::not_on_citus!("it changes rows in a way that only the node could");
    let mut db = Db::new();
    db.ask(declaration(ME, &["a"], per_lane(4)));
    db.ask(declaration(OTHER, &["a"], per_lane(1)));
    later(&mut db, heartbeat(ME));
    assert_eq!(db.ask(heartbeat(OTHER)).again_in, None, "it was only late");
    for after_outage in [false, true] {
        let reply = later(&mut db, Heartbeat { after_outage, ..heartbeat(ME) });
        assert_eq!((reply.again_in, limits(&mut db)), (Some(45 * SECOND), vec![per_lane(1)]));
    }
    assert_eq!((later(&mut db, heartbeat(ME)).again_in, limits(&mut db)), (None, vec![per_lane(4)]));
}

#[test]
fn a_worker_that_leaves_beside_a_lock_is_removed_by_the_next_heartbeat() {
    let mut db = Db::new();
    db.ask(declaration(ME, &["a"], per_lane(4)));
    db.ask(declaration(OTHER, &["a"], per_lane(1)));
    let mut holder = lock_limits(&db);
    db.run("SET lock_timeout = 1");
    db.ask(Leave(OTHER.into()));
    assert_eq!(db.ask(heartbeat(OTHER)).again_in, Some(Duration::ZERO), "a late heartbeat does not bring it back");
    holder.batch_execute("COMMIT").unwrap();
    db.run("SET lock_timeout = 0");
    db.ask(heartbeat(ME));
    assert_eq!(limits(&mut db), [per_lane(4)]);
}

#[test]
fn all_names_of_a_kind_share_their_limits_while_declarations_connect_them() {
    let mut db = Db::new();
    db.ask(declaration("first", &["a"], per_lane(1)));
    db.ask(declaration("third", &["c", "b"], per_lane(3)));
    db.ask(declaration("second", &["b", "a"], per_lane(2)));
    assert_eq!(names(&mut db), ["a{c,a,b}", "b{c,a,b}", "c{c,a,b}"]);
    assert_eq!(limits(&mut db), [1, 1, 1].map(per_lane));
    db.ask(Leave("second".into()));
    db.ask(heartbeat("third"));
    assert_eq!(limits(&mut db), [1, 1, 1].map(per_lane), "the first version still runs");
    for worker in ["first", "third"] {
        db.ask(Leave(worker.into()));
        db.ask(heartbeat("third"));
        assert_eq!(names(&mut db), ["b{c,b}", "c{c,b}"], "{worker}");
        assert_eq!(limits(&mut db)[1..], [3, 3].map(per_lane), "{worker}");
    }
    db.ask(declaration("rolled back", &["b"], per_lane(3)));
    assert_eq!(names(&mut db), ["b{c,b}", "c{c,b}"]);
    db.ask(Leave("rolled back".into()));
    db.ask(declaration("fourth", &["c"], per_lane(3)));
    assert!(names(&mut db).is_empty());
}

#[test]
fn each_worker_has_its_limit_however_others_come_and_go() {
    let db = Db::new();
    std::thread::scope(|scope| {
        for (jobs, names) in [(1, ["a", "b"]), (2, ["b", "a"]), (3, ["c", "a"]), (4, ["a", "c"])] {
            let (texts, worker, mut client) = (&db.texts, format!("w{jobs}"), session());
            scope.spawn(move || {
                client.batch_execute("SET lock_timeout = 0; SET statement_timeout = 0").unwrap();
                for _ in 0..25 {
                    ask(&mut client, texts, &declaration(&worker, &names, per_lane(jobs)));
                    assert!(ask(&mut client, texts, &ListLimits)[0].limits.per_lane.unwrap() <= jobs);
                    ask(&mut client, texts, &Leave(worker.as_str().into()));
                }
            });
        }
    });
}

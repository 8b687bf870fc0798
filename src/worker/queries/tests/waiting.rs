//! What is due, and when there will be something to do.

use crate::job::submit::NewJob;
use crate::sql::tests::*;

fn promote(db: &mut Db, most: i32) -> (u64, bool, Option<f64>) {
    let Promoted { jobs, more_due, next_due, .. } =
        db.ask(Promote { kinds: vec!["a", "b"], horizon: 1_000.0, most, ..Promote::default() });
    (jobs.len() as u64, more_due, next_due)
}

fn poll(db: &mut Db) -> WorkAhead {
    db.ask(poll_of(&["a", "b"], ME))
}

/// Scheduled jobs that have come due some seconds ago.
fn due(db: &mut Db, count: usize, ago: u32) -> Vec<i64> {
    let ids = db.enqueue(vec![NewJob { delay: 1_000.0, ..job("a") }; count]);
    db.run(&format!("UPDATE {{schema}}.live SET visible_at = now() - interval '{ago} s' WHERE id >= {}", ids[0]));
    ids
}

fn about(seconds: f64) -> impl Fn(f64) -> bool {
    move |got| got <= seconds && got > seconds - 20.0
}

#[test]
fn due_jobs_become_ready_and_the_next_due_time_is_told() {
    let mut db = Db::new();
    assert_eq!(promote(&mut db, 10), (0, false, None));
    let ids_due = due(&mut db, 3, 5);
    db.enqueue(vec![NewJob { delay: 300.0, ..job("b") }, NewJob { delay: 100.0, ..job("foreign") }]);
    let (promoted, more_due, next_due) = promote(&mut db, 10);
    assert_eq!((promoted, more_due), (3, false));
    assert!(next_due.is_some_and(about(300.0)), "{next_due:?}");
    assert_eq!(ids(&db.claim(claim(ME))), ids_due);
}

#[test]
fn what_is_left_due_is_told_at_the_limit_and_when_locked() {
    let mut db = Db::new();
    let ids = due(&mut db, 3, 5);
    assert_eq!(promote(&mut db, 2), (2, true, None));
    let mut second = session();
    let mut open = second.transaction().unwrap();
    open.batch_execute(&db.render(&format!("SELECT 1 FROM {{schema}}.live WHERE id = {} FOR UPDATE", ids[2]))).unwrap();
    assert_eq!(promote(&mut db, 2), (0, true, None));
    open.rollback().unwrap();
    assert_eq!(promote(&mut db, 2), (1, false, None));
}

#[test]
fn a_promotion_tells_of_no_job_behind_its_horizon() {
    let mut db = Db::new();
    db.enqueue(vec![NewJob { delay: 2_000.0, ..job("a") }]);
    assert_eq!(promote(&mut db, 10), (0, false, None));
}

#[test]
fn the_lanes_of_a_crowd_take_turns_if_they_are_more_than_a_scan_reads() {
    let mut db = Db::new();
    db.run(
        "INSERT INTO {schema}.live (kind, state, lane)
         SELECT 'a', 1, 'lane ' || n / 1000 FROM generate_series(0, 9999) n",
    );
    for _ in 0..200 {
        db.ask(Promote { kinds: vec!["a"], most: 1, most_beside: 4, ..Promote::default() });
    }
    assert_eq!(db.value::<i64>("SELECT count(DISTINCT lane) FROM {schema}.live WHERE state < 0"), 10);
}

#[test]
fn a_poll_of_an_empty_queue_finds_nothing() {
    let mut db = Db::new();
    assert!(poll(&mut db).is_empty());
    db.enqueue_one("foreign");
    assert!(poll(&mut db).is_empty());
}

#[test]
fn a_poll_tells_what_is_there_and_when_more_will_be() {
    let mut db = Db::new();
    db.claimed_one(ME);
    assert_eq!(poll(&mut db).next_expiry, None, "our own leases are not waited for");
    db.claimed_one(OTHER);
    db.enqueue(vec![NewJob { delay: 200.0, ..job("b") }]);
    let seen = poll(&mut db);
    assert!(!seen.due && !seen.stale, "{seen:?}");
    assert!(seen.next_due.is_some_and(about(200.0)) && seen.next_expiry.is_some_and(about(60.0)), "{seen:?}");
    let soon = db.ask(NextWork { horizon: 30.0, ..poll_of(&["a", "b"], ME) });
    assert_eq!(soon.next_due, None, "the next poll comes before");
    db.expire();
    db.enqueue_one("b");
    due(&mut db, 1, 5);
    let seen = poll(&mut db);
    assert!(seen.due && seen.stale && seen.next_expiry.is_none(), "{seen:?}");
}

#[test]
fn a_job_parked_for_ever_disturbs_nobody() {
    let mut db = Db::new();
    db.enqueue(vec![NewJob { delay: 10.0, ..job("a") }]);
    db.run("UPDATE {schema}.live SET visible_at = 'infinity'");
    assert_eq!(promote(&mut db, 10), (0, false, None));
    assert_eq!(poll(&mut db).next_due, None);
    db.enqueue(vec![NewJob { delay: 100.0, ..job("a") }]);
    assert!(poll(&mut db).next_due.is_some_and(about(100.0)));
}

#[test]
fn answers_tell_the_servers_time() {
    let mut db = Db::new();
    let (run, _) = (db.claimed_one(ME), db.claimed_one(OTHER));
    db.expire();
    let asked = [
        CheckVersion.into(),
        poll_of(&["a"], ME).into(),
        Stale { worker: ME.into(), most: 1 }.into(),
        Renew { worker: ME.into(), rows: vec![(run, 60.0)] }.into(),
    ];
    for statement in asked {
        let clock = |db: &mut Db| db.value::<SystemTime>("SELECT clock_timestamp()");
        let before = clock(&mut db);
        let told = db.ask(AnyStatement::clone(&statement)).server_time().unwrap();
        assert!((before..=clock(&mut db)).contains(&told), "{statement:?}");
    }
}

#[test]
fn a_job_is_made_ready_at_its_due_time_and_not_a_microsecond_sooner() {
    let mut db = Db::new();
    let ids = due(&mut db, 2, 0);
    // Within a transaction, `now()` stands still.
    db.run(&format!(
        "BEGIN;
         UPDATE {{schema}}.live SET visible_at = now() WHERE id = {};
         UPDATE {{schema}}.live SET visible_at = now() + interval '1 microsecond' WHERE id = {}",
        ids[0], ids[1]
    ));
    let promote = Promote { kinds: vec!["a"], most: 10, ..Promote::default() };
    let promoted = ask_inside(&mut db.client, &db.texts, &promote).unwrap();
    assert_eq!(promoted.jobs, [(ids[0], "a".to_owned())]);
}

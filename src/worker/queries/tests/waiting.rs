//! What is due, and when there will be something to do.

use crate::job::submit::NewJob;
use crate::sql::tests::*;

fn promote(db: &mut Db, look_back: f64, most: i32) -> (u64, bool, Option<f64>) {
    let Promoted { promoted, more_due, next_due, .. } = db.ask(Promote { kinds: vec!["a", "b"], look_back, most });
    (promoted, more_due, next_due)
}

fn survey(db: &mut Db, look_back: f64) -> WorkAhead {
    survey_to(db, look_back, 1_000.0)
}

fn survey_to(db: &mut Db, look_back: f64, horizon: f64) -> WorkAhead {
    survey_but(db, look_back, horizon, &[])
}

fn survey_but(db: &mut Db, look_back: f64, horizon: f64, skip: &[i64]) -> WorkAhead {
    let survey = NextWork { look_back, horizon, skip: skip.to_vec(), ..survey_of(&["a", "b"], ME) };
    db.ask(survey)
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
    assert_eq!(promote(&mut db, ALWAYS, 10), (0, false, None));
    let ids_due = due(&mut db, 3, 5);
    db.enqueue(vec![NewJob { delay: 300.0, ..job("b") }, NewJob { delay: 100.0, ..job("foreign") }]);
    let (promoted, more_due, next_due) = promote(&mut db, ALWAYS, 10);
    assert_eq!((promoted, more_due), (3, false));
    assert!(next_due.is_some_and(about(300.0)), "{next_due:?}");
    assert_eq!(ids(&db.claim(claim(ME))), ids_due);
}

#[test]
fn what_is_left_due_is_told_at_the_limit_and_when_locked() {
    let mut db = Db::new();
    let ids = due(&mut db, 3, 5);
    assert_eq!(promote(&mut db, ALWAYS, 2), (2, true, None));
    let mut second = session();
    let mut open = second.transaction().unwrap();
    open.batch_execute(&db.render(&format!("SELECT 1 FROM {{schema}}.live WHERE id = {} FOR UPDATE", ids[2]))).unwrap();
    assert_eq!(promote(&mut db, ALWAYS, 2), (0, true, None));
    open.rollback().unwrap();
    assert_eq!(promote(&mut db, ALWAYS, 2), (1, false, None));
}

#[test]
fn a_bounded_promotion_leaves_what_came_due_before_its_look_back() {
    let mut db = Db::new();
    due(&mut db, 1, 50);
    assert_eq!(promote(&mut db, 10.0, 10), (0, false, None));
    assert!(!survey(&mut db, 10.0).due);
    assert!(survey(&mut db, ALWAYS).due);
    assert_eq!(promote(&mut db, 100.0, 10), (1, false, None));
}

#[test]
fn a_survey_of_an_empty_queue_finds_nothing() {
    let mut db = Db::new();
    assert!(survey(&mut db, ALWAYS).is_empty());
    db.enqueue_one("foreign");
    assert!(survey(&mut db, ALWAYS).is_empty());
}

#[test]
fn a_survey_tells_what_is_there_and_when_more_will_be() {
    let mut db = Db::new();
    db.claimed_one(ME);
    assert_eq!(survey(&mut db, ALWAYS).next_expiry, None, "our own leases are not waited for");
    db.claimed_one(OTHER);
    db.enqueue(vec![NewJob { delay: 200.0, ..job("b") }]);
    let seen = survey(&mut db, ALWAYS);
    assert!(!seen.ready && !seen.due && !seen.stale, "{seen:?}");
    assert!(seen.next_due.is_some_and(about(200.0)) && seen.next_expiry.is_some_and(about(60.0)), "{seen:?}");
    assert_eq!(survey_to(&mut db, ALWAYS, 30.0).next_expiry, None, "the next survey comes before");
    db.expire();
    db.enqueue_one("b");
    due(&mut db, 1, 5);
    let seen = survey(&mut db, ALWAYS);
    assert!(seen.ready && seen.due && seen.stale && seen.next_expiry.is_none(), "{seen:?}");
    assert!(!survey(&mut db, 1.0).stale);
}

#[test]
fn a_job_parked_for_ever_disturbs_nobody() {
    let mut db = Db::new();
    db.enqueue(vec![NewJob { delay: 10.0, ..job("a") }]);
    db.run("UPDATE {schema}.live SET visible_at = 'infinity'");
    assert_eq!(promote(&mut db, ALWAYS, 10), (0, false, None));
    assert_eq!(survey(&mut db, ALWAYS).next_due, None);
    db.enqueue(vec![NewJob { delay: 100.0, ..job("a") }]);
    assert!(survey(&mut db, ALWAYS).next_due.is_some_and(about(100.0)));
}

#[test]
fn a_survey_does_not_call_ready_what_its_worker_may_not_take() {
    let mut db = Db::new();
    let id = db.enqueue_one("a");
    assert!(!survey_but(&mut db, ALWAYS, 100.0, &[id]).ready, "or the worker would ask for it again and again");
    assert!(survey(&mut db, ALWAYS).ready);
    db.enqueue_one("b");
    assert!(survey_but(&mut db, ALWAYS, 100.0, &[id]).ready);
}

#[test]
fn answers_tell_the_servers_time() {
    let mut db = Db::new();
    let (run, _) = (db.claimed_one(ME), db.claimed_one(OTHER));
    db.expire();
    let asked = [
        CheckVersion.into(),
        survey_of(&["a"], ME).into(),
        Stale { worker: ME.into(), look_back: ALWAYS, most: 1 }.into(),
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
fn slices_count_each_ready_job_once_by_kind_and_priority() {
    let mut db = Db::new();
    let ids = db.enqueue(vec![job("a"), job("a"), job("a"), job("b"), job("b"), job("b"), job("b"), job("c")]);
    let changes = [
        "created_at = 'infinity'",
        "priority = 0",
        "created_at = now() - interval '90 s', priority = 2",
        "created_at = now() - interval '90 s'",
        "created_at = now() - interval '90 s', losses = 2",
        "created_at = '-infinity'",
    ];
    for (id, change) in ids.iter().zip(changes) {
        db.run(&format!("UPDATE {{schema}}.live SET {change} WHERE id = {id}"));
    }
    let first = ReadyInSlice {
        kinds: vec!["b", "a"],
        skip: Vec::new(),
        suspect: true,
        until: None,
        width: Some(60.0),
        most: 9,
    };
    let newest = db.ask(first.clone());
    assert_eq!(newest.jobs, [0, 1, 0, 1, 1, 0]);
    let second = ReadyInSlice { until: newest.begins, ..first };
    let middle = db.ask(second.clone());
    assert_eq!(middle.jobs, [0, 2, 0, 0, 0, 1]);
    let oldest = db.ask(ReadyInSlice { until: middle.begins, width: None, ..second.clone() });
    assert_eq!((oldest.jobs, oldest.begins), (vec![0, 1, 0, 0, 0, 0], None));

    assert_eq!(db.ask(ReadyInSlice { suspect: false, skip: vec![ids[2]], ..second.clone() }).jobs, [0, 1, 0, 0, 0, 0]);
    assert_eq!(db.ask(ReadyInSlice { most: 1, ..second.clone() }).jobs, [0, 1, 0, 0, 0, 1]);
    db.run("INSERT INTO {schema}.kind_state (kind, paused_at) VALUES ('b', now())");
    assert_eq!(db.ask(second).jobs, [0, 0, 0, 0, 0, 1]);
}

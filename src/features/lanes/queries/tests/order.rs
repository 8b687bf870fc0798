//! Ordered lanes, with retries and delays.

use super::*;

#[test]
fn an_ordered_lane_runs_its_jobs_by_age_and_a_retry_keeps_its_position() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered().on_dead(OnDead::GoOn));
    let later = db.enqueue(vec![NewJob { delay: 1_000.0, ..in_lane("x") }])[0];
    let urgent = NewJob { priority: Priority::High, ..in_lane("x") };
    let all = db.enqueue(vec![in_lane("x"), in_lane("x"), urgent, in_lane("y")]);
    let first = db.start();
    assert_eq!(numbers(&first), [all[0], all[3]], "job {later} is not due, and holds up none");
    db.ended(first[0], JournalEvent::Retried, 0.05);
    assert!(db.start().is_empty(), "the first job waits for its next try");
    assert_eq!(db.waits_for(all[1]), Some(WaitsFor::EarlierJob));
    db.run("UPDATE {schema}.live SET visible_at = now() WHERE state = 1 AND run_count > 0");
    db.ask(Promote { kinds: vec!["a"], most: 10, ..Promote::default() });
    let again = db.start();
    assert_eq!(numbers(&again), [all[0]]);
    db.ended(again[0], JournalEvent::Completed, 0.0);
    let second = db.start();
    assert_eq!(numbers(&second), [all[1]], "whatever the priorities are");
    db.ended(second[0], JournalEvent::Dead, 0.0);
    assert_eq!(numbers(&db.start()), [all[2]], "a dead job lets the next one go on");
}

/// No worker runs, so nothing promotes the retry.
#[test]
fn a_due_retry_of_an_ordered_lane_waits_for_what_it_would_after_its_promotion() {
    let changes = [
        ("", [WaitsFor::FreeWorker, WaitsFor::EarlierJob]),
        ("UPDATE {schema}.limits SET per_lane = 0", [WaitsFor::FullLane; 2]),
        (
            "UPDATE {schema}.live SET created_at = '2000-01-01' WHERE run_count = 0",
            [WaitsFor::EarlierJob, WaitsFor::FreeWorker],
        ),
    ];
    for (change, expected) in changes {
        let mut db = Db::new();
        db.limit("a", "", Limits::none().ordered());
        let all = db.enqueue(vec![in_lane("x"), in_lane("x")]);
        let first = db.start();
        db.ended(first[0], JournalEvent::Retried, 1_000.0);
        db.run("UPDATE {schema}.live SET visible_at = now() WHERE state = 1");
        db.run(change);
        assert_eq!([db.waits_for(all[0]), db.waits_for(all[1])], expected.map(Some), "{change}");
        db.ask(Promote { kinds: vec!["a"], most: 10, ..Promote::default() });
        assert_eq!([db.waits_for(all[0]), db.waits_for(all[1])], expected.map(Some), "promoted: {change}");
    }
}

#[test]
fn due_delayed_jobs_of_an_ordered_lane_wait_for_what_they_would_after_their_promotion() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered());
    let all = db.enqueue(vec![in_lane("y"), in_lane("x"), in_lane("x"), in_lane("x")]);
    db.run(&format!("UPDATE {{schema}}.live SET state = 1 WHERE id < {}", all[3]));
    let expected = [WaitsFor::FreeWorker, WaitsFor::FreeWorker, WaitsFor::EarlierJob, WaitsFor::EarlierJob];
    for is_promoted in [false, true] {
        let reasons: Vec<_> = all.iter().map(|id| db.waits_for(*id).unwrap()).collect();
        assert_eq!(reasons, expected, "promoted: {is_promoted}");
        db.ask(Promote { kinds: vec!["a"], most: 10, ..Promote::default() });
    }
}

/// The first job was delayed, or both have failed before the lane was ordered.
#[test]
fn the_first_job_of_an_ordered_lane_does_not_wait_for_the_retry_of_a_later_one() {
    for has_failed in [false, true] {
        let mut db = Db::new();
        let all = db.enqueue(vec![in_lane("x"), in_lane("x")]);
        if !has_failed {
            db.run(&format!("UPDATE {{schema}}.live SET state = 1, visible_at = 'infinity' WHERE id = {}", all[0]));
        }
        for run in db.start() {
            db.ended(run, JournalEvent::Retried, 1_000.0);
        }
        db.limit("a", "", Limits::none().ordered());
        let last = db.enqueue(vec![in_lane("x")])[0];
        assert_eq!(db.start(), []);

        db.run(&format!("UPDATE {{schema}}.live SET visible_at = now() WHERE id = {}", all[0]));
        assert_eq!(db.waits_for(all[0]), Some(WaitsFor::FreeWorker), "{has_failed}");
        db.ask(Promote { kinds: vec!["a"], most: 10, ..Promote::default() });
        assert_eq!(db.waits_for(all[0]), Some(WaitsFor::FreeWorker), "{has_failed}");
        let first = db.start();
        assert_eq!(numbers(&first), [all[0]]);

        db.ended(first[0], JournalEvent::Completed, 0.0);
        assert_eq!((db.start(), db.waits_for(last)), (vec![], Some(WaitsFor::EarlierJob)));
    }
}

/// Promotion may pass a job: it has a limit, skips locked rows, and knows only the worker's names of the kind.
#[test]
fn a_delayed_job_that_is_due_keeps_its_position_before_its_promotion() {
    let ends = ["DELETE FROM {schema}.live", "UPDATE {schema}.live SET visible_at = 'infinity'"];
    for end in ends.into_iter().chain(["UPDATE {schema}.live SET state = -1"]) {
        let mut db = Db::new();
        db.limit("a", "", Limits::none().ordered());
        let all = db.enqueue(vec![in_lane("x"), in_lane("x"), in_lane("x"), in_lane("y")]);
        db.run(&format!(
            "UPDATE {{schema}}.live SET state = 1, visible_at = now() - interval '1 h' WHERE id = {}",
            all[1]
        ));
        let first = db.start();
        assert_eq!(numbers(&first), [all[0], all[3]]);
        db.ended(first[0], JournalEvent::Completed, 0.0);
        for _ in 0..2 {
            assert_eq!((db.start(), db.waits_for(all[2])), (vec![], Some(WaitsFor::EarlierJob)));
            thread::sleep(Duration::from_millis(20));
        }

        db.run(&format!("{end} WHERE id = {}", all[1]));
        let next = (0..1_000).find_map(|_| {
            thread::sleep(Duration::from_millis(10));
            db.start().pop()
        });
        assert_eq!(next.map(|it| it.job), Some(if end.ends_with("-1") { all[1] } else { all[2] }), "{end}");
    }
}

/// An ordered lane with more due jobs than a claim reads. Only the nth one is promoted.
fn overdue_but_one(nth: usize) -> (Db, Vec<i64>) {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered());
    let all = db.enqueue((0..1_200).map(|_| in_lane("x")).collect());
    db.run(&format!("UPDATE {{schema}}.live SET state = 1 WHERE id <> {}", all[nth]));
    (db, all)
}

#[test]
fn delayed_jobs_with_one_due_time_keep_their_order_whichever_are_promoted_first() {
    let (mut db, all) = overdue_but_one(1_100);
    assert_eq!(db.start(), []);
    db.ask(Promote { kinds: vec!["a"], most: 2_000, ..Promote::default() });
    assert_eq!(numbers(&db.start()), [all[0]]);
}

/// In a stream of delayed jobs, one is nearly always due and not promoted yet. The others would wait for as long as the delay is.
#[test]
fn a_job_does_not_wait_for_the_promotion_of_one_that_became_due_after_it() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().ordered());
    let all = db.enqueue(vec![in_lane("x"), in_lane("x")]);
    db.run(&format!("UPDATE {{schema}}.live SET state = 1, visible_at = now() WHERE id = {}", all[0]));
    assert_eq!(numbers(&db.start()), [all[1]]);
}

#[test]
fn a_delayed_job_keeps_its_position_behind_more_overdue_ones_than_a_claim_reads() {
    let (mut db, all) = overdue_but_one(1);
    db.run(&format!("UPDATE {{schema}}.live SET visible_at = '2020-01-01' WHERE id > {}", all[1]));
    assert_eq!(db.start(), []);
}

#[test]
fn a_job_starts_before_more_overdue_ones_than_a_claim_reads_if_all_are_later() {
    let (mut db, all) = overdue_but_one(0);
    db.run(&format!("UPDATE {{schema}}.live SET visible_at = '2020-01-01' WHERE id > {}", all[0]));
    assert_eq!(numbers(&db.start()), [all[0]]);
}

#[test]
fn a_delayed_job_that_is_due_keeps_its_position_when_its_kind_becomes_ordered() {
    let mut db = Db::new();
    db.limit("a", "", Limits::none().per_lane(1));
    let all = db.enqueue(vec![in_lane("x"), in_lane("x")]);
    db.run(&format!("UPDATE {{schema}}.live SET state = 1, visible_at = now() - interval '1 h' WHERE id = {}", all[0]));
    let second = db.start();
    assert_eq!(numbers(&second), [all[1]]);
    db.ended(second[0], JournalEvent::Completed, 0.0);
    db.limit("a", "", Limits::none().ordered());
    db.enqueue(vec![in_lane("x")]);
    assert_eq!(db.start(), []);
}

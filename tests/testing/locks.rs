//! A drain beside jobs that another transaction has locked.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use postgres::{Client, NoTls};

use super::*;

fn connect(schema: &TestSchema) -> Client {
    let mut client = Client::connect(&cluster::shared_url().expect("a server"), NoTls).expect("a connection");
    client.batch_execute(&format!("SET search_path = {}", schema.name())).expect("a search path");
    client
}

/// Stores the reminders 1 and 2 in an ordered lane and runs `change`. Returns a session that holds the first one.
fn lock_first(schema: &TestSchema, change: &str) -> Client {
    let mut client = connect(schema);
    let jobs = r#"
        INSERT INTO limits (kind, ordered) VALUES ('remind', true);
        SELECT enqueue('remind', '{"guest": "Ada"}', lane => 'x') FROM generate_series(1, 2)"#;
    client.batch_execute(&format!("{jobs}; {change}")).expect("two jobs");
    client.batch_execute("BEGIN; SELECT FROM live WHERE id = 1 FOR UPDATE").expect("a lock");
    client
}

const DELAY_FIRST: &str = "UPDATE live SET state = 1 WHERE id = 1";

#[test]
fn a_drain_runs_the_jobs_of_a_lane_when_the_lock_on_its_first_one_ends() {
    let postpone = "UPDATE live SET visible_at = now() + interval '1 h' WHERE id = 1";
    let cases: [(_, _, &[i64]); 3] =
        [("", "", &[1, 2]), (DELAY_FIRST, "DELETE FROM live WHERE id = 1", &[2]), (DELAY_FIRST, postpone, &[2])];
    for (before, end, expected) in cases {
        with_each(|schema, front| {
            let (mut holder, mut watcher) = (lock_first(schema, before), connect(schema));
            let has_ended = AtomicBool::new(false);
            let drained = thread::scope(|scope| {
                scope.spawn(|| {
                    // Then the lane is tried again only after a second.
                    let rests = "SELECT FROM turn WHERE misses > 4";
                    while !has_ended.load(Ordering::Relaxed) && watcher.query(rests, &[]).unwrap().is_empty() {
                        watcher.batch_execute("SELECT pg_sleep(0.01)").unwrap();
                    }
                    holder.batch_execute(&format!("{end}; COMMIT")).unwrap();
                });
                let drained = catch_unwind(AssertUnwindSafe(|| front.go(How::Drain)));
                has_ended.store(true, Ordering::Relaxed);
                drained.unwrap()
            });
            assert_eq!(drained.ran.iter().map(|it| it.job.get()).collect::<Vec<_>>(), expected, "{before}; {end}");
        });
    }
}

#[test]
fn a_drain_does_not_wait_for_a_locked_job_that_could_not_start() {
    let reasons =
        ["UPDATE kind_state SET paused_at = now()", "UPDATE limits SET per_lane = 0", "UPDATE limits SET in_all = 0"];
    for (state, reason) in ["", DELAY_FIRST].into_iter().flat_map(|state| reasons.map(|reason| (state, reason))) {
        with_each(|schema, front| {
            let _holder =
                lock_first(schema, &format!("SET idle_in_transaction_session_timeout = '60s'; {reason}; {state}"));
            assert_eq!(front.go(How::Drain).ran, [], "{reason}; {state}");
            let free = connect(schema).query("SELECT FROM live FOR UPDATE SKIP LOCKED", &[]).unwrap();
            assert_eq!(free.len(), 1, "the drain has waited for the lock: {reason}; {state}");
        });
    }
}

#[test]
fn one_job_does_not_wait_for_a_locked_one_that_was_not_asked_for() {
    for state in ["", DELAY_FIRST] {
        with_each(|schema, front| {
            let _holder = lock_first(schema, &format!("SET idle_in_transaction_session_timeout = '60s'; {state}"));
            assert_eq!(front.go(How::One(JobId::from(2))).ran, [], "{state}");
            let free = connect(schema).query("SELECT FROM live FOR UPDATE SKIP LOCKED", &[]).unwrap();
            assert_eq!(free.len(), 1, "it has waited for the lock: {state}");
        });
    }
}

//! A drain beside jobs that another transaction has locked.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use postgres::Client;

use super::*;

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

/// The jobs that a drain runs. The holder runs `end` and commits as soon as `until` finds a row.
pub(super) fn drain_beside(
    schema: &TestSchema,
    front: &dyn Front,
    mut holder: Client,
    until: &str,
    end: &str,
) -> Vec<i64> {
    let (mut watcher, has_ended) = (connect(schema), AtomicBool::new(false));
    thread::scope(|scope| {
        scope.spawn(|| {
            while !has_ended.load(Ordering::Relaxed) && watcher.query(until, &[]).expect("rows").is_empty() {
                watcher.batch_execute("SELECT pg_sleep(0.01)").expect("a pause");
            }
            holder.batch_execute(&format!("{end}; COMMIT")).expect("a commit");
        });
        let ran = catch_unwind(AssertUnwindSafe(|| drain(front)));
        has_ended.store(true, Ordering::Relaxed);
        ran.expect("a drain")
    })
}

const DELAY_FIRST: &str = "UPDATE live SET state = 1 WHERE id = 1";
const AFTER_3_SECONDS: &str = "SELECT FROM live WHERE created_at < now() - interval '3 s' LIMIT 1";

#[test]
fn a_drain_runs_the_jobs_of_a_lane_when_the_lock_on_its_first_one_ends() {
    let postpone = "UPDATE live SET visible_at = now() + interval '1 h' WHERE id = 1";
    let cases: [(_, _, &[i64]); 3] =
        [("", "", &[1, 2]), (DELAY_FIRST, "DELETE FROM live WHERE id = 1", &[2]), (DELAY_FIRST, postpone, &[2])];
    for (before, end, expected) in cases {
        with_each(|schema, front| {
            // Then the lane is tried again only after a second.
            let ran = drain_beside(schema, front, lock_first(schema, before), "SELECT FROM turn WHERE misses > 4", end);
            assert_eq!(ran, expected, "{before}; {end}");
        });
    }
}

#[test]
fn a_drain_waits_for_a_locked_job_behind_a_thousand_that_are_blocked() {
    let jobs = r#"
        INSERT INTO limits (kind, lane, per_lane) VALUES ('remind', '', 0), ('remind', 'z', 1);
        SELECT enqueue('remind', '{"guest": "Ada"}', lane => coalesce(nullif(n, 1001)::text, 'z')) FROM generate_series(1, 1001) n;
        UPDATE live SET state = 1"#;
    with_each(|schema, front| {
        let mut holder = connect(schema);
        holder.batch_execute(jobs).unwrap();
        holder.batch_execute("BEGIN; SELECT FROM live FOR UPDATE").unwrap();
        assert_eq!(drain_beside(schema, front, holder, AFTER_3_SECONDS, ""), [1_001]);
    });
}

#[test]
fn a_drain_waits_for_a_locked_job_whose_signal_has_come() {
    let signalled = r#"
        SELECT signal(1, 'go', '1');
        UPDATE live SET state = 1, run_count = 1, visible_at = now() + interval '1 h' WHERE id = 1;
        INSERT INTO journal (job_id, run_no, event, at, claimed_by, waits) VALUES (1, 1, 7, now(), 'w', '[{"for": "signal", "name": "go"}]');
        SELECT note_wake(1)"#;
    with_each(|schema, front| {
        assert_eq!(drain_beside(schema, front, lock_first(schema, signalled), AFTER_3_SECONDS, ""), [1, 2]);
    });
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

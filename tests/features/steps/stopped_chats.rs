//! The signals of a job that does not complete.

use test_support::wait::until;
use venturi::JournalEvent::Cancelled;
use venturi::{Event, Observed};

use super::chains::{call, dies};
use super::flow::{Flow, Op, step};
use super::*;

#[test]
fn a_message_after_a_request_to_cancel_is_refused() {
    both(|fixture| {
        let job = fixture.start_keyed(&[Op::Stall, step("reply")]);
        let outcome = std::thread::scope(|scope| {
            let worker = scope.spawn(|| fixture.work());
            fixture.notes.wait_for("held");
            call!(fixture.cancel(job));
            let outcome = fixture.push_by_key(1, "one");
            fixture.notes.note("go");
            assert_eq!(worker.join().expect("no panic"), [Cancelled]);
            outcome
        });
        assert_eq!(outcome, SignalOutcome::AlreadyFinished);
    });
}

#[test]
fn the_next_chat_knows_the_events_of_one_that_was_cancelled_or_has_died() {
    for (is_cancelled, is_deleted) in [(true, false), (true, true), (false, false), (false, true)] {
        let fixture = Fixture::new(Front::Threads);
        let job = fixture.start_keyed(&[dies()]);
        assert_eq!(fixture.push_by_key(1, "one"), SignalOutcome::Sent);
        if is_cancelled {
            call!(fixture.cancel(job));
        }
        fixture.work();
        if is_deleted {
            call!(fixture.delete(job));
        }
        fixture.start_keyed(&[Op::Chat]);
        assert_eq!(fixture.push_by_key(1, "one"), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push_by_key(2, "two"), SignalOutcome::Sent);
    }
}

#[test]
fn a_worker_reports_the_unread_signals_of_jobs_that_die_or_are_cancelled_or_deleted() {
    let fixture = Fixture::new(Front::Threads);
    let jobs = [0; 6].map(|_| fixture.start(&[dies()]));
    let [cancelled, dead, cancelled_when_dead, deleted, cleaned, _] = jobs;
    let push = |job| assert_eq!(fixture.push(job, "message", 1, None), SignalOutcome::Sent);
    [cancelled, dead].into_iter().for_each(push);
    call!(fixture.cancel(cancelled));
    fixture.work();
    [cancelled_when_dead, deleted, cleaned].into_iter().for_each(push);
    call!(fixture.cancel(cancelled_when_dead));
    call!(fixture.delete(deleted));
    fixture.value(&format!("UPDATE finished SET finished_at = now() - interval '2 days' WHERE id = {cleaned}"));
    call!(fixture.cleanup(Cleanup::new().dead(DAY)));

    let notes = fixture.notes;
    let observer = move |observed: &Observed<'_>| {
        if let Event::SignalsUnread { job, kind: "flow", count: 1, .. } = observed.event {
            notes.note(job.to_string());
        }
    };
    let worker = venturi::blocking::Worker::builder(notes).database(fixture.schema.database());
    let worker = worker.register::<Flow>().observer(observer).build().expect("a worker");
    let shutdown = venturi::CancellationToken::new();
    let token = shutdown.clone();
    let running = std::thread::Builder::new().spawn(move || worker.run(token)).expect("a thread");
    until("five reports", || fixture.notes().len() >= 5);
    shutdown.cancel();
    running.join().expect("no panic").expect("it ends");
    assert_eq!(fixture.notes(), Vec::from_iter(jobs[..5].iter().map(JobId::to_string)));
}

#[test]
fn retention_reports_the_messages_that_a_dead_chat_has_accepted() {
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start_keyed(&[Op::Message("first".to_owned()), dies()]);
    assert_eq!(fixture.push_by_key(1, "one"), SignalOutcome::Sent);
    fixture.work();
    for id in ["two", "three"] {
        fixture.pass(DAY);
        assert_eq!(fixture.push_by_key(2, id), SignalOutcome::Sent);
    }
    fixture.pass(2 * DAY);
    fixture.take_notes();

    let notes = fixture.notes;
    let observer = move |observed: &Observed<'_>| {
        if let Event::SignalsUnread { job, count, .. } = observed.event {
            notes.note(format!("{count} of job {job}"));
        }
    };
    let worker = venturi::blocking::Worker::builder(notes).database(fixture.schema.database());
    let worker = worker.register::<Flow>().retain_dead(DAY).observer(observer);
    let (worker, shutdown) = (worker.build().expect("a worker"), venturi::CancellationToken::new());
    let token = shutdown.clone();
    let running = std::thread::Builder::new().spawn(move || worker.run(token)).expect("a thread");
    until("the report", || !fixture.notes().is_empty());
    shutdown.cancel();
    running.join().expect("no panic").expect("it ends");
    assert_eq!(fixture.notes(), [format!("2 of job {job}")]);
    assert!(call!(fixture.job(job)).is_none());
}

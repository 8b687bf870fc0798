//! Signals that a job might never read: closing a series, the warning at the end, and setting one aside.

use std::sync::Arc;

use venturi::JournalEvent::{Completed, Dead, Paused, Retried};
use venturi::{ErrorKind, Event, Observed, RequeueOptions};

use super::flow::{Flow, Op, message, step};
use super::*;

fn last(wait: &str, timeout: Duration) -> Op {
    Op::LastMessage(wait.to_owned(), timeout)
}

impl Fixture {
    /// Runs all flows that are due. Returns each job that has completed over unread signals, with their number.
    pub(super) fn work_and_observe(&self, discards: bool) -> Vec<(JobId, u64)> {
        let seen = Arc::new(Mutex::new(Vec::new()));
        let unread = Arc::clone(&seen);
        let observer = move |observed: &Observed<'_>| {
            if let Event::SignalsUnread { job, kind: "flow", count, .. } = observed.event {
                unread.lock().expect("no panic").push((*job, *count));
            }
        };
        macro_rules! builder {
            ($front:ident) => {{
                let builder = venturi::$front::Worker::builder(self.notes).database(self.schema.database());
                let builder = builder.register::<Flow>().observer(observer);
                if discards { builder.discard_completed() } else { builder }
            }};
        }
        match self.front {
            Front::Threads => builder!(blocking).build().and_then(venturi::blocking::Worker::drain),
            Front::Futures => tokio::runtime::Runtime::new()
                .expect("a runtime")
                .block_on(async { builder!(r#async).spawner(tokio::spawn).build()?.drain().await }),
        }
        .expect("it ends");
        let mut seen = std::mem::take(&mut *seen.lock().expect("no panic"));
        seen.sort();
        seen
    }

    fn set_aside(&self, job: JobId, name: &str, number: u32) -> Result<bool, venturi::Error> {
        match self.front {
            Front::Threads => self.queue.set_signal_aside(job, name, number),
            Front::Futures => futures_lite::future::block_on(async {
                let queue = venturi::r#async::Queue::connect(&self.schema.database()).await?;
                queue.set_signal_aside(job, name, number).await
            }),
        }
    }
}

#[test]
fn a_last_wait_takes_what_has_come_after_its_timeout_and_then_refuses_senders() {
    both(|fixture| {
        let job = fixture.start(&[last("a", DAY), last("b", DAY), last("c", Duration::ZERO), Op::Nap(DAY)]);
        assert_eq!(fixture.work(), [Paused]);
        fixture.pass(2 * DAY);
        assert_eq!(fixture.push(job, "message", 1, Some("one")), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["Some(1)".to_owned()]));
        fixture.pass(2 * DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], names(["Some(1)", "None", "None"]).to_vec()));
        for _ in 0..2 {
            assert_eq!(fixture.push(job, "message", 2, Some("two")), SignalOutcome::AlreadyFinished);
        }
        assert_eq!(fixture.signal(job, "message", 2), SignalOutcome::AlreadyFinished);
        assert_eq!(fixture.push(job, "message", 1, Some("one")), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push(job, "other", 3, None), SignalOutcome::Sent);
        let closed = fixture.spans(job).into_iter().filter(|span| span == "signal \"message\": closed");
        assert_eq!(closed.count(), 1);
    });
}

#[test]
fn a_message_whose_transaction_is_open_when_the_series_would_close_is_read() {
    both(|fixture| {
        let job = fixture.start(&[last("a", Duration::ZERO)]);
        let mut client = fixture.client();
        let mut transaction = client.transaction().expect("a transaction");
        fixture.queue.push_signal_with(&mut transaction, job, "message", &1, None).expect("an answer");
        let pid: i32 = transaction.query_one("SELECT pg_backend_pid()", &[]).expect("an answer").get(0);
        std::thread::scope(|scope| {
            let worker = scope.spawn(|| fixture.work());
            let waiting = format!("SELECT count(*) FROM pg_stat_activity WHERE {pid} = ANY (pg_blocking_pids(pid))");
            test_support::wait::until("the closing waits", || fixture.value(&waiting) == "1");
            transaction.commit().expect("an answer");
            assert_eq!(worker.join().expect("no panic"), [Completed]);
        });
        assert_eq!(fixture.take_notes(), ["Some(1)"]);
    });
}

#[test]
fn an_event_that_a_closed_chat_has_answered_does_not_count_for_the_next_one_for_a_month() {
    both(|fixture| {
        fixture.start_keyed(&[message("a"), last("b", Duration::ZERO)]);
        fixture.push_by_key(1, "one");
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.push_by_key(1, "one"), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push_by_key(2, "two"), SignalOutcome::AlreadyFinished);
        fixture.start_keyed(&[Op::Nap(99 * DAY)]);
        assert_eq!(fixture.push_by_key(1, "one"), SignalOutcome::NotNeeded);
        assert_eq!(fixture.push_by_key(2, "two"), SignalOutcome::Sent);
        let days = "SELECT round(extract(epoch FROM expires_at - now()) / 86400) FROM kept_signal_id";
        assert_eq!(fixture.value(days), "30");
        assert_eq!(fixture.value("SELECT count(*) FROM once"), "1");
    });
}

#[test]
fn each_job_that_completes_over_unread_signals_is_reported() {
    for discards in [false, true] {
        for front in fronts() {
            let fixture = Fixture::new(front);
            let reads_all = [message("a"), message("b")];
            let hands_over = [Op::ContinueAs(Flow(reads_all.to_vec()))];
            let flows: [&[Op]; 5] = [&[], &[message("a")], &[Op::CompleteIn], &reads_all, &hands_over];
            let jobs = flows.map(|ops| fixture.start(ops));
            for job in jobs {
                fixture.push(job, "message", 1, None);
                fixture.push(job, "message", 2, Some("two"));
            }
            assert_eq!(fixture.work_and_observe(discards), [(jobs[0], 2), (jobs[1], 1), (jobs[2], 2)]);
        }
    }
}

#[test]
fn odd_names_and_values_are_counted_and_handed_over() {
    let fixture = Fixture::new(Front::Threads);
    let name = r#"a "b" \ ü (signal 99999999999)"#;
    let job = fixture.start(&[Op::Await(name.to_owned()), Op::ContinueAs(Flow(vec![]))]);
    fixture.push(job, name, 1, None);
    fixture.push(job, name, "\0", None);
    let unread = fixture.work_and_observe(false);
    let signals = fixture.queue.unread_signals(unread[0].0).expect("an answer");
    let signals: Vec<_> =
        signals.iter().map(|it| (&*it.name, it.number, it.value::<String>().expect("text"))).collect();
    assert_eq!(signals, [(name, 1, "\0".to_owned())]);
}

#[test]
fn a_series_goes_on_behind_a_value_that_is_set_aside() {
    both(|fixture| {
        let job = fixture.start(&[Op::Chat]);
        fixture.push(job, "message", 1, None);
        fixture.push(job, "message", "2", None);
        fixture.push(job, "message", 3, None);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Retried], vec!["1".to_owned()]));
        assert!(
            fixture.status(job).1.ends_with("set the unread signal with the number 2 aside"),
            "{:?}",
            fixture.status(job)
        );
        for (name, number, is_unread) in
            [("message", 1, false), ("other", 2, false), ("message", 2, true), ("message", 2, false)]
        {
            assert_eq!(fixture.set_aside(job, name, number).expect("an answer"), is_unread, "{name} {number}");
        }
        let unread = fixture.queue.unread_signals(job).expect("an answer");
        assert_eq!(Vec::from_iter(unread.iter().map(|it| it.number)), [3]);
        fixture.queue.retry(job).expect("an answer");
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["3".to_owned()]));
        assert!(fixture.spans(job).contains(&"signal \"message (signal 2)\": set-aside".to_owned()));
    });
}

#[test]
fn a_first_run_passes_over_it_too_and_a_running_job_is_refused() {
    both(|fixture| {
        let job = fixture.start(&[Op::Stall, message("a"), Op::Await("yes".to_owned())]);
        fixture.push(job, "message", 1, None);
        fixture.push(job, "message", 2, None);
        fixture.signal(job, "yes", 3);
        assert!(fixture.set_aside(job, "message", 1).expect("an answer"));
        assert!(fixture.set_aside(job, "yes", 1).expect("an answer"));
        assert_eq!(fixture.signal(job, "yes", 4), SignalOutcome::Sent);
        std::thread::scope(|scope| {
            let worker = scope.spawn(|| fixture.work());
            fixture.notes.wait_for("held");
            assert_eq!(fixture.set_aside(job, "message", 2).expect_err("it runs").kind(), ErrorKind::Conflict);
            fixture.notes.note("go");
            assert_eq!(worker.join().expect("no panic"), [Completed]);
        });
        assert_eq!(fixture.take_notes()[2..], ["Some(2)", "Some(4)"]);
    });
}

#[test]
fn a_requeue_that_forgets_the_signals_of_a_name_forgets_which_were_set_aside() {
    both(|fixture| {
        let job = fixture.start(&[step("draft"), Op::Await("yes".to_owned()), Op::DieUntil("never".to_owned())]);
        fixture.signal(job, "yes", 1);
        fixture.set_aside(job, "yes", 1).expect("an answer");
        fixture.signal(job, "yes", 2);
        assert_eq!(fixture.work(), [Dead]);
        fixture.queue.requeue_workflow(job, RequeueOptions::new().from_step("draft")).expect("an answer");
        fixture.take_notes();
        assert_eq!(fixture.signal(job, "yes", 3), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Dead], names(["draft", "Some(3)"]).to_vec()));
    });
}

#[test]
fn an_event_that_is_repeated_after_its_job_is_not_needed_but_a_later_job_may_use_its_id() {
    for discards in [false, true] {
        let fixture = Fixture::new(Front::Threads);
        let keyless = fixture.start(&[message("a")]);
        fixture.push(keyless, "message", 1, Some("one"));
        fixture.start_keyed(&[message("a")]);
        fixture.push_by_key(1, "one");
        fixture.work_and_observe(discards);
        let by_id = fixture.push(keyless, "message", 1, Some("one"));
        assert_eq!(by_id, if discards { SignalOutcome::NotFound } else { SignalOutcome::NotNeeded });
        fixture.value("DELETE FROM once");
        assert_eq!(
            [fixture.push_by_key(1, "one"), fixture.push_by_key(2, "two")],
            [SignalOutcome::NotNeeded, SignalOutcome::NotFound]
        );
        fixture.start_keyed(&[message("a")]);
        assert_eq!(fixture.push_by_key(1, "one"), SignalOutcome::Sent);
    }
}

#[test]
fn no_result_of_a_step_passes_for_the_receipt_of_a_signal() {
    both(|fixture| {
        let words = Op::Words(names(["signal", "message"]).to_vec());
        let job = fixture.start(&[words, Op::Nap(DAY), Op::Message("first".to_owned())]);
        fixture.push(job, "message", 7, None);
        fixture.work();
        assert_eq!(fixture.queue.unread_signals(job).expect("an answer").len(), 1);
        fixture.pass(DAY);
        fixture.work();
        assert_eq!(fixture.take_notes(), ["Some(7)"]);
    });
}

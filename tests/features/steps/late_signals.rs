//! A timeout ends one wait. A signal that comes after it stays for the next wait of its name.

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{RequeueOptions, SpanKind};

use super::flow::{Op, message};
use super::*;

fn first_wait() -> Op {
    Op::Await("message".to_owned())
}

impl Fixture {
    /// Starts a job, and lets the time of its first wait pass.
    fn start_overdue(&self, ops: &[Op]) -> JobId {
        let job = self.start(ops);
        assert_eq!(self.work(), [Paused]);
        self.pass(2 * DAY);
        job
    }

    fn signals_in_timeline(&self, job: JobId) -> Vec<String> {
        let spans = self.queue.timeline(job, None).expect("an answer").spans;
        let signals = spans.iter().filter(|span| span.kind == SpanKind::Signal);
        signals.map(|span| format!("{} {}", span.outcome(), span.result.as_deref().unwrap_or("-"))).collect()
    }
}

#[test]
fn a_second_wait_gets_a_plain_signal_once() {
    both(|fixture| {
        let job = fixture.start_overdue(&[first_wait(), message("grace"), message("more")]);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["None".to_owned()]));
        assert_eq!(fixture.signal(job, "message", 42), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], names(["None", "Some(42)"]).to_vec()));
        assert_eq!(fixture.signal(job, "message", 42), SignalOutcome::NotNeeded);
        fixture.pass(2 * DAY);
        assert_eq!(
            (fixture.work(), fixture.take_notes()),
            (vec![Completed], names(["None", "Some(42)", "None"]).to_vec())
        );
        assert_eq!(fixture.signals_in_timeline(job), ["timed-out -", "sent 42"]);
    });
}

#[test]
fn a_signal_between_two_waits_reaches_the_second() {
    both(|fixture| {
        for has_noticed_timeout in [false, true] {
            let job = fixture.start_overdue(&[first_wait(), Op::Nap(DAY), message("grace")]);
            if has_noticed_timeout {
                fixture.work();
            }
            fixture.signal(job, "message", 42);
            fixture.work();
            fixture.take_notes();
            fixture.pass(2 * DAY);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["None", "Some(42)"]).to_vec()));
        }
    });
}

#[test]
fn a_signal_that_is_too_late_shows_in_the_timeline_and_is_unread() {
    both(|fixture| {
        let job = fixture.start_overdue(&[first_wait()]);
        for _ in 0..2 {
            assert_eq!(fixture.signal(job, "message", 42), SignalOutcome::NotNeeded);
        }
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["None".to_owned()]));
        assert_eq!(fixture.signals_in_timeline(job), ["timed-out -", "too-late 42"]);
        assert_eq!(fixture.queue.unread_signals(job).expect("an answer").len(), 1);
    });
}

#[test]
fn a_requeue_from_the_wait_forgets_a_late_signal_with_the_timeout() {
    both(|fixture| {
        let job = fixture.start_overdue(&[first_wait(), Op::DieUntil("Some(2)".to_owned())]);
        fixture.signal(job, "message", 1);
        assert_eq!(fixture.work(), [Dead]);
        let done = fixture.queue.requeue_workflow(job, RequeueOptions::new().from_step("message")).expect("an answer");
        assert_eq!((done.forgotten_signals, fixture.work()), (vec!["message".to_owned()], vec![Paused]));
        assert_eq!(fixture.signal(job, "message", 2), SignalOutcome::Sent);
        assert_eq!(fixture.work(), [Completed]);
    });
}

#[test]
fn a_requeue_that_keeps_signals_gives_a_late_one_to_the_first_wait() {
    both(|fixture| {
        for second_wait in [Op::Nap(Duration::ZERO), message("grace")] {
            let job = fixture.start_overdue(&[first_wait(), second_wait, Op::DieUntil("never".to_owned())]);
            fixture.signal(job, "message", 42);
            assert_eq!((fixture.work().last(), fixture.take_notes()[0].as_str()), (Some(&Dead), "None"));
            let options = RequeueOptions::new().from_step("message").keep_signals();
            assert!(fixture.queue.requeue_workflow(job, options).expect("an answer").forgotten_signals.is_empty());
            fixture.work();
            assert_eq!(fixture.take_notes()[0], "Some(42)");
            assert!(fixture.queue.unread_signals(job).expect("an answer").is_empty());
        }
    });
}

#[test]
fn a_signal_that_a_restore_has_lost_reaches_a_wait_whose_time_is_started_anew() {
    both(|fixture| {
        for (wait, name) in [(message("week"), "week"), (Op::Await("message".to_owned()), "message")] {
            let job = fixture.start(&[wait]);
            fixture.work();
            fixture.pass(2 * DAY);
            fixture.queue.cancel(job).expect("an answer");
            let anew = RequeueOptions::new().from_step(name).dead_children().keep_signals();
            fixture.queue.requeue_workflow(job, anew).expect("an answer");
            assert_eq!(fixture.push(job, "message", 7, Some("evt")), SignalOutcome::Sent);
            fixture.work();
            assert_eq!(fixture.take_notes(), ["Some(7)"]);
        }
    });
}

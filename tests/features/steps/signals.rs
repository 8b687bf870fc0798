//! A signal is a message that never changes. Each is delivered once.

use venturi::JournalEvent::{Completed, Dead, Paused, Retried};

use super::flow::Op;
use super::*;

const MONTH: Duration = Duration::from_secs(30 * 86_400);

#[test]
fn a_signal_that_was_read_stays_when_its_type_changes_and_a_rollback_heals_the_job() {
    for is_recorded in [true, false] {
        for fixture in [Fixture::new(Front::Threads), Fixture::new(Front::Futures)] {
            let job = fixture.start(&[Op::Approve(false)]);
            fixture.signal(job, "approved", true);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
            if !is_recorded {
                // Workers of schema 31 store nothing when they read a signal.
                fixture.value("DELETE FROM journal WHERE part_of IS NOT NULL");
            }
            fixture.deploy(job, &[Op::Approve(true)]);
            fixture.pass(MONTH + DAY);
            assert_eq!(fixture.work(), [Retried]);
            assert!(
                fixture.status(job).1.starts_with("cannot read the signal \"approved\""),
                "{:?}",
                fixture.status(job)
            );
            fixture.pass(2 * DAY);
            assert_eq!(fixture.work(), [Retried], "no timeout ends the wait");
            fixture.deploy(job, &[Op::Approve(false)]);
            fixture.pass(DAY);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec![]));
        }
    }
}

#[test]
fn a_loop_over_first_of_gets_one_payment_once() {
    both(|fixture| {
        let job = fixture.start(&[Op::Collect(200)]);
        assert_eq!(fixture.signal(job, "paid", 42), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["book 42".to_owned()]));
        for repeated in [42, 43] {
            assert_eq!(fixture.signal(job, "paid", repeated), SignalOutcome::NotNeeded);
        }
        fixture.work();
        fixture.pass(2 * DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec![]));
    });
}

#[test]
fn the_first_value_that_the_job_can_read_counts() {
    both(|fixture| {
        let job = fixture.start(&[Op::Approve(false)]);
        fixture.signal(job, "approved", "yes");
        fixture.signal(job, "approved", true);
        fixture.signal(job, "approved", false);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
        let job = fixture.start(&[Op::Collect(1)]);
        fixture.signal(job, "paid", "forty-two");
        fixture.signal(job, "paid", 42);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], vec!["book 42".to_owned()]));
    });
}

#[test]
fn a_value_that_one_version_cannot_read_stays_for_one_that_can() {
    both(|fixture| {
        let job = fixture.start(&[Op::Approve(true)]);
        fixture.signal(job, "approved", true);
        assert_eq!(fixture.work(), [Retried, Paused]);
        assert!(fixture.status(job).1.contains("can't read a stored value"), "{:?}", fixture.status(job));
        fixture.deploy(job, &[Op::Approve(false)]);
        fixture.pass(2 * DAY);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
    });
}

#[test]
fn a_dead_job_keeps_its_signals_for_a_requeue_and_a_cancelled_one_takes_none() {
    both(|fixture| {
        let job = fixture.start(&[Op::DieUntil("repaired".to_owned()), Op::Collect(1)]);
        assert_eq!(fixture.work(), [Dead]);
        assert_eq!(fixture.signal(job, "paid", 42), SignalOutcome::Sent);
        assert_eq!((fixture.work(), fixture.status(job).0), (vec![], JobStatus::Dead));
        fixture.notes.note("repaired");
        fixture.queue.requeue(job).expect("an answer");
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["repaired", "book 42"]).to_vec()));
        let job = fixture.start(&[]);
        fixture.queue.cancel(job).expect("an answer");
        assert_eq!(fixture.signal(job, "paid", 42), SignalOutcome::AlreadyFinished);
    });
}

#[test]
fn a_webhook_that_repeats_itself_does_not_fill_the_journal() {
    let fixture = Fixture::new(Front::Threads);
    let job = fixture.start(&[]);
    let signals = || fixture.value("SELECT count(*) FROM journal");
    fixture.value(&format!("SELECT count(signal({job}, 'paid', '42')) FROM generate_series(1, 50)"));
    assert_eq!(signals(), "1");
    fixture.value(&format!("SELECT count(signal({job}, 'paid', to_json(n))) FROM generate_series(100, 150) n"));
    assert_eq!(signals(), "10");
}

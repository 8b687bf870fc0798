//! A signal is a message that never changes. Each is delivered once.

use venturi::JournalEvent::{Completed, Dead, Paused, Retried};

use super::flow::Op;
use super::*;

const MONTH: Duration = Duration::from_secs(30 * 86_400);

#[test]
fn a_signal_that_was_read_stays_when_its_type_changes_and_a_rollback_heals_the_job() {
    for is_recorded in [true, false] {
        for place in [Place::new(Front::Threads), Place::new(Front::Futures)] {
            let job = place.start(&[Op::Approve(false)]);
            place.signal(job, "approved", true);
            assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
            if !is_recorded {
                // Workers of schema 31 store nothing when they read a signal.
                place.value("DELETE FROM journal WHERE part_of IS NOT NULL");
            }
            place.deploy(job, &[Op::Approve(true)]);
            place.pass(MONTH + DAY);
            assert_eq!(place.work(), FAILS);
            assert!(place.status(job).1.starts_with("cannot read the signal \"approved\""), "{:?}", place.status(job));
            place.pass(2 * DAY);
            assert_eq!(place.work(), [Retried], "no timeout ends the wait");
            place.deploy(job, &[Op::Approve(false)]);
            place.pass(DAY);
            assert_eq!((place.work(), place.take_notes()), (vec![Completed], vec![]));
        }
    }
}

#[test]
fn a_loop_over_first_of_gets_one_payment_once() {
    both(|place| {
        let job = place.start(&[Op::Collect(200)]);
        assert_eq!(place.signal(job, "paid", 42), SignalOutcome::Sent);
        assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec!["book 42".to_owned()]));
        for repeated in [42, 43] {
            assert_eq!(place.signal(job, "paid", repeated), SignalOutcome::NotNeeded);
        }
        place.work();
        place.pass(2 * DAY);
        assert_eq!((place.work(), place.take_notes()), (vec![Completed], vec![]));
    });
}

#[test]
fn the_first_value_that_the_job_can_read_counts() {
    both(|place| {
        let job = place.start(&[Op::Approve(false)]);
        place.signal(job, "approved", "yes");
        place.signal(job, "approved", true);
        place.signal(job, "approved", false);
        assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
        let job = place.start(&[Op::Collect(1)]);
        place.signal(job, "paid", "forty-two");
        place.signal(job, "paid", 42);
        assert_eq!((place.work(), place.take_notes()), (vec![Completed], vec!["book 42".to_owned()]));
    });
}

#[test]
fn a_value_that_one_version_cannot_read_stays_for_one_that_can() {
    both(|place| {
        let job = place.start(&[Op::Approve(true)]);
        place.signal(job, "approved", true);
        assert_eq!(place.work(), [Retried, Paused]);
        assert!(place.status(job).1.contains("can't read a stored value"), "{:?}", place.status(job));
        place.deploy(job, &[Op::Approve(false)]);
        place.pass(2 * DAY);
        assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
    });
}

#[test]
fn a_dead_job_keeps_its_signals_for_a_requeue_and_a_cancelled_one_takes_none() {
    both(|place| {
        let job = place.start(&[Op::DieUntil("repaired".to_owned()), Op::Collect(1)]);
        assert_eq!(place.work(), [Dead]);
        assert_eq!(place.signal(job, "paid", 42), SignalOutcome::Sent);
        assert_eq!((place.work(), place.status(job).0), (vec![], JobStatus::Dead));
        place.notes.note("repaired");
        place.queue.requeue(job).expect("an answer");
        assert_eq!((place.work(), place.take_notes()), (vec![Completed], names(["repaired", "book 42"]).to_vec()));
        let job = place.start(&[]);
        place.queue.cancel(job).expect("an answer");
        assert_eq!(place.signal(job, "paid", 42), SignalOutcome::AlreadyFinished);
    });
}

/// What a worker of schema 31 sends when it can't decode a signal.
const OLD_REFUSAL: &str = "
    WITH gone AS (DELETE FROM journal s WHERE s.note = 'approved' AND s.event = 14 RETURNING s.*)
    INSERT INTO journal (job_id, run_no, event, at, note, attachment)
    SELECT g.job_id, g.run_no, g.event, g.at, format('%s (refused, entry %s)', g.note, g.id), g.attachment FROM gone g";

#[test]
fn a_worker_of_schema_31_that_refuses_a_value_gets_the_next_one() {
    let place = Place::new(Front::Threads);
    let job = place.start(&[Op::Approve(false)]);
    for value in ["\"yes\"", "\"sure\"", "true"] {
        place.value(&format!("SELECT answer FROM store_signal({job}, NULL, NULL, 'approved', '{value}')"));
    }
    for next in ["\"sure\"", "true"] {
        place.value(OLD_REFUSAL);
        assert_eq!(place.value("SELECT attachment FROM journal WHERE note = 'approved'"), next);
    }
    assert_eq!((place.work(), place.take_notes()), (vec![Paused], vec!["publish".to_owned()]));
}

#[test]
fn a_webhook_that_repeats_itself_does_not_fill_the_journal() {
    let place = Place::new(Front::Threads);
    let job = place.start(&[]);
    let signals = || place.value("SELECT count(*) FROM journal");
    place.value(&format!("SELECT count(signal({job}, 'paid', '42')) FROM generate_series(1, 50)"));
    assert_eq!(signals(), "1");
    place.value(&format!("SELECT count(signal({job}, 'paid', to_json(n))) FROM generate_series(100, 150) n"));
    assert_eq!(signals(), "10");
}

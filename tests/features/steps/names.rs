//! A name is taken only while its step runs or is stored, and a result is never dropped in silence.

use venturi::JournalEvent::{Completed, Dead, Retried};

use super::flow::{Op, step};
use super::*;

#[test]
fn a_transaction_that_was_rolled_back_can_be_repeated_with_the_same_names() {
    both(|place| {
        place.start(&[Op::Repeat(2), step("ship")]);
        assert_eq!(place.work(), [Completed]);
        assert_eq!(place.take_notes(), ["debit", "credit", "debit", "credit", "debit", "credit", "ship"]);
        assert_eq!(place.value("SELECT string_agg(note, ' ' ORDER BY id) FROM journal"), "debit credit ship");
    });
}

#[test]
fn a_step_that_has_failed_can_be_tried_again_in_the_same_run() {
    both(|place| {
        place.start(&[Op::Insist]);
        assert_eq!((place.work(), place.take_notes()), (vec![Completed], names(["call"; 3]).to_vec()));
    });
}

#[test]
fn the_name_of_a_committed_step_is_taken_and_its_work_does_not_run_again() {
    both(|place| {
        for second in [Op::Repeat(0), step("debit")] {
            let job = place.start(&[Op::Repeat(0), second]);
            assert_eq!(place.work().last(), Some(&Dead));
            assert_eq!(place.take_notes(), ["debit", "credit"]);
            assert!(place.status(job).1.contains("was used before in this run"), "{:?}", place.status(job));
        }
    });
}

#[test]
fn a_step_that_has_failed_for_good_ends_its_job_at_once() {
    both(|place| {
        let job = place.start(&[Op::GiveUp]);
        assert_eq!(place.work(), [Dead]);
        assert!(place.status(job).1.contains("sold out"), "{:?}", place.status(job));
    });
}

#[test]
fn an_attachment_after_the_completion_is_an_error() {
    both(|place| {
        let job = place.start(&[Op::Attach(1), Op::CompleteIn, Op::Attach(1), Op::Attach(42)]);
        assert!(!place.work().contains(&Retried));
        let errors = place.take_notes();
        assert!(matches!(&errors[..], [only] if only.contains("before complete_in")), "{errors:?}");
        assert_eq!(place.job(job).attachment::<i32>().expect("a number"), Some(1));
    });
}

#[test]
fn a_transaction_that_has_tried_to_complete_the_job_can_be_repeated() {
    both(|place| {
        let job = place.start(&[Op::RepeatToTheEnd(2)]);
        assert_eq!(place.work(), [Completed], "{:?}", place.status(job));
        assert_eq!(place.job(job).attachment::<usize>().expect("a number"), Some(2));
        assert_eq!(place.value("SELECT string_agg(note, ' ' ORDER BY id) FROM journal"), "debit credit");
    });
}

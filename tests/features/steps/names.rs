//! A name is taken only while its step runs or is stored, and a result is never dropped in silence.

use venturi::JournalEvent::{Completed, Dead, Retried};

use super::flow::{Op, step};
use super::*;

#[test]
fn a_transaction_that_was_rolled_back_can_be_repeated_with_the_same_names() {
    both(|fixture| {
        fixture.start(&[Op::Repeat(2), step("ship")]);
        assert_eq!(fixture.work(), [Completed]);
        assert_eq!(fixture.take_notes(), ["debit", "credit", "debit", "credit", "debit", "credit", "ship"]);
        assert_eq!(fixture.value("SELECT string_agg(note, ' ' ORDER BY id) FROM journal"), "debit credit ship");
    });
}

#[test]
fn a_step_that_has_failed_can_be_tried_again_in_the_same_run() {
    both(|fixture| {
        fixture.start(&[Op::Insist]);
        assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed], names(["call"; 3]).to_vec()));
    });
}

#[test]
fn the_name_of_a_committed_step_is_taken_and_its_work_does_not_run_again() {
    both(|fixture| {
        for second in [Op::Repeat(0), step("debit")] {
            let job = fixture.start(&[Op::Repeat(0), second]);
            assert_eq!(fixture.work().last(), Some(&Dead));
            assert_eq!(fixture.take_notes(), ["debit", "credit"]);
            assert!(fixture.status(job).1.contains("was used before in this run"), "{:?}", fixture.status(job));
        }
    });
}

#[test]
fn a_step_that_has_failed_for_good_ends_its_job_at_once() {
    both(|fixture| {
        let job = fixture.start(&[Op::GiveUp]);
        assert_eq!(fixture.work(), [Dead]);
        assert!(fixture.status(job).1.contains("sold out"), "{:?}", fixture.status(job));
    });
}

#[test]
fn an_attachment_after_the_completion_is_an_error() {
    both(|fixture| {
        let job = fixture.start(&[Op::Attach(1), Op::CompleteIn, Op::Attach(1), Op::Attach(42)]);
        assert!(!fixture.work().contains(&Retried));
        let errors = fixture.take_notes();
        assert!(matches!(&errors[..], [only] if only.contains("before complete_in")), "{errors:?}");
        assert_eq!(fixture.job(job).attachment::<i32>().expect("a number"), Some(1));
    });
}

#[test]
fn a_transaction_that_has_tried_to_complete_the_job_can_be_repeated() {
    both(|fixture| {
        let job = fixture.start(&[Op::RepeatToTheEnd(2)]);
        assert_eq!(fixture.work(), [Completed], "{:?}", fixture.status(job));
        assert_eq!(fixture.job(job).attachment::<usize>().expect("a number"), Some(2));
        assert_eq!(fixture.value("SELECT string_agg(note, ' ' ORDER BY id) FROM journal"), "debit credit");
    });
}

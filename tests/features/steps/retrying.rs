//! The retry of an operator, and changes that expect a state.

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{ErrorKind, PendingState, RetriedAll, RetryOutcome, Submit};

use super::flow::{Flow, Op, step};
use super::*;

/// Calls a method of the queue of the place's front-end.
macro_rules! ask {
    ($place:ident, $($call:tt)*) => {
        match $place.front {
            Front::Threads => $place.queue.$($call)*,
            Front::Futures => futures_lite::future::block_on(venturi::r#async::Queue::lazy(&$place.schema.database()).$($call)*),
        }
    };
}

fn die() -> Op {
    Op::DieUntil("# repaired".to_owned())
}

impl Place {
    fn retry(&self, job: JobId) -> RetryOutcome {
        ask!(self, retry(job)).expect("an answer")
    }

    /// The jobs that are ready, those that are requeued, and their children.
    fn retry_all(&self, filter: JobFilter) -> [u64; 3] {
        let RetriedAll { ready, requeued, children, .. } = ask!(self, retry_all(filter)).expect("an answer");
        [ready, requeued, children]
    }
}

#[test]
fn a_retry_ends_a_backoff_and_no_other_wait() {
    both(|place| {
        let failing = [place.enqueue(&[Need("open".to_owned())]), place.start(&[Op::Book(9, false), Op::Nap(DAY)])];
        let delayed = place.queue.enqueue(Submit::new(Flow(vec![])).delay(DAY)).expect("enqueued").id;
        let waiting = [delayed, place.start(&[Op::Nap(DAY)]), place.start(&[Op::Chat])];
        place.work();
        assert_eq!(place.retry_all(JobFilter::new().state(PendingState::Sleeping)), [0; 3]);
        assert_eq!((place.retry_all(JobFilter::new()), place.work().len()), ([2, 0, 0], 2));
        place.notes.note("open");
        assert_eq!(waiting.map(|job| place.retry(job)), [RetryOutcome::NotNeeded; 3]);
        assert_eq!(failing.map(|job| place.retry(job)), [RetryOutcome::Ready; 2]);
        assert_eq!(place.work(), [Completed, Paused]);
        assert_eq!(failing.map(|job| place.retry(job)), [RetryOutcome::AlreadyCompleted, RetryOutcome::NotNeeded]);
        assert_eq!(place.retry_all(JobFilter::new().status(JobStatus::Completed)), [0; 3]);
        assert_eq!((place.work(), place.retry(JobId::from(99_999))), (vec![], RetryOutcome::NotFound));
    });
}

#[test]
fn each_way_to_retry_a_family_completes_it_without_another_death() {
    both(|place| {
        let ways: [fn(&Place, JobId); 4] = [
            |place, job| assert!(matches!(place.retry(job), RetryOutcome::Requeued { children: 3, .. })),
            |place, job| assert_eq!(place.retry_all(JobFilter::new().up_to(job)), [0, 1, 3]),
            |place, _| assert_eq!(place.retry_all(JobFilter::new()), [0, 1, 3]),
            |place, job| {
                assert_eq!(place.retry_all(JobFilter::new().parent(job)), [0, 1, 1]);
                assert_eq!(place.retry_all(JobFilter::new()), [0, 1, 1], "the cancelled sibling comes back");
            },
        ];
        for retry in ways {
            let chapter = Flow(vec![Op::Import(vec![Flow(vec![die()])], false)]);
            let job = place.start(&[Op::Import(vec![chapter, Flow(vec![Op::Nap(DAY)])], true), step("publish")]);
            place.work();
            retry(place, job);
            place.notes.note("# repaired");
            assert!(!place.work().contains(&Dead));
            place.pass(2 * DAY);
            assert_eq!((place.work(), place.take_notes()), (vec![Completed; 2], vec!["publish".to_owned()]));
        }
    });
}

#[test]
fn a_cancelled_job_comes_back_only_on_request_and_sleeps_on() {
    both(|place| {
        let job = place.start(&[Op::Spawn(vec![Flow(vec![Op::Nap(DAY)])])]);
        place.work();
        place.queue.cancel(job).expect("an answer");
        assert_eq!(place.retry_all(JobFilter::new()), [0; 3]);
        assert_eq!(place.retry_all(JobFilter::new().status(JobStatus::Cancelled)), [0, 1, 1]);
        assert_eq!(place.work(), [Paused; 2]);
    });
}

#[test]
fn the_children_of_a_job_that_cannot_come_back_stay_dead() {
    both(|place| {
        let import = || Submit::new(Flow(vec![Op::Import(vec![Flow(vec![die()])], false)])).once_until_ended("file");
        let job = place.queue.enqueue(import()).expect("enqueued").id;
        place.work();
        let later = place.queue.enqueue(import()).expect("enqueued").id;
        assert_eq!((place.retry(job), place.statuses().as_str()), (RetryOutcome::Conflict(later), "dead dead pending"));
    });
}

#[test]
fn a_change_that_expects_an_earlier_state_is_refused() {
    both(|place| {
        let job = place.start(&[Op::Nap(DAY), Op::Nap(DAY)]);
        place.work();
        ask!(place, if_still(JobStatus::Pending, 1).run_now(job)).expect("the first sleep ends");
        assert_eq!(place.work(), [Paused]);
        let refused = [
            ask!(place, if_still(JobStatus::Pending, 1).run_now(job)).map(drop),
            ask!(place, if_still(JobStatus::Pending, 1).replay(job)).map(drop),
            ask!(place, if_still(JobStatus::Claimed, 2).cancel(job)).map(drop),
        ];
        assert_eq!(refused.map(|it| it.map_err(|error| error.kind())), [Err(ErrorKind::Conflict); 3]);
        assert_eq!((place.work(), place.status(job).0), (vec![], JobStatus::Pending));
    });
}

#[test]
fn siblings_come_back_if_a_child_had_died_before_its_parent_paused() {
    both(|place| {
        let job = place.start(&[Op::Import(vec![Flow(vec![Op::Nap(DAY), die()]), Flow(vec![Op::Nap(9 * DAY)])], true)]);
        place.work();
        place.value(&format!("DELETE FROM journal WHERE job_id = {job} AND waits <> '[]'"));
        place.pass(DAY);
        place.work();
        place.queue.run_now(job).expect("an answer");
        place.work();
        assert_eq!(place.statuses(), "dead dead cancelled");
        assert!(matches!(place.retry(job), RetryOutcome::Requeued { children: 2, left_behind: 0, .. }));
    });
}

#[test]
fn a_retry_of_all_passes_over_the_dead_descendants_of_a_cancelled_job() {
    both(|place| {
        let chapter = Flow(vec![Op::Import(vec![Flow(vec![die()])], false)]);
        let job = place.start(&[Op::Import(vec![chapter, Flow(vec![Op::Nap(DAY)])], false)]);
        place.work();
        place.queue.cancel(job).expect("an answer");
        let done = ask!(place, retry_all(JobFilter::new())).expect("an answer");
        assert_eq!((done.requeued, done.left_behind, place.work()), (0, 2, vec![]));
        assert_eq!(place.retry_all(JobFilter::new().parent(job)), [0, 1, 1]);
    });
}

#[test]
fn a_retry_counts_the_children_that_stay_behind() {
    both(|place| {
        let napping = vec![Flow(vec![Op::Nap(DAY)])];
        let job = place.start(&[Op::Spawn(vec![Flow(vec![die()])]), Op::Import(napping, false)]);
        place.work();
        place.queue.cancel_all(JobFilter::new().parent(job)).expect("an answer");
        assert_eq!(place.work(), [Dead]);
        assert!(matches!(place.retry(job), RetryOutcome::Requeued { children: 0, left_behind: 2, .. }));
    });
}

#[test]
fn a_cancelled_parent_does_not_come_back_before_its_children_have_ended() {
    both(|place| {
        let job = place.start(&[Op::Import(vec![Flow(vec![Op::Stall, step("late")])], false)]);
        std::thread::scope(|scope| {
            scope.spawn(|| place.work());
            place.notes.wait_for("held");
            place.queue.cancel(job).expect("an answer");
            let outcome = place.retry(job);
            place.notes.note("go");
            assert_eq!(outcome, RetryOutcome::ChildIsEnding(JobId::from(job.get() + 1)));
        });
        assert!(matches!(place.retry(job), RetryOutcome::Requeued { left_behind: 0, .. }));
        place.work();
        assert_eq!(place.statuses(), "completed completed");
    });
}

#[test]
fn one_decision_gives_each_job_one_try() {
    both(|place| {
        let parent = place.start(&[Op::Import(vec![Flow(vec![die()])], false)]);
        place.enqueue(&[Need("open".to_owned())]);
        place.work();
        let decided = JobFilter::new().unchanged_since(place.queue.stats().expect("an answer").at);
        assert_eq!(place.retry_all(decided.clone().parent(parent)), [0, 1, 0]);
        place.work();
        assert_eq!(place.retry_all(decided.clone()), [1, 1, 0]);
        place.work();
        assert_eq!(place.retry_all(decided), [0; 3]);
    });
}

#[test]
fn a_cancelled_job_keeps_its_delay_but_not_its_backoff() {
    both(|place| {
        let failing = place.enqueue(&[Need("open".to_owned())]);
        let delayed = place.queue.enqueue(Submit::new(Flow(vec![])).delay(DAY)).expect("enqueued").id;
        place.work();
        place.notes.note("open");
        for job in [failing, delayed, delayed] {
            place.queue.cancel(job).expect("an answer");
            assert!(matches!(place.retry(job), RetryOutcome::Requeued { .. }));
        }
        assert_eq!((place.work(), place.statuses().as_str()), (vec![Completed], "completed pending"));
        place.pass(DAY);
        assert_eq!(place.work(), [Completed]);
    });
}

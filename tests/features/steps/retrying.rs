//! The retry of an operator, and changes that expect a state.

use venturi::JournalEvent::{Completed, Dead, Paused};
use venturi::{ErrorKind, PendingState, RetriedAll, RetryOutcome, Submit};

use super::flow::{Flow, Op, step};
use super::*;

/// Calls a method of the queue of the fixture's front-end.
macro_rules! ask {
    ($fixture:ident, $($call:tt)*) => {
        match $fixture.front {
            Front::Threads => $fixture.queue.$($call)*,
            Front::Futures => futures_lite::future::block_on(venturi::r#async::Queue::lazy(&$fixture.schema.database()).$($call)*),
        }
    };
}

fn die() -> Op {
    Op::DieUntil("# repaired".to_owned())
}

impl Fixture {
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
    both(|fixture| {
        let failing = [fixture.enqueue(&[Need("open".to_owned())]), fixture.start(&[Op::Book(9, false), Op::Nap(DAY)])];
        let delayed = fixture.queue.enqueue(Submit::new(Flow(vec![])).delay(DAY)).expect("enqueued").id;
        let waiting = [delayed, fixture.start(&[Op::Nap(DAY)]), fixture.start(&[Op::Chat])];
        fixture.work();
        assert_eq!(fixture.retry_all(JobFilter::new().state(PendingState::Sleeping)), [0; 3]);
        assert_eq!((fixture.retry_all(JobFilter::new()), fixture.work().len()), ([2, 0, 0], 2));
        fixture.notes.note("open");
        assert_eq!(waiting.map(|job| fixture.retry(job)), [RetryOutcome::NotNeeded; 3]);
        assert_eq!(failing.map(|job| fixture.retry(job)), [RetryOutcome::Ready; 2]);
        assert_eq!(fixture.work(), [Completed, Paused]);
        assert_eq!(failing.map(|job| fixture.retry(job)), [RetryOutcome::AlreadyCompleted, RetryOutcome::NotNeeded]);
        assert_eq!(fixture.retry_all(JobFilter::new().status(JobStatus::Completed)), [0; 3]);
        assert_eq!((fixture.work(), fixture.retry(JobId::from(99_999))), (vec![], RetryOutcome::NotFound));
    });
}

#[test]
fn each_way_to_retry_a_family_completes_it_without_another_death() {
    both(|fixture| {
        let ways: [fn(&Fixture, JobId); 4] = [
            |fixture, job| assert!(matches!(fixture.retry(job), RetryOutcome::Requeued { children: 3, .. })),
            |fixture, job| assert_eq!(fixture.retry_all(JobFilter::new().up_to(job)), [0, 1, 3]),
            |fixture, _| assert_eq!(fixture.retry_all(JobFilter::new()), [0, 1, 3]),
            |fixture, job| {
                assert_eq!(fixture.retry_all(JobFilter::new().parent(job)), [0, 1, 1]);
                assert_eq!(fixture.retry_all(JobFilter::new()), [0, 1, 1], "the cancelled sibling comes back");
            },
        ];
        for retry in ways {
            let chapter = Flow(vec![Op::Import(vec![Flow(vec![die()])], false)]);
            let job = fixture.start(&[Op::Import(vec![chapter, Flow(vec![Op::Nap(DAY)])], true), step("publish")]);
            fixture.work();
            retry(fixture, job);
            fixture.notes.note("# repaired");
            assert!(!fixture.work().contains(&Dead));
            fixture.pass(2 * DAY);
            assert_eq!((fixture.work(), fixture.take_notes()), (vec![Completed; 2], vec!["publish".to_owned()]));
        }
    });
}

#[test]
fn a_cancelled_job_comes_back_only_on_request_and_sleeps_on() {
    both(|fixture| {
        let job = fixture.start(&[Op::Spawn(vec![Flow(vec![Op::Nap(DAY)])])]);
        fixture.work();
        fixture.queue.cancel(job).expect("an answer");
        assert_eq!(fixture.retry_all(JobFilter::new()), [0; 3]);
        assert_eq!(fixture.retry_all(JobFilter::new().status(JobStatus::Cancelled)), [0, 1, 1]);
        assert_eq!(fixture.work(), [Paused; 2]);
    });
}

#[test]
fn the_children_of_a_job_that_cannot_come_back_stay_dead() {
    both(|fixture| {
        let import = || Submit::new(Flow(vec![Op::Import(vec![Flow(vec![die()])], false)])).once_until_ended("file");
        let job = fixture.queue.enqueue(import()).expect("enqueued").id;
        fixture.work();
        let later = fixture.queue.enqueue(import()).expect("enqueued").id;
        assert_eq!(
            (fixture.retry(job), fixture.statuses().as_str()),
            (RetryOutcome::Conflict(later), "dead dead pending")
        );
    });
}

#[test]
fn a_change_that_expects_an_earlier_state_is_refused() {
    both(|fixture| {
        let job = fixture.start(&[Op::Nap(DAY), Op::Nap(DAY)]);
        fixture.work();
        ask!(fixture, if_still(JobStatus::Pending, 1).run_now(job)).expect("the first sleep ends");
        assert_eq!(fixture.work(), [Paused]);
        let refused = [
            ask!(fixture, if_still(JobStatus::Pending, 1).run_now(job)).map(drop),
            ask!(fixture, if_still(JobStatus::Pending, 1).replay(job)).map(drop),
            ask!(fixture, if_still(JobStatus::Claimed, 2).cancel(job)).map(drop),
        ];
        assert_eq!(refused.map(|it| it.map_err(|error| error.kind())), [Err(ErrorKind::Conflict); 3]);
        assert_eq!((fixture.work(), fixture.status(job).0), (vec![], JobStatus::Pending));
    });
}

#[test]
fn siblings_come_back_if_a_child_had_died_before_its_parent_paused() {
    both(|fixture| {
        let job =
            fixture.start(&[Op::Import(vec![Flow(vec![Op::Nap(DAY), die()]), Flow(vec![Op::Nap(9 * DAY)])], true)]);
        fixture.work();
        fixture.value(&format!("DELETE FROM journal WHERE job_id = {job} AND waits <> '[]'"));
        fixture.pass(DAY);
        fixture.work();
        fixture.queue.run_now(job).expect("an answer");
        fixture.work();
        assert_eq!(fixture.statuses(), "dead dead cancelled");
        assert!(matches!(fixture.retry(job), RetryOutcome::Requeued { children: 2, left_behind: 0, .. }));
    });
}

#[test]
fn a_retry_of_all_passes_over_the_dead_descendants_of_a_cancelled_job() {
    both(|fixture| {
        let chapter = Flow(vec![Op::Import(vec![Flow(vec![die()])], false)]);
        let job = fixture.start(&[Op::Import(vec![chapter, Flow(vec![Op::Nap(DAY)])], false)]);
        fixture.work();
        fixture.queue.cancel(job).expect("an answer");
        let done = ask!(fixture, retry_all(JobFilter::new())).expect("an answer");
        assert_eq!((done.requeued, done.left_behind, fixture.work()), (0, 2, vec![]));
        assert_eq!(fixture.retry_all(JobFilter::new().parent(job)), [0, 1, 1]);
    });
}

#[test]
fn a_retry_counts_the_children_that_stay_behind() {
    both(|fixture| {
        let napping = vec![Flow(vec![Op::Nap(DAY)])];
        let job = fixture.start(&[Op::Spawn(vec![Flow(vec![die()])]), Op::Import(napping, false)]);
        fixture.work();
        fixture.queue.cancel_all(JobFilter::new().parent(job)).expect("an answer");
        assert_eq!(fixture.work(), [Dead]);
        assert!(matches!(fixture.retry(job), RetryOutcome::Requeued { children: 0, left_behind: 2, .. }));
    });
}

#[test]
fn a_cancelled_parent_does_not_come_back_before_its_children_have_ended() {
    both(|fixture| {
        let job = fixture.start(&[Op::Import(vec![Flow(vec![Op::Stall, step("late")])], false)]);
        std::thread::scope(|scope| {
            scope.spawn(|| fixture.work());
            fixture.notes.wait_for("held");
            fixture.queue.cancel(job).expect("an answer");
            let outcome = fixture.retry(job);
            fixture.notes.note("go");
            assert_eq!(outcome, RetryOutcome::ChildIsEnding(JobId::from(job.get() + 1)));
        });
        assert!(matches!(fixture.retry(job), RetryOutcome::Requeued { left_behind: 0, .. }));
        fixture.work();
        assert_eq!(fixture.statuses(), "completed completed");
    });
}

#[test]
fn one_decision_gives_each_job_one_try() {
    both(|fixture| {
        let parent = fixture.start(&[Op::Import(vec![Flow(vec![die()])], false)]);
        fixture.enqueue(&[Need("open".to_owned())]);
        fixture.work();
        let decided = JobFilter::new().unchanged_since(fixture.queue.stats().expect("an answer").at);
        assert_eq!(fixture.retry_all(decided.clone().parent(parent)), [0, 1, 0]);
        fixture.work();
        assert_eq!(fixture.retry_all(decided.clone()), [1, 1, 0]);
        fixture.work();
        assert_eq!(fixture.retry_all(decided), [0; 3]);
    });
}

#[test]
fn a_cancelled_job_keeps_its_delay_but_not_its_backoff() {
    both(|fixture| {
        let failing = fixture.enqueue(&[Need("open".to_owned())]);
        let delayed = fixture.queue.enqueue(Submit::new(Flow(vec![])).delay(DAY)).expect("enqueued").id;
        fixture.work();
        fixture.notes.note("open");
        for job in [failing, delayed, delayed] {
            fixture.queue.cancel(job).expect("an answer");
            assert!(matches!(fixture.retry(job), RetryOutcome::Requeued { .. }));
        }
        assert_eq!((fixture.work(), fixture.statuses().as_str()), (vec![Completed], "completed pending"));
        fixture.pass(DAY);
        assert_eq!(fixture.work(), [Completed]);
    });
}

//! Kinds for which only failures in a row count.

use venturi::Context;
use venturi::JournalEvent::{Completed, Dead, Paused, Retried};

use super::flow::{Flow, Op, step};
use super::*;

#[derive(Debug, Serialize, Deserialize, Task)]
#[task(kind = "patient", attempts_in_a_row = 3, backoff = ["1m", "1d"])]
pub(super) struct Patient(Flow);

impl venturi::blocking::Handler<&'static Notes> for Patient {
    fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        let result = venturi::blocking::Handler::handle(&self.0, context, notes);
        notes.note(format!("last: {}", context.is_last_attempt()));
        result
    }
}

impl venturi::r#async::Handler<&'static Notes> for Patient {
    async fn handle(&self, context: &mut Context<()>, notes: &&'static Notes) -> Result<Outcome, TaskError> {
        let result = venturi::r#async::Handler::handle(&self.0, context, notes).await;
        notes.note(format!("last: {}", context.is_last_attempt()));
        result
    }
}

impl Fixture {
    fn start_patient(&self, ops: &[Op]) -> JobId {
        self.queue.enqueue(Patient(Flow(ops.to_vec()))).expect("enqueued").id
    }

    /// The end of the next run and the failures after it, if it is due within this time.
    fn run_after(&self, time: Duration, job: JobId) -> Option<(JournalEvent, u32)> {
        self.pass(time);
        self.work().pop().map(|end| (end, self.job(job).failure_count))
    }
}

const MINUTES: Duration = Duration::from_secs(120);

#[test]
fn a_new_step_resets_the_count_and_the_backoff() {
    both(|fixture| {
        // A step of its own, one in a transaction, and children.
        for progress in [step("reply"), Op::Repeat(0), Op::Race(vec![Flow(vec![Op::Nap(9 * DAY)])], false)] {
            let job = fixture.start_patient(&[Op::FailIn(vec![1, 2]), progress, Op::FailIn(vec![3, 4, 5])]);
            fixture.signal(job, "yes", 1);
            assert_eq!(fixture.run_after(MINUTES, job), Some((Retried, 1)));
            assert_eq!(fixture.run_after(MINUTES, job), Some((Retried, 2)));
            assert_eq!(fixture.run_after(MINUTES, job), None, "the second delay is a day");
            assert_eq!(fixture.run_after(DAY, job).map(|(_, failures)| failures), Some(1));
            assert_eq!(fixture.run_after(MINUTES, job), Some((Retried, 2)), "a replayed step is no new one");
            fixture.take_notes();
            assert_eq!(fixture.run_after(2 * DAY, job), Some((Dead, 3)));
            assert_eq!(fixture.take_notes().last().map(String::as_str), Some("last: true"));
        }
    });
}

#[test]
fn a_pause_resets_the_count_only_for_such_a_kind() {
    both(|fixture| {
        let ops = [Op::FailIn(vec![1, 2]), Op::Nap(9 * DAY)];
        let (patient, other) = (fixture.start_patient(&ops), fixture.start(&ops));
        for _ in 0..3 {
            fixture.pass(2 * DAY);
            fixture.work();
        }
        assert_eq!([patient, other].map(|job| fixture.job(job).failure_count), [0, 2]);
        assert!(fixture.spans(patient).contains(&format!("run 3: {}", Paused.as_str())));
    });
}

#[test]
fn a_step_whose_transaction_is_rolled_back_resets_nothing() {
    both(|fixture| {
        let job = fixture.start_patient(&[Op::RollBack]);
        let ends = [(); 3].map(|()| fixture.run_after(2 * DAY, job));
        assert_eq!(ends, [(Retried, 1), (Retried, 2), (Dead, 3)].map(Some));
    });
}

#[test]
fn a_program_without_the_code_forgives_a_lost_run_that_has_stored_a_step() {
    let fixture = Fixture::new(Front::Threads);
    fixture.start_patient(&[]);
    assert_eq!(fixture.work(), [Completed], "a worker has declared the kind");
    let jobs = [(); 2].map(|()| fixture.start_patient(&[]));
    fixture.value(&format!(
        "UPDATE live SET state = 2, run_count = 3, failure_count = 2, losses = 2, claimed_by = 'gone', claim_expires_at = now() - interval '1 hour';
         INSERT INTO journal (job_id, run_no, event, note, attachment) VALUES ({}, 3, 13, 'new', '1'), ({}, 2, 13, 'old', '1')",
        jobs[0], jobs[1]
    ));
    fixture.queue.recover_stale_after(Duration::ZERO).expect("an answer");
    let states = jobs.map(|job| fixture.job(job)).map(|job| (job.status, job.failure_count));
    assert_eq!(states, [(JobStatus::Pending, 1), (JobStatus::Dead, 3)]);
    assert_eq!(fixture.run_after(MINUTES, jobs[0]), Some((Completed, 1)), "it has the first delay");
}

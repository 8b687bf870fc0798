//! Making pending jobs ready before their time.

use crate::error::{Error, ErrorKind};
use crate::features::admin::calls::bulk::{Bulk, Order};
use crate::features::admin::calls::scan::Scan;
use crate::features::admin::calls::{change_current, meant_job, touch_one};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::outcomes::{RunNowAll, RunNowOutcome};
use crate::features::retry::queries::run_now::RunNow;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::queue::runner::Runner;

pub(crate) async fn run_now(queue: &impl Runner, id: JobId) -> Result<RunNowOutcome, Error> {
    let has_ended = |outcome: &_| matches!(outcome, RunNowOutcome::AlreadyFinished | RunNowOutcome::NotFound);
    change_current(queue, id, |touch| queue.run(RunNow::new(touch)), has_ended).await
}

pub(crate) async fn run_now_all(queue: &impl Runner, filter: JobFilter) -> Result<RunNowAll, Error> {
    make_ready(queue, filter, RunNow::new).await
}

pub(crate) async fn replay(queue: &impl Runner, id: JobId) -> Result<bool, Error> {
    let touch = touch_one(queue, meant_job(queue, id).await?, &[JobStatus::Pending]).await?;
    let answers = queue.run(RunNow::replay(touch)).await?;
    match answers.first() {
        Some((_, Touched::Outcome(RunNowOutcome::Expired, _))) => {
            Err(Error::new(ErrorKind::Conflict, format!("replaying job {id}: it has expired, so nothing was changed")))
        }
        answer => Ok(matches!(answer, Some((_, Touched::Outcome(RunNowOutcome::Ready, _))))),
    }
}

pub(crate) async fn replay_all(queue: &impl Runner, filter: JobFilter) -> Result<RunNowAll, Error> {
    make_ready(queue, filter, RunNow::replay).await
}

async fn make_ready(queue: &impl Runner, filter: JobFilter, change: fn(Touch) -> RunNow) -> Result<RunNowAll, Error> {
    let mut done = RunNowAll::default();
    let tally = |outcome| {
        match outcome {
            RunNowOutcome::Ready => done.ready += 1,
            RunNowOutcome::Expired => done.expired += 1,
            // It waits for nothing but a worker, or it has changed since it was found.
            RunNowOutcome::AlreadyReady
            | RunNowOutcome::Running
            | RunNowOutcome::AlreadyFinished
            | RunNowOutcome::NotFound => return false,
        }
        true
    };
    let bulk = Bulk::begin(queue, Scan::new(filter, &[JobStatus::Pending])?, Order::OldestFirst).await?;
    (done.skipped, done.next) = bulk.change_all(change, tally).await?;
    Ok(done)
}

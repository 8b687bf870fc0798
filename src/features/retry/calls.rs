//! A retry reads its jobs first, and changes only those that have not run since. So two retries at once cause one try.

use std::collections::{BTreeMap, BTreeSet};

use super::outcomes::{RetriedAll, RetryOutcome};
use crate::error::Error;
use crate::features::admin::calls::{Scan, change_batches, read_expected};
use crate::features::admin::outcomes::{RequeueOutcome, RunNowOutcome};
use crate::features::admin::queries::find::FoundJobs;
use crate::features::admin::queries::requeue::Requeue;
use crate::features::admin::queries::run_now::EndBackoff;
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::workflow::calls::repairs::{failed_descendants, requeue_descendants};
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::pending_state::PendingState;
use crate::queue::runner::Runner;

const STATUSES: [JobStatus; 3] = [JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled];

type Answers = Vec<(i64, Touched<RetryOutcome>)>;

pub(super) async fn retry(queue: &impl Runner, id: JobId) -> Result<RetryOutcome, Error> {
    let Some(job) = read_expected(queue, id).await? else { return Ok(RetryOutcome::NotFound) };
    if job.status == JobStatus::Completed {
        return Ok(RetryOutcome::AlreadyCompleted);
    }
    Ok(match retry_jobs(queue, vec![job], true).await?.pop() {
        Some((_, Touched::Outcome(outcome, _))) => outcome,
        _ => RetryOutcome::NotNeeded,
    })
}

/// Somebody has chosen to cancel a job, so cancelled jobs come back only if the filter names their status.
pub(super) async fn retry_all(queue: &impl Runner, mut filter: JobFilter) -> Result<RetriedAll, Error> {
    if filter.statuses.is_empty() {
        filter.statuses = vec![JobStatus::Pending, JobStatus::Dead];
    }
    let scan = Scan::new(filter, &STATUSES)?.pending_only_if(PendingState::Retrying);
    let mut done = RetriedAll::default();
    let tally = |outcome| {
        match outcome {
            RetryOutcome::Ready => done.ready += 1,
            RetryOutcome::Requeued { children } => {
                done.requeued += 1;
                done.children += children;
            }
            RetryOutcome::Conflict(_) => done.conflicts += 1,
            RetryOutcome::NotNeeded | RetryOutcome::AlreadyCompleted | RetryOutcome::NotFound => return false,
        }
        true
    };
    let retry_batch = |found: FoundJobs| retry_jobs(queue, found.jobs, false);
    (done.skipped, done.next) = change_batches(queue, scan, retry_batch, tally).await?;
    Ok(done)
}

/// Retries those of these jobs that have failed. `patient` is as in [`Touch`].
async fn retry_jobs(queue: &impl Runner, jobs: Vec<JobInfo>, patient: bool) -> Result<Answers, Error> {
    let (ended, mut retrying): (Vec<JobInfo>, Vec<JobInfo>) =
        jobs.into_iter().partition(|job| job.status.is_finished());
    retrying.retain(|job| job.pending_state == Some(PendingState::Retrying));
    let mut answers = Answers::new();
    if !ended.is_empty() {
        answers.extend(bring_back(queue, ended, patient).await?);
    }
    if !retrying.is_empty() {
        let outcome = |it| if it == RunNowOutcome::Ready { RetryOutcome::Ready } else { RetryOutcome::NotNeeded };
        let ready = queue.run(EndBackoff(touch(queue, &retrying, patient))).await?;
        answers.extend(ready.into_iter().map(|(id, answer)| (id, answer.map(outcome))));
    }
    Ok(answers)
}

/// Requeues jobs after their descendants. The jobs are listed newest first.
async fn bring_back(queue: &impl Runner, mut jobs: Vec<JobInfo>, patient: bool) -> Result<Answers, Error> {
    let mut counts: BTreeMap<i64, u64> = BTreeMap::new();
    let mut taken_along: BTreeSet<JobId> = BTreeSet::new();
    for job in jobs.iter().rev() {
        if job.children == 0 || taken_along.contains(&job.id) {
            continue;
        }
        let descendants = failed_descendants(queue, job).await?;
        if requeue_descendants(queue, touch(queue, std::slice::from_ref(job), patient), &descendants).await? {
            counts.insert(job.id.get(), descendants.len() as u64);
            taken_along.extend(descendants);
        }
    }
    jobs.retain(|job| !taken_along.contains(&job.id));
    let answers = queue.run(Requeue(touch(queue, &jobs, patient))).await?;
    let outcome = |id: i64, requeued: RequeueOutcome| match requeued {
        RequeueOutcome::Requeued => RetryOutcome::Requeued { children: counts.get(&id).copied().unwrap_or(0) },
        RequeueOutcome::Conflict(other) => RetryOutcome::Conflict(other),
        RequeueOutcome::NotFinished => RetryOutcome::NotNeeded,
        RequeueOutcome::NotFound => RetryOutcome::NotFound,
    };
    Ok(answers.into_iter().map(|(id, answer)| (id, answer.map(|it| outcome(id, it)))).collect())
}

fn touch(queue: &impl Runner, jobs: &[JobInfo], patient: bool) -> Touch {
    let (ids, runs) = jobs.iter().map(|job| (job.id.get(), job.run_count)).unzip();
    Touch { ids, statuses: STATUSES.to_vec(), runs, patient, by: queue.user() }
}

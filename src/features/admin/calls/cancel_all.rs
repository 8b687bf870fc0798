//! Cancelling all jobs of a filter.

use std::collections::BTreeSet;

use parking_lot::Mutex;

use super::CANCELLABLE;
use super::bulk::{Bulk, Order, ids, touch_all};
use super::busy::BusyWaits;
use super::scan::Scan;
use crate::error::Error;
use crate::features::admin::outcomes::{CancelOutcome, CancelledAll};
use crate::features::admin::queries::cancel::{Cancel, CancelBatch, OpenRounds};
use crate::features::admin::queries::find::FoundJobs;
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::queue::runner::Runner;

type Answers = Vec<(i64, Touched<CancelOutcome>)>;

pub(crate) async fn cancel_all(queue: &impl Runner, filter: JobFilter) -> Result<CancelledAll, Error> {
    let mut done = CancelledAll::default();
    let tally = |outcome| {
        match outcome {
            CancelOutcome::Cancelled => done.cancelled += 1,
            CancelOutcome::Requested => done.requested += 1,
            // The job is dead, or it has changed since it was found.
            CancelOutcome::AlreadyFinished | CancelOutcome::NotFound => return false,
        }
        true
    };
    // A child that was cancelled with its siblings would come back with them.
    let cancelled = filter.statuses.is_empty().then_some(JobStatus::Cancelled);
    let statuses: Vec<JobStatus> = CANCELLABLE.into_iter().chain(cancelled).collect();
    let scan = &Scan::new(JobFilter { may_go_on: true, ..filter }, &statuses)?;
    let (details, waits) = (&Mutex::new(CancelledAll::default()), &BusyWaits::default());
    let cancel = |found: FoundJobs| async move {
        let answers = cancel_batch(queue, waits, scan, &found).await?;
        count_details(&mut details.lock(), &found, &answers);
        Ok(answers)
    };
    let (skipped, next) =
        Bulk::begin(queue, scan.clone(), Order::ForCancel).await?.change_batches(cancel, tally).await?;
    let details = *details.lock();
    Ok(CancelledAll { cancelled: done.cancelled, requested: done.requested, skipped, next, ..details })
}

/// Counts the dead jobs and the descendants of a batch, which an outcome alone does not show.
fn count_details(done: &mut CancelledAll, found: &FoundJobs, answers: &Answers) {
    let is_recorded = |job: &&JobInfo| {
        let answer = (job.id.get(), Touched::Outcome(CancelOutcome::AlreadyFinished, None));
        job.status == JobStatus::Dead && !job.is_cancelled() && answers.contains(&answer)
    };
    done.dead += found.jobs.iter().filter(is_recorded).count() as u64;
    let matching: BTreeSet<i64> = ids(found).collect();
    for (_, answer) in answers.iter().filter(|(job, _)| !matching.contains(job)) {
        match answer {
            Touched::Outcome(CancelOutcome::Cancelled, _) => done.cancelled_children += 1,
            Touched::Outcome(CancelOutcome::Requested, _) => done.requested_children += 1,
            // Of the descendants that have ended, a cancel reads only the dead ones.
            Touched::Outcome(CancelOutcome::AlreadyFinished, _) => done.dead_children += 1,
            _ => {}
        }
    }
}

/// A child comes back with its parent only if the filter matches that parent, too.
async fn cancel_batch(
    queue: &impl Runner,
    waits: &BusyWaits,
    scan: &Scan,
    found: &FoundJobs,
) -> Result<Answers, Error> {
    let mut parents: BTreeSet<i64> = found.jobs.iter().filter_map(|job| job.parent).map(JobId::get).collect();
    if !parents.is_empty() {
        for matching in scan.among_chains(parents.iter().copied().collect()).all(queue).await?.jobs {
            parents.remove(&matching.id.get());
        }
    }
    let is_alone = |job: &&JobInfo| job.parent.is_some_and(|parent| parents.contains(&parent.get()));
    let alone: BTreeSet<i64> = found.jobs.iter().filter(is_alone).map(|job| job.id.get()).collect();
    let takes_all_kinds = matches_any_new_job(&scan.filter);
    let mut answers = Answers::new();
    for are_alone in [false, true] {
        let mut touch = touch_all(queue, found, &scan.statuses);
        touch.ids.retain(|id| alone.contains(id) == are_alone);
        let cancel = |touch| CancelBatch { cancel: Cancel(touch), are_alone, takes_all_kinds };
        answers.extend(waits.change(queue, touch, cancel).await?);
    }
    let is_running = |(_, answer): &&(i64, _)| matches!(answer, Touched::Outcome(CancelOutcome::Requested, _));
    let matching: BTreeSet<i64> = ids(found).collect();
    let running = answers.iter().filter(is_running).map(|(id, _)| *id).filter(|id| matching.contains(id)).collect();
    let touch = Touch { ids: running, runs: Vec::new(), ..touch_all(queue, found, &scan.statuses) };
    answers.extend(waits.change(queue, touch, OpenRounds).await?);
    Ok(answers)
}

/// True if the filter matches each new job in the lane of a matching job, whatever its kind.
fn matches_any_new_job(filter: &JobFilter) -> bool {
    let texts = [&filter.kind, &filter.key, &filter.dedup_key, &filter.error, &filter.note];
    texts.into_iter().all(Option::is_none)
        && (filter.statuses.is_empty() || filter.statuses.contains(&JobStatus::Pending))
        && filter.states.is_empty()
        && filter.parent.is_none()
        && filter.created.until.is_none()
        && !filter.is_abandoned
}

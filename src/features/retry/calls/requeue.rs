//! Requeueing finished jobs, whatever their end.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::error::Error;
use crate::features::admin::calls::bulk::{Bulk, Order, touch_all};
use crate::features::admin::calls::busy::BusyWaits;
use crate::features::admin::calls::scan::Scan;
use crate::features::admin::calls::{ENDS, FAILED, only_outcome, touch_one};
use crate::features::admin::queries::find::FoundJobs;
use crate::features::admin::queries::touch::Touched;
use crate::features::retry::outcomes::{RequeueOutcome, RequeuedAll};
use crate::features::retry::queries::requeue::Requeue;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::queue::runner::{BATCH, Runner};

pub(crate) async fn requeue(queue: &impl Runner, id: JobId) -> Result<RequeueOutcome, Error> {
    let touch = touch_one(queue, id, &ENDS).await?;
    only_outcome(id, queue.run(Requeue::new(touch)).await?.answers)
}

/// Without a status in the filter only dead jobs, so that a forgotten status does not run the whole history again.
pub(crate) async fn requeue_all(queue: &impl Runner, mut filter: JobFilter) -> Result<RequeuedAll, Error> {
    if filter.statuses.is_empty() {
        filter.statuses.push(JobStatus::Dead);
    }
    let mut done = RequeuedAll::default();
    let tally = |outcome| {
        match outcome {
            RequeueOutcome::Requeued => done.requeued += 1,
            RequeueOutcome::Conflict(_) => done.conflicts += 1,
            RequeueOutcome::Expired => done.expired += 1,
            RequeueOutcome::NotFinished | RequeueOutcome::NotFound => return false,
        }
        true
    };
    let bulk = Bulk::begin(queue, Scan::new(filter.clone(), &ENDS)?, Order::ForRequeue).await?;
    let filter = &JobFilter { unchanged_since: bulk.decided_at(), ..filter };
    let (cancelled, waits) = (&AtomicU64::new(0), &BusyWaits::default());
    let requeue = |found: FoundJobs| async move {
        let mut answers = requeue_children(queue, waits, filter, &found.jobs).await?;
        answers.extend(waits.change(queue, touch_all(queue, &found, &filter.statuses), Requeue::new).await?);
        let passed_over = found.jobs.iter().filter(|job| job.cancel_requested_at.is_some());
        cancelled.fetch_add(passed_over.count() as u64, Ordering::Relaxed);
        Ok(answers)
    };
    let (skipped, next) = bulk.change_batches(requeue, tally).await?;
    Ok(RequeuedAll { cancelled: cancelled.load(Ordering::Relaxed), skipped, next, ..done })
}

/// Requeues the failed descendants of a batch that match the filter, too. In a later batch they would come too late for their parents.
async fn requeue_children(
    queue: &impl Runner,
    waits: &BusyWaits,
    filter: &JobFilter,
    batch: &[JobInfo],
) -> Result<Vec<(i64, Touched<RequeueOutcome>)>, Error> {
    let needs_children = |job: &&JobInfo| {
        filter.parent.is_none() && job.children > 0 && FAILED.contains(&job.status) && job.cancel_requested_at.is_none()
    };
    let mut seen: BTreeSet<JobId> = BTreeSet::new();
    let mut parents: Vec<JobId> = batch.iter().filter(needs_children).map(|job| job.id).collect();
    let mut generations: Vec<Vec<JobInfo>> = Vec::new();
    while !parents.is_empty() {
        let mut children: Vec<JobInfo> = Vec::new();
        for parent in parents {
            // Rows that were written by hand may form a circle.
            if seen.insert(parent) {
                children.extend(Scan::new(filter.clone().parent(parent), &FAILED)?.all(queue).await?.jobs);
            }
        }
        parents = children.iter().filter(needs_children).map(|job| job.id).collect();
        // The batch itself keeps their order, unless some of them lie beyond it.
        if children.iter().all(|child| batch.iter().any(|job| job.id == child.id)) {
            continue;
        }
        children.sort_by_key(|job| job.id);
        generations.push(children);
    }
    let mut answers = Vec::new();
    while let Some(generation) = generations.pop() {
        for jobs in generation.chunks(usize::try_from(BATCH).unwrap_or(1)) {
            let found = FoundJobs { jobs: jobs.to_vec(), ..FoundJobs::default() };
            answers.extend(waits.change(queue, touch_all(queue, &found, &FAILED), Requeue::new).await?);
        }
    }
    // The others are counted with their own batch.
    answers.retain(|(_, answer)| matches!(answer, Touched::Outcome(RequeueOutcome::Requeued, _)));
    Ok(answers)
}

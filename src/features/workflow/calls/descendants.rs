//! The descendants of a dead or cancelled job, and which of them come back with it.

use std::collections::VecDeque;
use std::time::SystemTime;

use crate::error::Error;
use crate::features::admin::calls::jobs;
use crate::features::admin::outcomes::RequeueOutcome;
use crate::features::admin::queries::requeue::{BringBack, RequeueFrom};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::handler::queries::steps::ReadSteps;
use crate::handler::steps::children::Range;
use crate::handler::steps::record::Record;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::limits::MAX_PAGE;
use crate::queue::runner::{BATCH, Runner};

const FAILED: [JobStatus; 2] = [JobStatus::Dead, JobStatus::Cancelled];

#[derive(Default)]
pub(crate) struct Descendants {
    /// Those that come back, each generation before the next one.
    pub(crate) returning: Vec<JobId>,
    /// Dead ones whose parents have gone on without them.
    pub(crate) passed: Vec<JobId>,
    /// Those that somebody has cancelled without their parents.
    pub(crate) cancelled_alone: Vec<JobId>,
    /// One that was cancelled with its parent and still runs, so that it can't come back yet.
    pub(crate) ending: Option<JobId>,
}

impl Descendants {
    /// It leaves out those that have died after `decided_at`, because they have just had their retry.
    pub(crate) async fn find(
        queue: &impl Runner,
        job: &JobInfo,
        journal: &Record,
        decided_at: Option<SystemTime>,
    ) -> Result<Self, Error> {
        let mut found = Self::default();
        let is_dead = |child: &&JobInfo| child.status == JobStatus::Dead;
        let has_died_again =
            |child: &&JobInfo| is_dead(child) && decided_at.is_some() && child.finished_at >= decided_at;
        let mut parents = VecDeque::from([(job.id, job.status, journal.children())]);
        while let Some((parent, status, steps)) = parents.pop_front() {
            if status == JobStatus::Cancelled && found.ending.is_none() {
                let running = children(queue, parent, &[JobStatus::Claimed]).await?;
                found.ending = running.iter().find(|child| child.cancel_requested_at.is_some()).map(|child| child.id);
            }
            let failed = children(queue, parent, &FAILED).await?;
            for step in steps {
                let own: Vec<&JobInfo> = failed.iter().rev().filter(|child| is_in(&step.range, child)).collect();
                if !step.is_awaited {
                    found.passed.extend(own.into_iter().filter(is_dead).map(|child| child.id));
                    continue;
                }
                let takes_cancelled = status == JobStatus::Cancelled
                    || step.has_cancelled_siblings
                    || step.cancels_siblings && own.iter().any(is_dead);
                for child in own.into_iter().filter(|child| !has_died_again(child)) {
                    if !takes_cancelled && !is_dead(&child) {
                        found.cancelled_alone.push(child.id);
                        continue;
                    }
                    found.returning.push(child.id);
                    if child.children > 0 {
                        parents.push_back((child.id, child.status, record(queue, child.id).await?.children()));
                    }
                }
            }
        }
        Ok(found)
    }
}

/// Call it before the requeue of `parent`. Returns false, and changes nothing, if that job can't come back.
pub(crate) async fn requeue_descendants(
    queue: &impl Runner,
    parent: Touch,
    descendants: &[JobId],
) -> Result<bool, Error> {
    if descendants.is_empty() {
        return Ok(true);
    }
    let trial = queue.run(RequeueFrom { touch: parent, forgotten: Vec::new(), is_dry_run: true }).await?.pop();
    // A parent that is only locked may be free at its requeue, and must not come back alone.
    if !matches!(trial, Some((_, Touched::Outcome(RequeueOutcome::Requeued, _) | Touched::Busy))) {
        return Ok(false);
    }
    // The youngest come first, so that no parent runs before its children are back. If the call fails meanwhile, repeat it.
    let youngest_first: Vec<i64> = descendants.iter().rev().map(|child| child.get()).collect();
    for ids in youngest_first.chunks(usize::try_from(BATCH).unwrap_or(1)) {
        queue.run(BringBack(touch(queue, ids))).await?;
    }
    Ok(true)
}

pub(super) fn touch(queue: &impl Runner, ids: &[i64]) -> Touch {
    Touch { ids: ids.to_vec(), statuses: FAILED.to_vec(), runs: Vec::new(), patient: true, by: queue.user() }
}

pub(crate) async fn record(queue: &impl Runner, id: JobId) -> Result<Record, Error> {
    let mut entries = Vec::new();
    let mut next = Some(0);
    while let Some(after) = next {
        let page = queue.run(ReadSteps { job: id.get(), after }).await?;
        entries.extend(page.entries);
        next = page.next;
    }
    Ok(Record::new(entries))
}

/// Newest first.
pub(super) async fn children(
    queue: &impl Runner,
    parent: JobId,
    statuses: &[JobStatus],
) -> Result<Vec<JobInfo>, Error> {
    let filter = JobFilter::new().parent(parent).without_content().limit(MAX_PAGE);
    let mut filter = statuses.iter().copied().fold(filter, JobFilter::status);
    let mut found = Vec::new();
    loop {
        let page = jobs(queue, filter.clone()).await?;
        found.extend(page.jobs);
        let Some(next) = page.next else { return Ok(found) };
        filter = filter.after(next);
    }
}

pub(super) fn is_in((first, last, _): &Range, child: &JobInfo) -> bool {
    (*first..=*last).contains(&child.id.get())
}

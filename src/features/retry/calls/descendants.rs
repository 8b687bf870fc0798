//! The descendants of a job that is retried, and which of them come back with it.

use std::cmp::Reverse;
use std::collections::{BTreeSet, VecDeque};
use std::time::SystemTime;

use crate::error::Error;
use crate::features::admin::calls::FAILED;
use crate::features::admin::calls::scan::Scan;
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::outcomes::RequeueOutcome;
use crate::features::retry::queries::requeue::Requeue;
use crate::features::retry::queries::{AdoptiveParents, CancelledAlone, Expired};
use crate::handler::queries::steps::ReadSteps;
use crate::handler::steps::children::Range;
use crate::handler::steps::record::{ChildrenStep, Record};
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::queue::runner::{BATCH, Runner};

const NOT_COMPLETED: [JobStatus; 4] = [JobStatus::Pending, JobStatus::Claimed, JobStatus::Dead, JobStatus::Cancelled];

#[derive(Default)]
pub(super) struct Descendants {
    /// Those that come back, each generation before the next one.
    returning: Vec<Returning>,
    /// Dead ones whose parents have gone on without them.
    pub(super) passed: Vec<JobId>,
    /// Those that were cancelled without their parents, or have expired while none waits for them.
    pub(super) staying: Vec<JobId>,
    /// A parent waits for one that is past its deadline, and would only fail of it again.
    pub(super) has_expired: bool,
    /// One that was cancelled with its parent and still runs, so that it can't come back yet.
    pub(super) ending: Option<JobId>,
}

struct Returning {
    id: JobId,
    generation: usize,
    was_cancelled: bool,
}

impl Descendants {
    /// It leaves out those that have died after `decided_at`, because they have just had their retry.
    pub(super) async fn find(
        queue: &impl Runner,
        job: &JobInfo,
        journal: &Record,
        decided_at: Option<SystemTime>,
    ) -> Result<Self, Error> {
        let mut found = Self::default();
        let is_dead = |child: &&JobInfo| child.status == JobStatus::Dead;
        let has_died_again =
            |child: &&JobInfo| is_dead(child) && decided_at.is_some() && child.finished_at >= decided_at;
        let mut parents = VecDeque::from([(job.clone(), 0, journal.children())]);
        while let Some((parent, generation, steps)) = parents.pop_front() {
            let all = children(queue, parent.id, &NOT_COMPLETED).await?;
            let alone = cancelled_alone(queue, &all).await?;
            let expired = expired(queue, &all).await?;
            for (step, own) in by_step(&steps, &all) {
                // The parent has gone on without the others: they have lost a race, or its predecessor has left them.
                let (own, others): (Vec<&JobInfo>, Vec<&JobInfo>) =
                    own.into_iter().partition(|child| step.is_some() || is_cancelled_with(&parent, child));
                found.passed.extend(others.into_iter().filter(is_dead).map(|child| child.id));
                let takes_cancelled = parent.is_cancelled()
                    || step
                        .is_some_and(|it| it.has_cancelled_siblings || it.cancels_siblings && own.iter().any(is_dead));
                for child in own.into_iter().filter(|child| !has_died_again(child)) {
                    let (id, was_cancelled) = (child.id, child.is_cancelled());
                    if child.status == JobStatus::Claimed {
                        found.ending = found.ending.or((was_cancelled && takes_cancelled).then_some(id));
                        continue;
                    } else if was_cancelled && (!takes_cancelled || alone.contains(&id)) {
                        found.staying.push(id);
                        continue;
                    } else if expired.contains(&id) {
                        found.has_expired |= step.is_some();
                        found.staying.push(id);
                        continue;
                    } else if child.status.is_finished() {
                        found.returning.push(Returning { id, generation, was_cancelled });
                    }
                    if child.children > 0 {
                        parents.push_back((child.clone(), generation + 1, record(queue, id).await?.children()));
                    }
                }
            }
        }
        Ok(found)
    }

    pub(super) fn returning(&self) -> impl ExactSizeIterator<Item = JobId> {
        self.returning.iter().map(|child| child.id)
    }

    /// Those of them that were cancelled with their family.
    pub(super) fn uncancelled(&self) -> impl Iterator<Item = i64> {
        self.returning.iter().filter(|child| child.was_cancelled).map(|child| child.id.get())
    }

    /// False if they have to stay, because `parent` can't come back.
    pub(super) async fn may_return(&self, queue: &impl Runner, parent: Touch) -> Result<bool, Error> {
        if self.returning.is_empty() {
            return Ok(true);
        }
        let trial = queue.run(Requeue::dry_run(parent)).await?.answers.pop();
        // A parent that is only locked may be free at its requeue, and must not come back alone.
        Ok(matches!(trial, Some((_, Touched::Outcome(RequeueOutcome::Requeued, _) | Touched::Busy))))
    }

    /// The last generation comes first, so that no parent runs before its children are back. Siblings keep their order.
    /// If the call fails meanwhile, repeat it.
    pub(super) async fn requeue(&self, queue: &impl Runner) -> Result<(), Error> {
        let mut in_order: Vec<&Returning> = self.returning.iter().collect();
        in_order.sort_by_key(|child| (Reverse(child.generation), child.id));
        for batch in in_order.chunks(usize::try_from(BATCH).unwrap_or(1)) {
            let ids: Vec<i64> = batch.iter().map(|child| child.id.get()).collect();
            let uncancelled = batch.iter().filter(|child| child.was_cancelled).map(|child| child.id.get()).collect();
            queue.run(Requeue::keeping_delays(touch(queue, &ids), uncancelled)).await?;
        }
        Ok(())
    }
}

/// The children of each step that a replay waits for, and then all others. `children` are newest first, and each group oldest first.
fn by_step<'a>(
    steps: &'a [ChildrenStep],
    children: &'a [JobInfo],
) -> Vec<(Option<&'a ChildrenStep>, Vec<&'a JobInfo>)> {
    let mut rest: Vec<&JobInfo> = children.iter().rev().collect();
    let mut groups = Vec::new();
    for step in steps.iter().filter(|step| step.is_awaited) {
        let own;
        (own, rest) = rest.into_iter().partition(|child| is_in(&step.range, child));
        groups.push((Some(step), own));
    }
    groups.push((None, rest));
    groups
}

/// True if the child was unfinished until the cancel of its parent reached it.
fn is_cancelled_with(parent: &JobInfo, child: &JobInfo) -> bool {
    let cancelled_at = |job: &JobInfo| job.cancel_requested_at.or(job.finished_at).filter(|_| job.is_cancelled());
    child.status != JobStatus::Dead && cancelled_at(parent).is_some_and(|at| Some(at) <= cancelled_at(child))
}

/// Those of these children that were cancelled without their parents.
pub(super) async fn cancelled_alone(queue: &impl Runner, children: &[JobInfo]) -> Result<BTreeSet<JobId>, Error> {
    let ids: Vec<i64> = children.iter().filter(|child| child.is_cancelled()).map(|child| child.id.get()).collect();
    if ids.is_empty() {
        return Ok(BTreeSet::new());
    }
    Ok(queue.run(CancelledAlone(ids)).await?.into_iter().collect())
}

async fn expired(queue: &impl Runner, children: &[JobInfo]) -> Result<BTreeSet<JobId>, Error> {
    let ids = Vec::from_iter(children.iter().filter(|child| child.status.is_finished()).map(|child| child.id.get()));
    if ids.is_empty() {
        return Ok(BTreeSet::new());
    }
    Ok(queue.run(Expired(ids)).await?.into_iter().collect())
}

/// Those of these jobs whose children may come back with them.
pub(super) async fn parents_among(queue: &impl Runner, jobs: &[JobInfo]) -> Result<BTreeSet<JobId>, Error> {
    let mut parents = BTreeSet::from_iter(jobs.iter().filter(|job| job.children > 0).map(|job| job.id));
    // A cancel also reaches adopted children, which `children` does not count.
    let others =
        Vec::from_iter(jobs.iter().filter(|job| job.children == 0 && job.is_cancelled()).map(|job| job.id.get()));
    if !others.is_empty() {
        parents.extend(queue.run(AdoptiveParents(others)).await?);
    }
    Ok(parents)
}

pub(super) fn touch(queue: &impl Runner, ids: &[i64]) -> Touch {
    Touch { ids: ids.to_vec(), statuses: FAILED.to_vec(), runs: Vec::new(), patient: true, by: queue.user() }
}

pub(super) async fn record(queue: &impl Runner, id: JobId) -> Result<Record, Error> {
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
    Ok(Scan::new(JobFilter::new().parent(parent), statuses)?.all(queue).await?.jobs)
}

pub(super) fn is_in((first, last, _): &Range, child: &JobInfo) -> bool {
    (*first..=*last).contains(&child.id.get())
}

//! A retry reads its jobs first, and changes only those that have not run since. So two retries at once cause one try.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use parking_lot::Mutex;

use super::descendants::{Descendants, cancelled_alone, parents_among, record};
use crate::error::{Error, ErrorKind};
use crate::features::admin::calls::bulk::{Bulk, Order};
use crate::features::admin::calls::busy::BusyWaits;
use crate::features::admin::calls::scan::Scan;
use crate::features::admin::calls::{current_job, read_expected};
use crate::features::admin::queries::find::{FoundJobs, ReadJob};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::retry::outcomes::{RequeueOutcome, RetriedAll, RetryOutcome, RunNowOutcome};
use crate::features::retry::queries::requeue::Requeue;
use crate::features::retry::queries::run_now::RunNow;
use crate::job::filter::JobFilter;
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::pending_state::PendingState;
use crate::queue::runner::Runner;

const STATUSES: [JobStatus; 3] = [JobStatus::Pending, JobStatus::Dead, JobStatus::Cancelled];

/// So many descendants share the statement of their batch, so that they overtake none of its jobs in an ordered lane.
const MOST_ALONG: usize = 1_500;

type Answers = Vec<(i64, Touched<RetryOutcome>)>;

pub(crate) async fn retry(queue: &impl Runner, id: JobId) -> Result<RetryOutcome, Error> {
    let job = if queue.expected().is_some() { read_expected(queue, id).await? } else { current_job(queue, id).await? };
    let Some(job) = job else { return Ok(RetryOutcome::NotFound) };
    if job.status == JobStatus::Completed {
        return Ok(RetryOutcome::AlreadyCompleted);
    }
    if job.status == JobStatus::Dead && job.is_cancelled() && queue.expected().is_some() {
        // Status and runs don't show the cancel, so the caller may not have seen it.
        let what = format!("job {id} was cancelled while it was dead; to undo that, retry it without if_still");
        return Err(Error::new(ErrorKind::Conflict, what));
    }
    if job.children > 0 && job.pending_state.is_some_and(|state| state != PendingState::Retrying) {
        return retry_children(queue, &job).await;
    }
    let retry = Retry { queue, decided_at: None, left: Mutex::default(), waits: BusyWaits::default() };
    Ok(match retry.jobs(vec![job]).await?.pop() {
        Some((_, Touched::Outcome(outcome, _))) => outcome,
        _ => RetryOutcome::NotNeeded,
    })
}

/// A parent that still waits would die of its dead children later.
async fn retry_children(queue: &impl Runner, parent: &JobInfo) -> Result<RetryOutcome, Error> {
    let found = Descendants::find(queue, parent, &record(queue, parent.id).await?, None).await?;
    match (found.returning().len() as u64, found.ending) {
        _ if found.has_expired => Ok(RetryOutcome::Expired),
        (0, _) => Ok(RetryOutcome::NotNeeded),
        (_, Some(child)) => Ok(RetryOutcome::ChildIsEnding(child)),
        (children, None) => found.requeue(queue).await.map(|()| RetryOutcome::ChildrenRequeued(children)),
    }
}

/// Somebody has chosen to cancel a job. So it comes back only if the filter names its status, and its descendants only with it, or if the
/// filter names their parent. A job that was cancelled while it was dead needs a retry of its own.
pub(crate) async fn retry_all(queue: &impl Runner, mut filter: JobFilter) -> Result<RetriedAll, Error> {
    if filter.statuses.is_empty() {
        filter.statuses = vec![JobStatus::Pending, JobStatus::Dead];
    }
    let names_parent = filter.parent.is_some();
    let scan = Scan::new(filter, &STATUSES)?.pending_only_if(PendingState::Retrying);
    let bulk = Bulk::begin(queue, scan, Order::ForRequeue).await?;
    let retry = &Retry { queue, decided_at: bulk.decided_at(), left: Mutex::default(), waits: BusyWaits::default() };
    let retry_batch = |found: FoundJobs| async move {
        let jobs = if names_parent { found.jobs } else { retry.without_cancelled_families(found.jobs).await? };
        retry.jobs(retry.without_cancelled_dead(jobs, names_parent).await?).await
    };
    let mut done = RetriedAll::default();
    let (busy, next) = bulk.change_batches(retry_batch, |outcome| done.count(outcome)).await?;
    let Left { children, cancelled, parents } = std::mem::take(&mut *retry.left.lock());
    for parent in parents {
        let parent = queue.run(ReadJob(parent.get())).await?;
        done.dead_parents += u64::from(parent.is_some_and(|job| job.status == JobStatus::Dead && !job.is_cancelled()));
    }
    let (left_behind, cancelled) = (children.len() as u64, cancelled.len() as u64);
    Ok(RetriedAll { skipped: done.skipped + busy, left_behind, cancelled, next, ..done })
}

/// The dead jobs that stay, because they were cancelled. Those that were cancelled with their
/// family come back if the filter names their parent.
pub(super) async fn cancelled_dead(
    queue: &impl Runner,
    jobs: &[JobInfo],
    names_parent: bool,
) -> Result<BTreeSet<JobId>, Error> {
    let alone = if names_parent { cancelled_alone(queue, jobs).await? } else { BTreeSet::new() };
    let stays = |job: &&JobInfo| job.cancel_requested_at.is_some() && (!names_parent || alone.contains(&job.id));
    Ok(jobs.iter().filter(stays).map(|job| job.id).collect())
}

/// The jobs that a call has met, and has not brought back.
#[derive(Default)]
struct Left {
    /// Failed descendants.
    children: BTreeSet<JobId>,
    /// Other dead jobs that were cancelled.
    cancelled: BTreeSet<JobId>,
    /// The parents of the children that have come back alone.
    parents: BTreeSet<JobId>,
}

/// One call of `retry` or `retry_all`.
struct Retry<'a, Q> {
    queue: &'a Q,
    /// When the jobs were chosen, by the server's clock. `None` means that the call is for one job.
    decided_at: Option<SystemTime>,
    left: Mutex<Left>,
    waits: BusyWaits,
}

impl<Q: Runner> Retry<'_, Q> {
    /// Retries those of these jobs that have failed.
    async fn jobs(&self, jobs: Vec<JobInfo>) -> Result<Answers, Error> {
        let (ended, mut retrying): (Vec<JobInfo>, Vec<JobInfo>) =
            jobs.into_iter().partition(|job| job.status.is_finished());
        retrying.retain(|job| job.pending_state == Some(PendingState::Retrying));
        let mut answers = Answers::new();
        if !ended.is_empty() {
            answers.extend(self.bring_back(ended).await?);
        }
        if !retrying.is_empty() {
            let outcome = |it| match it {
                RunNowOutcome::Ready => RetryOutcome::Ready,
                RunNowOutcome::Expired => RetryOutcome::Expired,
                _ => RetryOutcome::NotNeeded,
            };
            let ready = self.waits.change(self.queue, self.touch(&retrying), RunNow::end_backoff).await?;
            answers.extend(ready.into_iter().map(|(id, answer)| (id, answer.map(outcome))));
        }
        Ok(answers)
    }

    /// Requeues jobs with their descendants. The jobs are listed newest first.
    async fn bring_back(&self, mut jobs: Vec<JobInfo>) -> Result<Answers, Error> {
        let mut answers = Answers::new();
        let mut families: BTreeMap<i64, RetryOutcome> = BTreeMap::new();
        let mut handled: BTreeSet<JobId> = BTreeSet::new();
        let (mut along, mut uncancelled): (BTreeSet<i64>, Vec<i64>) = Default::default();
        let parents = parents_among(self.queue, &jobs).await?;
        for job in jobs.iter().rev() {
            if !parents.contains(&job.id) || handled.contains(&job.id) {
                continue;
            }
            let found = Descendants::find(self.queue, job, &record(self.queue, job.id).await?, self.decided_at).await?;
            let expired = found.has_expired.then_some(RetryOutcome::Expired);
            if let Some(refusal) = expired.or(found.ending.map(RetryOutcome::ChildIsEnding)) {
                answers.push((job.id.get(), Touched::Outcome(refusal, None)));
                handled.insert(job.id);
            } else if found.may_return(self.queue, self.touch(std::slice::from_ref(job))).await? {
                families.insert(job.id.get(), self.note_family(&found));
                handled.extend(found.returning());
                if self.decided_at.is_some() && along.len() + found.returning().len() <= MOST_ALONG {
                    along.extend(found.returning().map(JobId::get));
                    uncancelled.extend(found.uncancelled());
                } else {
                    found.requeue(self.queue).await?;
                }
            }
        }
        jobs.retain(|job| !handled.contains(&job.id));
        let alone = RetryOutcome::Requeued { children: 0, left_behind: 0 };
        uncancelled.extend(jobs.iter().filter(|job| job.is_cancelled()).map(|job| job.id.get()));
        let mut touch = self.touch(&jobs);
        touch.ids.extend(&along);
        let requeue = |touch| Requeue::keeping_delays(touch, uncancelled.clone());
        let back = self.waits.change(self.queue, touch.clone(), requeue).await?;
        let (descendants, back): (Vec<_>, Vec<_>) = back.into_iter().partition(|(id, _)| along.contains(id));
        // Their parents are back, so the call waits for them.
        let busy: Vec<i64> = descendants.iter().filter(|(_, it)| *it == Touched::Busy).map(|(id, _)| *id).collect();
        if !busy.is_empty() {
            self.queue.run(requeue(Touch { ids: busy, runs: Vec::new(), patient: true, ..touch })).await?;
        }
        for (id, answer) in back {
            let mut left = self.left.lock();
            left.children.remove(&JobId::from(id));
            if matches!(answer, Touched::Outcome(RequeueOutcome::Requeued, _)) {
                left.parents.extend(jobs.iter().find(|job| job.id.get() == id).and_then(|job| job.parent));
            }
            let outcome = |requeued: RequeueOutcome| match requeued {
                RequeueOutcome::Requeued => families.get(&id).copied().unwrap_or(alone),
                RequeueOutcome::Conflict(other) => RetryOutcome::Conflict(other),
                RequeueOutcome::Expired => RetryOutcome::Expired,
                RequeueOutcome::NotFinished => RetryOutcome::NotNeeded,
                RequeueOutcome::NotFound => match families.get(&id) {
                    Some(&RetryOutcome::Requeued { children: children @ 1.., .. }) => {
                        RetryOutcome::ChildrenRequeued(children)
                    }
                    _ => RetryOutcome::NotFound,
                },
            };
            answers.push((id, answer.map(outcome)));
        }
        Ok(answers)
    }

    /// Notes which descendants are back, and returns the outcome for their ancestor.
    fn note_family(&self, found: &Descendants) -> RetryOutcome {
        let Descendants { passed, staying, .. } = found;
        let left_behind = &mut self.left.lock().children;
        for child in found.returning() {
            left_behind.remove(&child);
        }
        left_behind.extend(passed.iter().chain(staying));
        RetryOutcome::Requeued {
            children: found.returning().len() as u64,
            left_behind: (passed.len() + staying.len()) as u64,
        }
    }

    async fn without_cancelled_dead(&self, jobs: Vec<JobInfo>, names_parent: bool) -> Result<Vec<JobInfo>, Error> {
        let staying = cancelled_dead(self.queue, &jobs, names_parent).await?;
        let (staying, rest): (Vec<JobInfo>, Vec<JobInfo>) = jobs.into_iter().partition(|job| staying.contains(&job.id));
        let left = &mut *self.left.lock();
        for job in staying {
            let counted = if job.parent.is_some() { &mut left.children } else { &mut left.cancelled };
            counted.insert(job.id);
        }
        Ok(rest)
    }

    async fn without_cancelled_families(&self, jobs: Vec<JobInfo>) -> Result<Vec<JobInfo>, Error> {
        let parent_of = |job: &JobInfo| job.parent.filter(|_| job.status.is_finished());
        let mut cancelled: BTreeSet<JobId> = BTreeSet::new();
        for parent in BTreeSet::from_iter(jobs.iter().filter_map(parent_of)) {
            if self.is_in_cancelled_family(parent).await? {
                cancelled.insert(parent);
            }
        }
        let (left, rest): (Vec<JobInfo>, Vec<JobInfo>) =
            jobs.into_iter().partition(|job| parent_of(job).is_some_and(|parent| cancelled.contains(&parent)));
        self.left.lock().children.extend(left.iter().map(|job| job.id));
        Ok(rest)
    }

    /// True if this job or an ancestor is cancelled, or is about to be.
    async fn is_in_cancelled_family(&self, id: JobId) -> Result<bool, Error> {
        // Rows that were written by hand may form a circle.
        let mut seen: BTreeSet<JobId> = BTreeSet::new();
        let mut next = Some(id);
        while let Some(id) = next.filter(|id| seen.insert(*id)) {
            let Some(job) = self.queue.run(ReadJob(id.get())).await? else { break };
            if job.is_cancelled() {
                return Ok(true);
            }
            next = job.parent;
        }
        Ok(false)
    }

    fn touch(&self, jobs: &[JobInfo]) -> Touch {
        let (ids, runs) = jobs.iter().map(|job| (job.id.get(), job.run_count)).unzip();
        Touch { ids, statuses: STATUSES.to_vec(), runs, patient: self.decided_at.is_none(), by: self.queue.user() }
    }
}

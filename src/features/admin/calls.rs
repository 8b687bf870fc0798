//! The admin calls that check their arguments, or need several statements.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::error::{Error, ErrorKind};
use crate::features::admin::bulk::{Bulk, Order, touch_all};
use crate::features::admin::outcomes::{
    CancelOutcome, CancelledAll, DeleteOutcome, DeletedAll, RequeueOutcome, RequeuedAll, RunNowAll, RunNowOutcome,
};
use crate::features::admin::queries::cancel::{Cancel, CancelBusy};
use crate::features::admin::queries::delete::Delete;
use crate::features::admin::queries::find::{CurrentJobs, FoundJobs, ReadJob};
use crate::features::admin::queries::journal::ReadJournal;
use crate::features::admin::queries::kinds::{PauseKind, ResumeKind};
use crate::features::admin::queries::requeue::Requeue;
use crate::features::admin::queries::run_now::{Replay, RunNow};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::admin::scan::{MAX_SEARCHES, Scan, rows};
use crate::job::filter::{Cursor, JobFilter, JobPage, JournalPage};
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::stats::Stats;
use crate::job::task::check_kind;
use crate::limits::MAX_PAGE;
use crate::queue::queries::stats::CountJobsUpTo;
use crate::queue::runner::{BATCH, Runner, unexpected_answer};
use crate::sql::Operation;

/// For a page, a search that finds nothing counts this many times. So an empty page comes after 40,000 rows.
const EMPTY_SEARCH: u32 = 3;

/// The statuses of finished jobs.
const ENDS: [JobStatus; 3] = [JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];
pub(crate) const FAILED: [JobStatus; 2] = [JobStatus::Dead, JobStatus::Cancelled];
const CANCELLABLE: [JobStatus; 3] = [JobStatus::Pending, JobStatus::Claimed, JobStatus::Dead];

pub(crate) async fn jobs(queue: &impl Runner, filter: JobFilter) -> Result<JobPage, Error> {
    let (mut want, content) = (usize::try_from(filter.page()).unwrap_or(usize::MAX), !filter.without_content);
    let mut scan = Scan::new(filter, &JobStatus::ALL)?;
    let mut page = JobPage { jobs: Vec::new(), unreadable: Vec::new(), next: None };
    let (mut most, mut searches) = (usize::MAX, 0);
    // One job more than fits shows whether there is a next page.
    while let Some(find) = scan.find(rows(want.saturating_add(1).min(most)), content) {
        let FoundJobs { jobs, unreadable, floor, lowest } = queue.run(find).await?;
        let came = jobs.len() + unreadable.len();
        let surplus = lowest.filter(|_| came > want);
        page.jobs.extend(jobs.into_iter().filter(|job| Some(job.id.get()) != surplus));
        page.unreadable.extend(unreadable.into_iter().filter(|id| Some(*id) != surplus).map(JobId));
        page.next = surplus.map(|id| id.saturating_add(1)).or(floor).map(Cursor::below);
        want = want.saturating_sub(came);
        searches += if came == 0 { EMPTY_SEARCH } else { 1 };
        // The server reads the content of all jobs that it is asked for, even if it returns fewer.
        most = if came == 0 { usize::MAX } else { came * 4 };
        match floor {
            Some(floor) if want > 0 && searches < MAX_SEARCHES => scan.below = floor,
            _ => break,
        }
    }
    Ok(page)
}

pub(crate) async fn journal(queue: &impl Runner, id: JobId, after: Option<Cursor>) -> Result<JournalPage, Error> {
    let (job, most) = (id.get(), rows(MAX_PAGE));
    let after = after.map_or(Ok(0), |cursor| cursor.entry(job))?;
    let found = queue.run(ReadJournal { job, after, most }).await?;
    // The entry about the job's end comes last. A full page without it may have a successor.
    let last = found.last.filter(|_| found.more || rows(found.rows) >= most);
    Ok(JournalPage { entries: found.entries, next: last.map(|entry| Cursor::behind(job, entry)) })
}

pub(crate) async fn stats_up_to(queue: &impl Runner, most: u32) -> Result<Stats, Error> {
    queue.run(CountJobsUpTo(rows(most))).await
}

pub(crate) async fn pause_kind(queue: &impl Runner, kind: &str) -> Result<bool, Error> {
    check_kind(kind)?;
    queue.run(PauseKind(kind.to_owned())).await
}

pub(crate) async fn resume_kind(queue: &impl Runner, kind: &str) -> Result<bool, Error> {
    check_kind(kind)?;
    queue.run(ResumeKind(kind.to_owned())).await
}

pub(crate) async fn cancel(queue: &impl Runner, id: JobId) -> Result<CancelOutcome, Error> {
    change_one(queue, id, &CANCELLABLE, Cancel).await
}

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
    let scan = Scan::new(filter, &CANCELLABLE)?;
    let (statuses, dead) = (&scan.statuses.clone(), &AtomicU64::new(0));
    let cancel = |found: FoundJobs| async move {
        let answers = cancel_batch(queue, touch_all(queue, &found, statuses)).await?;
        let is_recorded = |job: &&JobInfo| {
            let answer = (job.id.get(), Touched::Outcome(CancelOutcome::AlreadyFinished, None));
            job.status == JobStatus::Dead && !job.is_cancelled() && answers.contains(&answer)
        };
        dead.fetch_add(found.jobs.iter().filter(is_recorded).count() as u64, Ordering::Relaxed);
        Ok(answers)
    };
    let (skipped, next) = Bulk::begin(queue, scan, Order::ForCancel).await?.change_batches(cancel, tally).await?;
    Ok(CancelledAll { dead: dead.load(Ordering::Relaxed), skipped, next, ..done })
}

/// Waits a moment for busy jobs, because each claim and each handover locks its job.
async fn cancel_batch(queue: &impl Runner, touch: Touch) -> Result<Vec<(i64, Touched<CancelOutcome>)>, Error> {
    let mut answers = queue.run(Cancel(touch.clone())).await?;
    loop {
        let ids: Vec<i64> = answers.iter().filter(|(_, answer)| *answer == Touched::Busy).map(|(id, _)| *id).collect();
        if ids.is_empty() {
            return Ok(answers);
        }
        match queue.run(CancelBusy::new(Touch { ids, ..touch.clone() })).await {
            Ok(again) if again.iter().any(|(_, answer)| *answer != Touched::Busy) => {
                answers.retain(|(_, answer)| *answer != Touched::Busy);
                answers.extend(again);
            }
            // The queue's timeout may be shorter than that moment.
            Err(error) if error.kind() != ErrorKind::Unavailable => return Err(error),
            _ => return Ok(answers),
        }
    }
}

/// The last job of the chain that this one belongs to, or else this job.
pub(crate) async fn current_job(queue: &impl Runner, mut id: JobId) -> Result<Option<JobInfo>, Error> {
    // The job may hand over between two statements.
    loop {
        let job = queue.run(ReadJob(id.get())).await?;
        let may_have_handed_over = job.as_ref().is_none_or(|job| job.status == JobStatus::Completed);
        let current = if may_have_handed_over { current_id(queue, id).await? } else { id };
        if current == id {
            return Ok(job);
        }
        id = current;
    }
}

async fn current_id(queue: &impl Runner, id: JobId) -> Result<JobId, Error> {
    queue.run(CurrentJobs(vec![id.get()])).await?.pop().ok_or_else(unexpected_answer)
}

/// The job that a caller means by an ID: the current one of its chain, unless the caller expects a state of that very job.
async fn meant_job(queue: &impl Runner, id: JobId) -> Result<JobId, Error> {
    if queue.expected().is_some() { Ok(id) } else { current_id(queue, id).await }
}

pub(crate) async fn requeue(queue: &impl Runner, id: JobId) -> Result<RequeueOutcome, Error> {
    change_one(queue, id, &ENDS, Requeue).await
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
            RequeueOutcome::NotFinished | RequeueOutcome::NotFound => return false,
        }
        true
    };
    let bulk = Bulk::begin(queue, Scan::new(filter.clone(), &ENDS)?, Order::ForRequeue).await?;
    let filter = &JobFilter { unchanged_since: bulk.decided_at(), ..filter };
    let cancelled = &AtomicU64::new(0);
    let requeue = |found: FoundJobs| async move {
        let mut answers = requeue_children(queue, filter, &found.jobs).await?;
        answers.extend(queue.run(Requeue(touch_all(queue, &found, &filter.statuses))).await?);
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
        children.sort_by_key(|job| job.id);
        generations.push(children);
    }
    let mut answers = Vec::new();
    while let Some(generation) = generations.pop() {
        for jobs in generation.chunks(usize::try_from(BATCH).unwrap_or(1)) {
            let found = FoundJobs { jobs: jobs.to_vec(), ..FoundJobs::default() };
            answers.extend(queue.run(Requeue(touch_all(queue, &found, &FAILED))).await?);
        }
    }
    // The others are counted with their own batch.
    answers.retain(|(_, answer)| matches!(answer, Touched::Outcome(RequeueOutcome::Requeued, _)));
    Ok(answers)
}

pub(crate) async fn run_now(queue: &impl Runner, id: JobId) -> Result<RunNowOutcome, Error> {
    change_one(queue, meant_job(queue, id).await?, &[JobStatus::Pending], RunNow).await
}

pub(crate) async fn run_now_all(queue: &impl Runner, filter: JobFilter) -> Result<RunNowAll, Error> {
    make_ready(queue, filter, RunNow).await
}

pub(crate) async fn replay(queue: &impl Runner, id: JobId) -> Result<bool, Error> {
    let touch = touch_one(queue, meant_job(queue, id).await?, &[JobStatus::Pending]).await?;
    let answers = queue.run(Replay(touch)).await?;
    Ok(answers.iter().any(|(_, answer)| matches!(answer, Touched::Outcome(RunNowOutcome::Ready, _))))
}

pub(crate) async fn replay_all(queue: &impl Runner, filter: JobFilter) -> Result<RunNowAll, Error> {
    make_ready(queue, filter, Replay).await
}

async fn make_ready<O: Operation<Output = Vec<(i64, Touched<RunNowOutcome>)>>>(
    queue: &impl Runner,
    filter: JobFilter,
    change: fn(Touch) -> O,
) -> Result<RunNowAll, Error> {
    let mut done = RunNowAll::default();
    let tally = |outcome| {
        match outcome {
            RunNowOutcome::Ready => done.ready += 1,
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

pub(crate) async fn delete(queue: &impl Runner, id: JobId) -> Result<DeleteOutcome, Error> {
    change_one(queue, id, &ENDS, Delete).await
}

/// The filter has to name the statuses, so that a forgotten one does not delete the whole history.
pub(crate) async fn delete_all(queue: &impl Runner, filter: JobFilter) -> Result<DeletedAll, Error> {
    if filter.statuses.is_empty() || !filter.statuses.iter().all(|status| status.is_finished()) {
        let what =
            "deleting jobs: the filter must say which; add the status completed, dead or cancelled, and no other";
        return Err(Error::new(ErrorKind::Config, what));
    }
    let mut done = DeletedAll::default();
    let tally = |outcome| {
        match outcome {
            DeleteOutcome::Deleted => done.deleted += 1,
            DeleteOutcome::NotFinished | DeleteOutcome::NotFound => return false,
        }
        true
    };
    let bulk = Bulk::begin(queue, Scan::new(filter, &ENDS)?, Order::NewestFirst).await?;
    (done.skipped, done.next) = bulk.change_all(Delete, tally).await?;
    Ok(done)
}

/// Changes a job if it has one of these statuses. Waits while its row is locked.
async fn change_one<T, O: Operation<Output = Vec<(i64, Touched<T>)>>>(
    queue: &impl Runner,
    id: JobId,
    statuses: &[JobStatus],
    change: fn(Touch) -> O,
) -> Result<T, Error> {
    let touch = touch_one(queue, id, statuses).await?;
    // Its parent and its children may have further rows.
    match queue.run(change(touch)).await?.into_iter().next() {
        Some((_, Touched::Outcome(outcome, _))) => Ok(outcome),
        Some((_, Touched::OtherStatus)) => Err(has_changed(id)),
        _ => Err(unexpected_answer()),
    }
}

/// Names a job for a change. If the caller expects a state, the statement checks it again under the job's lock.
async fn touch_one(queue: &impl Runner, id: JobId, statuses: &[JobStatus]) -> Result<Touch, Error> {
    let mut touch =
        Touch { ids: vec![id.get()], statuses: statuses.to_vec(), runs: Vec::new(), patient: true, by: queue.user() };
    if let Some((status, runs)) = queue.expected() {
        read_expected(queue, id).await?;
        touch.statuses.retain(|it| *it == status);
        touch.runs.push(runs);
    }
    Ok(touch)
}

/// Reads a job, and fails if the caller expects another state.
pub(crate) async fn read_expected(queue: &impl Runner, id: JobId) -> Result<Option<JobInfo>, Error> {
    match (queue.run(ReadJob(id.get())).await?, queue.expected()) {
        (Some(job), Some(expected)) if (job.status, job.run_count) != expected => Err(has_changed(id)),
        (job, _) => Ok(job),
    }
}

pub(crate) fn has_changed(id: JobId) -> Error {
    Error::new(
        ErrorKind::Conflict,
        format!("job {id} has changed or run again meanwhile, so it was left alone; look at it again"),
    )
}

#[cfg(test)]
mod tests;

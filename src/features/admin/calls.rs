//! The admin calls that check their arguments, or need several statements.

pub(crate) mod bulk;
pub(crate) mod busy;
mod cancel_all;
mod change_pending;
pub(crate) mod scan;

pub(crate) use cancel_all::cancel_all;
pub(crate) use change_pending::{change_pending, set_priority_all};

use crate::error::{Error, ErrorKind};
use crate::features::admin::calls::bulk::{Bulk, Order};
use crate::features::admin::calls::scan::{MAX_SEARCHES, Scan, rows};
use crate::features::admin::outcomes::{CancelOutcome, DeleteOutcome, DeletedAll};
use crate::features::admin::queries::cancel::Cancel;
use crate::features::admin::queries::delete::Delete;
use crate::features::admin::queries::find::{CurrentJobs, FoundJobs, ReadJob};
use crate::features::admin::queries::journal::ReadJournal;
use crate::features::admin::queries::kinds::{PauseKind, ResumeKind};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::job::filter::{Cursor, JobFilter, JobPage, JournalPage};
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::stats::Stats;
use crate::job::task::check_kind;
use crate::limits::MAX_PAGE;
use crate::queue::queries::stats::CountJobsUpTo;
use crate::queue::runner::{Runner, unexpected_answer};
use crate::sql::Operation;

/// For a page, a search that finds nothing counts this many times. So an empty page comes after 40,000 rows.
const EMPTY_SEARCH: u32 = 3;

/// The statuses of finished jobs.
pub(crate) const ENDS: [JobStatus; 3] = [JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];
pub(crate) const FAILED: [JobStatus; 2] = [JobStatus::Dead, JobStatus::Cancelled];
const CANCELLABLE: [JobStatus; 3] = [JobStatus::Pending, JobStatus::Claimed, JobStatus::Dead];

pub(crate) async fn jobs(queue: &impl Runner, filter: JobFilter) -> Result<JobPage, Error> {
    let (mut want, content) = (usize::try_from(filter.page()).unwrap_or(usize::MAX), !filter.without_content);
    let mut scan = Scan::new(filter, &JobStatus::ALL)?;
    let mut page = JobPage { jobs: Vec::new(), unreadable: Vec::new(), next: None };
    let (mut most, mut searches) = (usize::MAX, 0);
    // One job more than fits shows whether there is a next page.
    while let Some(find) = scan.find(rows(want.saturating_add(1).min(most)), content) {
        let FoundJobs { jobs, unreadable, lower_bound, lowest } = queue.run(find).await?;
        let came = jobs.len() + unreadable.len();
        let surplus = lowest.filter(|_| came > want);
        page.jobs.extend(jobs.into_iter().filter(|job| Some(job.id.get()) != surplus));
        page.unreadable.extend(unreadable.into_iter().filter(|id| Some(*id) != surplus).map(JobId));
        page.next = surplus.map(|id| id.saturating_add(1)).or(lower_bound).map(Cursor::below);
        want = want.saturating_sub(came);
        searches += if came == 0 { EMPTY_SEARCH } else { 1 };
        // The server reads the content of all jobs that it is asked for, even if it returns fewer.
        most = if came == 0 { usize::MAX } else { came * 4 };
        match lower_bound {
            Some(lower_bound) if want > 0 && searches < MAX_SEARCHES => scan.below = lower_bound,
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
pub(crate) async fn meant_job(queue: &impl Runner, id: JobId) -> Result<JobId, Error> {
    if queue.expected().is_some() { Ok(id) } else { current_id(queue, id).await }
}

/// Changes a pending job. If it has ended, the change goes to the current job of its chain.
pub(crate) async fn change_current<T, F: Future<Output = Result<Vec<(i64, Touched<T>)>, Error>>>(
    queue: &impl Runner,
    mut id: JobId,
    change: impl Fn(Touch) -> F,
    has_ended: fn(&T) -> bool,
) -> Result<T, Error> {
    // The job may hand over between two statements.
    loop {
        let touch = touch_one(queue, id, &[JobStatus::Pending]).await?;
        let outcome = only_outcome(id, change(touch).await?)?;
        let current = if has_ended(&outcome) { meant_job(queue, id).await? } else { id };
        if current == id {
            return Ok(outcome);
        }
        id = current;
    }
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
    only_outcome(id, queue.run(change(touch)).await?)
}

pub(crate) fn only_outcome<T>(id: JobId, answers: Vec<(i64, Touched<T>)>) -> Result<T, Error> {
    // Its parent and its children may have further rows.
    match answers.into_iter().next() {
        Some((_, Touched::Outcome(outcome, _))) => Ok(outcome),
        Some((_, Touched::OtherStatus)) => Err(has_changed(id)),
        _ => Err(unexpected_answer()),
    }
}

/// Names a job for a change. If the caller expects a state, the statement checks it again under the job's lock.
pub(crate) async fn touch_one(queue: &impl Runner, id: JobId, statuses: &[JobStatus]) -> Result<Touch, Error> {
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

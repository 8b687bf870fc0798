//! The admin calls that check their arguments, or need several statements.

use std::sync::Arc;

use crate::error::{Error, ErrorKind};
use crate::features::admin::outcomes::{
    CancelOutcome, CancelledAll, DeleteOutcome, DeletedAll, RequeueOutcome, RequeuedAll, RunNowAll, RunNowOutcome,
};
use crate::features::admin::queries::cancel::Cancel;
use crate::features::admin::queries::delete::Delete;
use crate::features::admin::queries::find::{Find, FoundJobs, ReadJob};
use crate::features::admin::queries::journal::ReadJournal;
use crate::features::admin::queries::kinds::{PauseKind, ResumeKind};
use crate::features::admin::queries::requeue::Requeue;
use crate::features::admin::queries::run_now::{Replay, RunNow};
use crate::features::admin::queries::touch::{Touch, Touched};
use crate::features::keys::queries::Successors;
use crate::job::filter::{Cursor, JobFilter, JobPage, JournalPage};
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::pending_state::PendingState;
use crate::job::stats::Stats;
use crate::job::task::check_kind;
use crate::limits::MAX_PAGE;
use crate::queue::queries::stats::CountJobsUpTo;
use crate::queue::runner::{BATCH, Runner, or_shrink, partly_done, unexpected_answer};
use crate::sql::Operation;

/// Rows of each table that a filtered listing searches with its first statement, and with later ones at most. The
/// largest search takes the server some 20 ms, so the round trip does not count.
const FIRST_WINDOW: i32 = 1_000;
const LARGEST_WINDOW: i32 = 20_000;
/// The same if only dead and cancelled jobs are read. Each of them may be on another page of the table.
const LARGEST_SCATTERED_WINDOW: i32 = 5_000;
/// The same if the journal of each row is read.
const LARGEST_SLOW_WINDOW: i32 = 2_000;

/// After this many searches, a page is returned although it is not full. A bulk operation with a limit ends then, too. That
/// is some 160,000 rows, which take 0.1 to 0.6 seconds.
const MAX_SEARCHES: u32 = 10;
/// For a page, a search that finds nothing counts this many times. So an empty page comes after 40,000 rows.
const EMPTY_SEARCH: u32 = 3;

/// The statuses of finished jobs.
const ENDS: [JobStatus; 3] = [JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];
const LIVE: [JobStatus; 2] = [JobStatus::Pending, JobStatus::Claimed];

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
    change_one(queue, id, &LIVE, Cancel).await
}

pub(crate) async fn cancel_all(queue: &impl Runner, filter: JobFilter) -> Result<CancelledAll, Error> {
    let mut done = CancelledAll::default();
    let tally = |outcome| {
        match outcome {
            CancelOutcome::Cancelled => done.cancelled += 1,
            CancelOutcome::Requested => done.requested += 1,
            // The job has changed since it was found, and no longer matches.
            CancelOutcome::AlreadyFinished | CancelOutcome::NotFound => return false,
        }
        true
    };
    let scan = Scan::new(filter, &LIVE)?;
    let statuses = scan.statuses.clone();
    let cancel = |found| cancel_with_successors(queue, touch_all(queue, found, &statuses));
    (done.skipped, done.next) = change_batches(queue, scan, cancel, tally).await?;
    Ok(done)
}

/// A job may have continued as a new one since it was found, and the scan does not come to that.
pub(crate) async fn cancel_with_successors(
    queue: &impl Runner,
    mut touch: Touch,
) -> Result<Vec<(i64, Touched<CancelOutcome>)>, Error> {
    let mut all = Vec::new();
    while !touch.ids.is_empty() {
        let answers = queue.run(Cancel(touch.clone())).await?;
        (touch.ids, touch.runs) = Default::default();
        for (job, answer) in &answers {
            if let Touched::Outcome(CancelOutcome::AlreadyFinished | CancelOutcome::NotFound, _) = answer {
                touch.ids.extend(successor(queue, JobId(*job)).await?.map(JobId::get));
            }
        }
        all.extend(answers);
    }
    Ok(all)
}

/// The job as which this one has continued.
pub(crate) async fn successor(queue: &impl Runner, job: JobId) -> Result<Option<JobId>, Error> {
    Ok(queue.run(Successors { job: job.get(), most: 1 }).await?.pop())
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
    (done.skipped, done.next) = change_all(queue, Scan::new(filter, &ENDS)?, Requeue, tally).await?;
    Ok(done)
}

pub(crate) async fn run_now(queue: &impl Runner, id: JobId) -> Result<RunNowOutcome, Error> {
    change_one(queue, id, &[JobStatus::Pending], RunNow).await
}

pub(crate) async fn run_now_all(queue: &impl Runner, filter: JobFilter) -> Result<RunNowAll, Error> {
    make_ready(queue, filter, RunNow).await
}

pub(crate) async fn replay(queue: &impl Runner, id: JobId) -> Result<bool, Error> {
    let touch = touch_one(queue, id, &[JobStatus::Pending]).await?;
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
    (done.skipped, done.next) = change_all(queue, Scan::new(filter, &[JobStatus::Pending])?, change, tally).await?;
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
    (done.skipped, done.next) = change_all(queue, Scan::new(filter, &ENDS)?, Delete, tally).await?;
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
    // Its parent and its children may have rows, too.
    match queue.run(change(touch)).await?.into_iter().find(|(job, _)| *job == id.get()) {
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

/// As [`change_batches`], with one statement for each batch.
async fn change_all<T, O: Operation<Output = Vec<(i64, Touched<T>)>>>(
    queue: &impl Runner,
    scan: Scan,
    change: fn(Touch) -> O,
    tally: impl FnMut(T) -> bool,
) -> Result<(u64, Option<Cursor>), Error> {
    let statuses = scan.statuses.clone();
    change_batches(queue, scan, |found| queue.run(change(touch_all(queue, found, &statuses))), tally).await
}

fn touch_all(queue: &impl Runner, found: FoundJobs, statuses: &[JobStatus]) -> Touch {
    let ids = found.jobs.iter().map(|job| job.id.get()).chain(found.unreadable).collect();
    let runs = found.jobs.iter().map(|job| job.run_count).collect();
    Touch { ids, statuses: statuses.to_vec(), runs, patient: false, by: queue.user() }
}

/// Changes the jobs that match, batch by batch. `tally` counts an outcome, and returns whether its job still matched.
///
/// Returns how many rows were busy, and where the next call resumes if the filter's limit has ended this one.
pub(crate) async fn change_batches<T, F: Future<Output = Result<Vec<(i64, Touched<T>)>, Error>>>(
    queue: &impl Runner,
    mut scan: Scan,
    change: impl Fn(FoundJobs) -> F,
    mut tally: impl FnMut(T) -> bool,
) -> Result<(u64, Option<Cursor>), Error> {
    scan.filter.check_for_change()?;
    let mut left = scan.filter.limit.map(|jobs| rows(jobs.max(1)));
    let (mut batch, mut searches, mut matched, mut busy) = (BATCH, 0, 0, 0);
    while let Some(find) = scan.find(batch.min(left.unwrap_or(batch)), false) {
        searches += 1;
        let found = queue.run(find).await.map_err(|error| partly_done(matched + busy, &error))?;
        let count = rows(found.jobs.len() + found.unreadable.len());
        let floor = found.floor;
        if count > 0 {
            let output = change(found).await;
            let Some(answers) = or_shrink(output, &mut batch, matched + busy)? else { continue };
            for (_, answer) in answers {
                match answer {
                    Touched::Outcome(outcome, _) => matched += u64::from(tally(outcome)),
                    Touched::Busy => busy += 1,
                    // The job has changed since it was found, or it is only the parent of one.
                    Touched::OtherStatus | Touched::MayGoOn => {}
                }
            }
            left = left.map(|left| left - count);
        }
        let Some(floor) = floor else { break };
        if left.is_some_and(|left| left <= 0 || searches >= MAX_SEARCHES) {
            return Ok((busy, Some(Cursor::below(floor))));
        }
        scan.below = floor;
    }
    Ok((busy, None))
}

/// Goes through the jobs that match, newest first.
pub(crate) struct Scan {
    filter: Arc<JobFilter>,
    statuses: Vec<JobStatus>,
    below: i64,
    /// How many rows of each table the next statement searches.
    window: i32,
}

impl Scan {
    pub(crate) fn new(filter: JobFilter, possible: &[JobStatus]) -> Result<Self, Error> {
        filter.check()?;
        let below = filter.below()?;
        let statuses = filter.statuses_among(possible);
        Ok(Self { filter: Arc::new(filter), statuses, below, window: FIRST_WINDOW })
    }

    /// Leaves out the pending jobs that are in another state. Unlike a state in the filter, it keeps finished jobs.
    pub(crate) fn pending_only_if(mut self, state: PendingState) -> Self {
        let states = &mut Arc::make_mut(&mut self.filter).states;
        if !states.is_empty() && !states.contains(&state) {
            self.statuses.retain(|status| *status != JobStatus::Pending);
        }
        *states = vec![state];
        self
    }

    /// The next search, for at most `most` jobs. `None` means that no job can match.
    fn find(&mut self, most: i32, content: bool) -> Option<Find> {
        let look = if self.filter.fits_all() { most } else { self.window.max(most) };
        let is_slow = (self.filter.needs_a_run() || !self.filter.states.is_empty())
            && self.statuses.iter().any(|status| !status.is_finished());
        let is_scattered = self.statuses.iter().all(|status| matches!(status, JobStatus::Dead | JobStatus::Cancelled));
        let largest = if is_scattered { LARGEST_SCATTERED_WINDOW } else { LARGEST_WINDOW };
        self.window = self.window.saturating_mul(4).min(if is_slow { LARGEST_SLOW_WINDOW } else { largest });
        let (filter, statuses) = (Arc::clone(&self.filter), self.statuses.clone());
        let find = Find { filter, statuses, below: self.below, look, most, content };
        (!self.statuses.is_empty()).then_some(find)
    }
}

fn rows(count: impl TryInto<i32>) -> i32 {
    count.try_into().unwrap_or(i32::MAX)
}

#[cfg(test)]
mod tests;

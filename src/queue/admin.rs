//! Admin calls, such as `cancel_all`, as small state machines. Most need one statement, some need many.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::Arc;

use serde::Serialize;

use crate::error::{Error, ErrorKind};
use crate::handler::steps;
use crate::job::filter::{Cleanup, Cursor, JobFilter, JobPage, JournalPage};
use crate::job::id::JobId;
use crate::job::info::{JobInfo, JobStatus};
use crate::job::stats::{LaneStats, PausedKind, Stats, Throughput, WorkerClaims};
use crate::job::task::check_kind;
use crate::limits::{MAX_PAGE, MAX_RESULT};
use crate::queue::admin_results::{
    CancelOutcome, CancelledAll, Cleaned, DeleteOutcome, DeletedAll, RequeueOutcome, RequeuedAll, RunNowAll,
    RunNowOutcome, SignalOutcome,
};
use crate::sql::Statement;
use crate::sql::cancel::{Cancel, Touch};
use crate::sql::cleanup::{CleanupBatch, CleanupCount, CleanupKind, CleanupKindCount, KindBatch};
use crate::sql::delete::Delete;
use crate::sql::find::{Find, ReadJob};
use crate::sql::journal::ReadJournal;
use crate::sql::kinds::{ListPausedKinds, PauseKind, ResumeKind};
use crate::sql::notify::Notify;
use crate::sql::reply::{
    CancelAnswer, DeleteAnswer, FoundJobs, FoundJournal, Reply, RequeueAnswer, RunNowAnswer, SignalAnswer,
};
use crate::sql::requeue::Requeue;
use crate::sql::run_now::RunNow;
use crate::sql::stats::{CountJobs, CountJobsUpTo, ListLanes, ListWorkers};
use crate::sql::steps::SendSignal;
use crate::sql::throughput::ReadThroughput;
use crate::text;

/// Rows of each table that a filtered listing searches with its first statement, and with later ones at most. The
/// largest search takes the server some 20 ms, so the round trip does not count.
const FIRST_WINDOW: i32 = 1_000;
const LARGEST_WINDOW: i32 = 20_000;

/// After this many searches, a page is returned although it is not full. A bulk operation with a limit ends then, too. That
/// is some 160,000 rows, which take 0.1 to 0.6 seconds.
const MAX_SEARCHES: u32 = 10;
/// For a page, a search that finds nothing counts this many times. So an empty page comes after 40,000 rows.
const EMPTY_SEARCH: u32 = 3;

/// Jobs that one statement of a bulk operation writes. Their rows stay locked for some 10 ms.
const BATCH: i32 = 500;
/// Batches become this many times smaller when the server cancels one because it took too long.
const SHRINK: i32 = 4;

/// The statuses of finished jobs.
const ENDS: [JobStatus; 3] = [JobStatus::Completed, JobStatus::Dead, JobStatus::Cancelled];

/// A result, or the next statement and the function that turns its answer into the next step.
pub(crate) enum Steps<T> {
    Done(T),
    Ask(Box<Statement>, Next<T>),
}

type Next<T> = Box<dyn FnOnce(Result<Reply, Error>) -> Result<Steps<T>, Error> + Send>;

impl<T: 'static> Steps<T> {
    /// One statement, whose answer is the result.
    pub(crate) fn one(ask: impl Into<Statement>, read: impl FnOnce(Reply) -> Option<T> + Send + 'static) -> Self {
        Self::ask(ask, |found| read(found?).map(Self::Done).ok_or_else(unexpected_answer))
    }

    pub(crate) fn ask(
        ask: impl Into<Statement>,
        next: impl FnOnce(Result<Reply, Error>) -> Result<Self, Error> + Send + 'static,
    ) -> Self {
        Self::Ask(Box::new(ask.into()), Box::new(next))
    }
}

pub(crate) fn unexpected_answer() -> Error {
    Error::new(
        ErrorKind::Internal,
        "asking the database: the answer does not fit the question; this is a defect in venturi, please report it",
    )
}

pub(crate) fn job(id: JobId) -> Steps<Option<JobInfo>> {
    Steps::one(ReadJob(id.get()), |found| match found {
        Reply::Job(job) => Some(job.map(|job| *job)),
        _ => None,
    })
}

pub(crate) fn stats() -> Steps<Stats> {
    Steps::one(CountJobs, |found| match found {
        Reply::Stats(stats) => Some(stats),
        _ => None,
    })
}

pub(crate) fn stats_up_to(most: u32) -> Steps<Stats> {
    Steps::one(CountJobsUpTo(rows(most)), |found| match found {
        Reply::Stats(stats) => Some(stats),
        _ => None,
    })
}

pub(crate) fn lanes() -> Steps<Vec<LaneStats>> {
    Steps::one(ListLanes, |found| match found {
        Reply::Lanes(lanes) => Some(lanes),
        _ => None,
    })
}

pub(crate) fn throughput() -> Steps<Vec<Throughput>> {
    Steps::one(ReadThroughput, |found| match found {
        Reply::Throughput(minutes) => Some(minutes),
        _ => None,
    })
}

pub(crate) fn paused_kinds() -> Steps<Vec<PausedKind>> {
    Steps::one(ListPausedKinds, |found| match found {
        Reply::PausedKinds(kinds) => Some(kinds),
        _ => None,
    })
}

pub(crate) fn workers() -> Steps<Vec<WorkerClaims>> {
    Steps::one(ListWorkers, |found| match found {
        Reply::Workers(workers) => Some(workers),
        _ => None,
    })
}

pub(crate) fn announce(channel: String, text: String) -> Steps<()> {
    let notify = Notify { channel, payload: text, keys: Vec::new(), names_job: false };
    Steps::one(notify, |found| matches!(found, Reply::Notified(_)).then_some(()))
}

pub(crate) fn pause_kind(kind: &str) -> Result<Steps<bool>, Error> {
    check_kind(kind)?;
    Ok(Steps::one(PauseKind(kind.to_owned()), switched))
}

pub(crate) fn resume_kind(kind: &str) -> Result<Steps<bool>, Error> {
    check_kind(kind)?;
    Ok(Steps::one(ResumeKind(kind.to_owned()), switched))
}

pub(crate) fn switched(found: Reply) -> Option<bool> {
    match found {
        Reply::Changed(changed) => Some(changed),
        _ => None,
    }
}

pub(crate) fn cancel(id: JobId) -> Steps<CancelOutcome> {
    let statuses = vec![JobStatus::Pending, JobStatus::Claimed];
    let touch = Touch { ids: vec![id.get()], statuses, patient: true, by: None };
    Steps::one(Cancel(touch), move |found| {
        let Reply::Cancelled(answers) = found else { return None };
        // Its children have answers, too.
        match answers.iter().find(|(job, _)| *job == id.get())?.1 {
            CancelAnswer::Cancelled(_) => Some(CancelOutcome::Cancelled),
            CancelAnswer::Requested => Some(CancelOutcome::Requested),
            CancelAnswer::Finished => Some(CancelOutcome::AlreadyFinished),
            CancelAnswer::NotThere => Some(CancelOutcome::NotFound),
            CancelAnswer::Busy | CancelAnswer::NotTouched | CancelAnswer::MayGoOn => None,
        }
    })
}

pub(crate) fn requeue(id: JobId) -> Steps<RequeueOutcome> {
    let touch = Touch { ids: vec![id.get()], statuses: ENDS.to_vec(), patient: true, by: None };
    Steps::one(Requeue(touch), |found| {
        let Reply::Requeued(answers) = found else { return None };
        match answers.first()?.1 {
            RequeueAnswer::Requeued(_) => Some(RequeueOutcome::Requeued),
            RequeueAnswer::NotFinished => Some(RequeueOutcome::NotFinished),
            RequeueAnswer::NotThere => Some(RequeueOutcome::NotFound),
            RequeueAnswer::Conflict(other) => Some(RequeueOutcome::Conflict(JobId(other))),
            RequeueAnswer::Busy | RequeueAnswer::NotTouched => None,
        }
    })
}

pub(crate) fn run_now(id: JobId) -> Steps<RunNowOutcome> {
    let touch = Touch { ids: vec![id.get()], statuses: vec![JobStatus::Pending], patient: true, by: None };
    Steps::one(RunNow(touch), |found| {
        let Reply::RunNow(answers) = found else { return None };
        match answers.first()?.1 {
            RunNowAnswer::Ready(_) => Some(RunNowOutcome::Ready),
            RunNowAnswer::WasReady => Some(RunNowOutcome::AlreadyReady),
            RunNowAnswer::Claimed => Some(RunNowOutcome::Running),
            RunNowAnswer::Finished => Some(RunNowOutcome::AlreadyFinished),
            RunNowAnswer::NotThere => Some(RunNowOutcome::NotFound),
            RunNowAnswer::Busy => None,
        }
    })
}

pub(crate) fn signal(id: JobId, name: &str, value: &impl Serialize) -> Result<Steps<SignalOutcome>, Error> {
    steps::check_name(name)?;
    let value = text::to_json(&format!("the value of the signal {name:?}"), value, MAX_RESULT)?;
    let send = SendSignal { job: id.get(), name: name.to_owned(), value };
    Ok(Steps::one(send, |found| match found {
        Reply::Signalled(SignalAnswer::Stored) => Some(SignalOutcome::Sent),
        Reply::Signalled(SignalAnswer::NotNeeded) => Some(SignalOutcome::NotNeeded),
        Reply::Signalled(SignalAnswer::Finished) => Some(SignalOutcome::AlreadyFinished),
        Reply::Signalled(SignalAnswer::NotThere) => Some(SignalOutcome::NotFound),
        _ => None,
    }))
}

pub(crate) fn delete(id: JobId) -> Steps<DeleteOutcome> {
    let touch = Touch { ids: vec![id.get()], statuses: ENDS.to_vec(), patient: true, by: None };
    Steps::one(Delete(touch), |found| {
        let Reply::DeletedJobs(answers) = found else { return None };
        match answers.first()?.1 {
            DeleteAnswer::Deleted(_) => Some(DeleteOutcome::Deleted),
            DeleteAnswer::NotFinished => Some(DeleteOutcome::NotFinished),
            DeleteAnswer::NotThere => Some(DeleteOutcome::NotFound),
            DeleteAnswer::Busy | DeleteAnswer::NotTouched => None,
        }
    })
}

pub(crate) fn journal(id: JobId, after: Option<Cursor>) -> Result<Steps<JournalPage>, Error> {
    let job = id.get();
    let after = after.map_or(Ok(0), |cursor| cursor.entry(job))?;
    Ok(Steps::one(ReadJournal { job, after, most: rows(MAX_PAGE) }, move |found| match found {
        Reply::Journal(found) => Some(journal_page(job, found)),
        _ => None,
    }))
}

/// The entry about the job's end comes last. A full page without it may have a successor.
fn journal_page(job: i64, found: FoundJournal) -> JournalPage {
    let more = found.more || found.rows >= usize::try_from(MAX_PAGE).unwrap_or(usize::MAX);
    let next = found.last.filter(|_| more).map(|entry| Cursor::behind(job, entry));
    JournalPage { entries: found.entries, next }
}

pub(crate) fn jobs(filter: JobFilter) -> Result<Steps<JobPage>, Error> {
    let scan = Scan::new(filter, &JobStatus::ALL)?;
    let want = scan.filter.page();
    let page = JobPage { jobs: Vec::new(), unreadable: Vec::new(), next: None };
    let want = usize::try_from(want).unwrap_or(usize::MAX);
    Ok(Listing { scan, want, most: usize::MAX, searches: 0, page }.search())
}

pub(crate) fn cancel_all(filter: JobFilter) -> Result<Steps<CancelledAll>, Error> {
    let scan = Scan::new(filter, &[JobStatus::Pending, JobStatus::Claimed])?;
    Ok(ChangeAll::new(scan, |touch| Cancel(touch).into(), tally_cancelled, |done| &mut done.next).search())
}

fn tally_cancelled(done: &mut CancelledAll, found: Reply) -> Option<u64> {
    let Reply::Cancelled(answers) = found else { return None };
    let mut jobs = 0;
    for (_, answer) in answers {
        match answer {
            CancelAnswer::Cancelled(_) => done.cancelled += 1,
            CancelAnswer::Requested => done.requested += 1,
            CancelAnswer::Busy => done.skipped += 1,
            // The job has changed since it was found, and no longer matches. Or it is only the parent of one.
            CancelAnswer::Finished | CancelAnswer::NotThere | CancelAnswer::NotTouched | CancelAnswer::MayGoOn => {
                continue;
            }
        }
        jobs += 1;
    }
    Some(jobs)
}

/// Without a status in the filter only dead jobs, so that a forgotten status does not run the whole history again.
pub(crate) fn requeue_all(mut filter: JobFilter) -> Result<Steps<RequeuedAll>, Error> {
    if filter.statuses.is_empty() {
        filter.statuses.push(JobStatus::Dead);
    }
    let scan = Scan::new(filter, &ENDS)?;
    Ok(ChangeAll::new(scan, |touch| Requeue(touch).into(), tally_requeued, |done| &mut done.next).search())
}

fn tally_requeued(done: &mut RequeuedAll, found: Reply) -> Option<u64> {
    let Reply::Requeued(answers) = found else { return None };
    let mut jobs = 0;
    for (_, answer) in answers {
        match answer {
            RequeueAnswer::Requeued(_) => done.requeued += 1,
            RequeueAnswer::Conflict(_) => done.conflicts += 1,
            RequeueAnswer::Busy => done.skipped += 1,
            RequeueAnswer::NotFinished | RequeueAnswer::NotThere | RequeueAnswer::NotTouched => continue,
        }
        jobs += 1;
    }
    Some(jobs)
}

pub(crate) fn run_now_all(filter: JobFilter) -> Result<Steps<RunNowAll>, Error> {
    let scan = Scan::new(filter, &[JobStatus::Pending])?;
    Ok(ChangeAll::new(scan, |touch| RunNow(touch).into(), tally_ready, |done| &mut done.next).search())
}

fn tally_ready(done: &mut RunNowAll, found: Reply) -> Option<u64> {
    let Reply::RunNow(answers) = found else { return None };
    let mut jobs = 0;
    for (_, answer) in answers {
        match answer {
            RunNowAnswer::Ready(_) => done.ready += 1,
            RunNowAnswer::Busy => done.skipped += 1,
            // It waits for nothing but a worker, or it has changed since it was found.
            RunNowAnswer::WasReady | RunNowAnswer::Claimed | RunNowAnswer::Finished | RunNowAnswer::NotThere => {
                continue;
            }
        }
        jobs += 1;
    }
    Some(jobs)
}

/// The filter has to name the statuses, so that a forgotten one does not delete the whole history.
pub(crate) fn delete_all(filter: JobFilter) -> Result<Steps<DeletedAll>, Error> {
    if filter.statuses.is_empty() || !filter.statuses.iter().all(|status| status.is_finished()) {
        let what =
            "deleting jobs: the filter must say which; add the status completed, dead or cancelled, and no other";
        return Err(Error::new(ErrorKind::Config, what));
    }
    let scan = Scan::new(filter, &ENDS)?;
    Ok(ChangeAll::new(scan, |touch| Delete(touch).into(), tally_deleted, |done| &mut done.next).search())
}

fn tally_deleted(done: &mut DeletedAll, found: Reply) -> Option<u64> {
    let Reply::DeletedJobs(answers) = found else { return None };
    let mut jobs = 0;
    for (_, answer) in answers {
        match answer {
            DeleteAnswer::Deleted(_) => done.deleted += 1,
            DeleteAnswer::Busy => done.skipped += 1,
            DeleteAnswer::NotFinished | DeleteAnswer::NotThere | DeleteAnswer::NotTouched => continue,
        }
        jobs += 1;
    }
    Some(jobs)
}

/// Called after each batch with the number of jobs deleted so far. May end the call.
pub(crate) type Progress = Box<dyn FnMut(Cleaned) -> ControlFlow<()> + Send>;

fn without_end() -> Progress {
    Box::new(|_| ControlFlow::Continue(()))
}

pub(crate) fn cleanup(criteria: Cleanup) -> Result<Steps<Cleaned>, Error> {
    cleanup_with(criteria, without_end())
}

pub(crate) fn cleanup_count(criteria: Cleanup) -> Result<Steps<Cleaned>, Error> {
    criteria.check()?;
    let ages: Vec<_> = criteria.ages().map(|(status, age)| (status, age.as_secs_f64())).collect();
    if let Some(kind) = criteria.only_kind() {
        return Ok(KindCleanup::new(kind, ages, |batch| CleanupKindCount(batch).into(), without_end()).next());
    }
    Ok(Steps::one(CleanupCount(ages), |found| {
        let Reply::Counted(counts) = found else { return None };
        let mut all = Cleaned::default();
        counts.into_iter().for_each(|(status, jobs)| all.count(status, jobs));
        Some(all)
    }))
}

pub(crate) fn cleanup_with(criteria: Cleanup, progress: Progress) -> Result<Steps<Cleaned>, Error> {
    criteria.check()?;
    let ages = criteria.ages().map(|(status, age)| (status, age.as_secs_f64()));
    if let Some(kind) = criteria.only_kind() {
        return Ok(KindCleanup::new(kind, ages.collect(), |batch| CleanupKind(batch).into(), progress).next());
    }
    let batch = |(status, age)| CleanupBatch { status, age, from: f64::NEG_INFINITY, most: BATCH };
    Ok(next_cleanup(ages.map(batch).collect(), Cleaned::default(), progress))
}

/// Deletes batch by batch, one status after the other.
fn next_cleanup(mut batches: VecDeque<CleanupBatch>, mut done: Cleaned, mut progress: Progress) -> Steps<Cleaned> {
    let Some(batch) = batches.front().cloned() else { return Steps::Done(done) };
    let (status, most) = (batch.status, batch.most);
    Steps::ask(Statement::Cleanup(batch), move |found| {
        if let Some((batch, fewer)) = batches.front_mut().zip(fewer(most, &found)) {
            batch.most = fewer;
            return Ok(next_cleanup(batches, done, progress));
        }
        let Reply::Deleted(deleted) = found.map_err(|error| partly_done(done.total(), &error))? else {
            return Err(unexpected_answer());
        };
        done.count(status, deleted.jobs);
        if deleted.jobs < u64::from(most.unsigned_abs()) {
            batches.pop_front();
        } else if let (Some(batch), Some(reached)) = (batches.front_mut(), deleted.reached) {
            batch.from = reached;
        }
        Ok(match progress(done) {
            ControlFlow::Continue(()) => next_cleanup(batches, done, progress),
            ControlFlow::Break(()) => Steps::Done(done),
        })
    })
}

/// Deletes or counts the old jobs of one kind, batch by batch.
struct KindCleanup {
    batch: KindBatch,
    act: fn(KindBatch) -> Statement,
    done: Cleaned,
    progress: Progress,
}

impl KindCleanup {
    fn new(kind: &str, ages: Vec<(JobStatus, f64)>, act: fn(KindBatch) -> Statement, progress: Progress) -> Self {
        let batch = KindBatch { kind: kind.into(), ages: ages.into(), first: i64::MIN, most: BATCH };
        Self { batch, act, done: Cleaned::default(), progress }
    }

    fn next(mut self) -> Steps<Cleaned> {
        if self.batch.ages.is_empty() {
            return Steps::Done(self.done);
        }
        Steps::ask((self.act)(self.batch.clone()), move |found| {
            if let Some(fewer) = fewer(self.batch.most, &found) {
                self.batch.most = fewer;
                return Ok(self.next());
            }
            let Reply::KindBatch(reply) = found.map_err(|error| partly_done(self.done.total(), &error))? else {
                return Err(unexpected_answer());
            };
            reply.jobs.into_iter().for_each(|(status, jobs)| self.done.count(status, jobs));
            Ok(match (reply.next, (self.progress)(self.done)) {
                (Some(first), ControlFlow::Continue(())) => {
                    self.batch.first = first;
                    self.next()
                }
                _ => Steps::Done(self.done),
            })
        })
    }
}

/// The size of the next batch, if the server has cancelled this one because it took too long.
fn fewer(batch: i32, found: &Result<Reply, Error>) -> Option<i32> {
    found.as_ref().err().filter(|error| batch > 1 && error.is_cancelled()).map(|_| (batch / SHRINK).max(1))
}

/// Adds how many jobs were done before the error. If the caller repeats the call, it goes on from there.
fn partly_done(jobs: u64, error: &Error) -> Error {
    Error::new(error.kind(), if jobs == 0 { error.to_string() } else { format!("after {jobs} jobs: {error}") })
}

/// Goes through the jobs that match, newest first.
struct Scan {
    filter: Arc<JobFilter>,
    statuses: Vec<JobStatus>,
    below: i64,
    /// How many rows of each table the next statement searches.
    window: i32,
}

impl Scan {
    fn new(filter: JobFilter, possible: &[JobStatus]) -> Result<Self, Error> {
        filter.check()?;
        let below = filter.below()?;
        let mut statuses = filter.statuses_among(possible);
        if filter.finished.is_bounded() || filter.note.is_some() {
            statuses.retain(|status| status.is_finished());
        }
        Ok(Self { filter: Arc::new(filter), statuses, below, window: FIRST_WINDOW })
    }

    /// The next search, for at most `most` jobs. `None` means that no job can match.
    fn find(&mut self, most: i32, content: bool) -> Option<Statement> {
        let look = if self.filter.fits_all() { most } else { self.window.max(most) };
        self.window = self.window.saturating_mul(4).min(LARGEST_WINDOW);
        let (filter, statuses) = (Arc::clone(&self.filter), self.statuses.clone());
        let find = Find { filter, statuses, below: self.below, look, most, content };
        (!self.statuses.is_empty()).then_some(Statement::Find(find))
    }
}

/// Fills a page of jobs.
struct Listing {
    scan: Scan,
    /// Jobs that still fit on the page.
    want: usize,
    /// The most jobs of the next search. The server reads all of them with their content, and may return fewer.
    most: usize,
    searches: u32,
    page: JobPage,
}

impl Listing {
    /// Searches for one job more than fits, to learn whether there is a next page.
    fn search(mut self) -> Steps<JobPage> {
        let most = i32::try_from(self.want.saturating_add(1).min(self.most)).unwrap_or(i32::MAX);
        let content = !self.scan.filter.without_content;
        match self.scan.find(most, content) {
            None => Steps::Done(self.page),
            Some(find) => Steps::ask(find, move |found| match found? {
                Reply::Jobs(found) => Ok(self.add(found)),
                _ => Err(unexpected_answer()),
            }),
        }
    }

    fn add(mut self, found: FoundJobs) -> Steps<JobPage> {
        let FoundJobs { mut jobs, mut unreadable, floor, lowest } = found;
        let came = jobs.len() + unreadable.len();
        if came > self.want {
            // The job with the lowest id belongs to the next page.
            jobs.retain(|job| Some(job.id.get()) != lowest);
            unreadable.retain(|id| Some(*id) != lowest);
            self.page.next = lowest.map(|lowest| Cursor::below(lowest.saturating_add(1)));
        }
        self.searches += if came == 0 { EMPTY_SEARCH } else { 1 };
        self.want = self.want.saturating_sub(came);
        self.most = if came == 0 { usize::MAX } else { came * 4 };
        self.page.jobs.append(&mut jobs);
        self.page.unreadable.extend(unreadable.into_iter().map(JobId));
        match floor {
            Some(floor) if self.page.next.is_none() => {
                self.scan.below = floor;
                if self.want > 0 && self.searches < MAX_SEARCHES {
                    return self.search();
                }
                self.page.next = Some(Cursor::below(floor));
                Steps::Done(self.page)
            }
            _ => Steps::Done(self.page),
        }
    }
}

/// Changes all jobs that match, or as many as the filter's limit allows, batch by batch.
struct ChangeAll<T> {
    scan: Scan,
    act: fn(Touch) -> Statement,
    /// Adds an answer to the total, and returns how many jobs it was about.
    tally: fn(&mut T, Reply) -> Option<u64>,
    /// The place in the result that says where the next call goes on.
    next: fn(&mut T) -> &mut Option<Cursor>,
    /// How many more jobs this call may change. `None` means all.
    left: Option<usize>,
    searches: u32,
    done: T,
    /// How many jobs are done.
    jobs: u64,
    batch: i32,
}

impl<T: Send + 'static> ChangeAll<T> {
    fn new(
        scan: Scan,
        act: fn(Touch) -> Statement,
        tally: fn(&mut T, Reply) -> Option<u64>,
        next: fn(&mut T) -> &mut Option<Cursor>,
    ) -> Self
    where
        T: Default,
    {
        let left = scan.filter.limit.map(|jobs| usize::try_from(jobs.max(1)).unwrap_or(usize::MAX));
        Self { scan, act, tally, next, left, searches: 0, done: T::default(), jobs: 0, batch: BATCH }
    }

    fn search(mut self) -> Steps<T> {
        let left = self.left.and_then(|left| i32::try_from(left).ok()).unwrap_or(i32::MAX);
        self.searches += 1;
        match self.scan.find(self.batch.min(left), false) {
            None => Steps::Done(self.done),
            Some(find) => {
                Steps::ask(find, move |found| match found.map_err(|error| partly_done(self.jobs, &error))? {
                    Reply::Jobs(found) => Ok(self.change(found)),
                    _ => Err(unexpected_answer()),
                })
            }
        }
    }

    fn change(mut self, found: FoundJobs) -> Steps<T> {
        let ids: Vec<i64> = found.jobs.iter().map(|job| job.id.get()).chain(found.unreadable).collect();
        let below = found.floor;
        if ids.is_empty() {
            return self.go_on(below);
        }
        let found = ids.len();
        let touch = Touch { ids, statuses: self.scan.statuses.clone(), patient: false, by: None };
        Steps::ask((self.act)(touch), move |answer| {
            if let Some(fewer) = fewer(self.batch, &answer) {
                self.batch = fewer;
                return Ok(self.search());
            }
            let answer = answer.map_err(|error| partly_done(self.jobs, &error))?;
            self.jobs += (self.tally)(&mut self.done, answer).ok_or_else(unexpected_answer)?;
            self.left = self.left.map(|left| left.saturating_sub(found));
            Ok(self.go_on(below))
        })
    }

    fn go_on(mut self, below: Option<i64>) -> Steps<T> {
        let Some(below) = below else { return Steps::Done(self.done) };
        if self.left == Some(0) || self.left.is_some() && self.searches >= MAX_SEARCHES {
            *(self.next)(&mut self.done) = Some(Cursor::below(below));
            return Steps::Done(self.done);
        }
        self.scan.below = below;
        self.search()
    }
}

fn rows(count: u32) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}

#[cfg(test)]
mod tests;

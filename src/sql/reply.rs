//! The answers of the server. Each operation reads its rows into one of them.

use std::collections::BTreeMap;
use std::time::SystemTime;

use crate::job::claimed::ClaimedJob;
use crate::job::ended::Ended;
use crate::job::enqueued::Effect;
use crate::job::id::{JobId, RunId};
use crate::job::info::{JobInfo, JobStatus};
use crate::job::journal::{JournalEntry, JournalEvent};
use crate::job::limits::LimitsInfo;
use crate::job::lost_claim::LostClaim;
use crate::job::schedule::{Rule, ScheduleInfo};
use crate::job::stats::{LaneStats, PausedKind, Stats, Throughput, WorkerClaims};
use crate::job::task::Priority;
use crate::text::Json;

use super::facts::Facts;
use super::inventory::Piece;

#[derive(Debug)]
pub(crate) enum Reply {
    Done,
    Exchange {
        settled: Vec<(RunId, Settled)>,
        claim: Option<ClaimReply>,
    },
    /// The result of a completion in the caller's transaction.
    Completed(Settled),
    /// Says of each job if it is to be cancelled. The server's time is there if anything was renewed.
    Renewed(Vec<(RunId, bool)>, Option<SystemTime>),
    Stale(Vec<LostClaim>),
    Recovered(Vec<Recovered>),
    Promoted {
        promoted: u64,
        more_due: bool,
        /// Seconds from now.
        next_due: Option<f64>,
    },
    NextWork(WorkAhead),
    /// Ids of ready jobs.
    Ready(Vec<i64>),
    /// Says of each run if it has completed its job itself. Then the worker holds it no more.
    OwnClaims(Vec<(RunId, bool)>),
    /// `true` means that the run still had its claim.
    Checkpointed(bool),
    /// Oldest first.
    History(Vec<JournalEntry>),
    Steps(StepsPage),
    /// In the order of the request.
    ClaimsChecked(Vec<ClaimState>),
    /// In the order of the request.
    StepsStored(Vec<StepAnswer>),
    /// With the kinds of the new jobs.
    ChildrenStored(StepAnswer, Vec<String>),
    Children(ChildrenPage),
    Signalled(SignalAnswer),
    /// Jobs that have become ready, with their kinds.
    Woken(Vec<(i64, String)>),
    /// The runs that were asked to end.
    Cancellations(Vec<RunId>),
    /// The keys of the interests that the server did not lock.
    Refused(Vec<i64>),
    /// `false` means that no worker listens for it.
    Notified(bool),
    /// In the order of the request.
    Enqueued(Vec<NewId>),
    /// In the order of the request.
    Keyed(Vec<KeyedAnswer>),
    Reserved(ReservedIds),
    Job(Option<Box<JobInfo>>),
    /// The jobs that have ended, or that don't exist.
    Ends(BTreeMap<i64, JobEnd>),
    Jobs(FoundJobs),
    Journal(FoundJournal),
    Stats(Stats),
    Lanes(Vec<LaneStats>),
    Throughput(Vec<Throughput>),
    Workers(Vec<WorkerClaims>),
    Cancelled(Vec<(i64, CancelAnswer)>),
    Requeued(Vec<(i64, RequeueAnswer)>),
    RunNow(Vec<(i64, RunNowAnswer)>),
    DeletedJobs(Vec<(i64, DeleteAnswer)>),
    PausedKinds(Vec<PausedKind>),
    Limits(Vec<LimitsInfo>),
    /// `true` means that the statement has changed something.
    Changed(bool),
    DueSchedules(DueSchedules),
    Fired(Vec<FiredJob>),
    Declared(Vec<Declared>),
    Schedules(Vec<ScheduleInfo>),
    /// `None` means that there is no such schedule, and `true` that it has changed.
    SchedulePaused(Option<bool>),
    Deleted(Deleted),
    Counted(Vec<(JobStatus, u64)>),
    KindBatch(KindBatchReply),
    Facts(Box<Facts>),
    Inventory(Vec<Piece>),
    Version {
        version: i32,
        compatible_from: i32,
        at: SystemTime,
    },
}

impl Reply {
    /// The server's time when it executed the statement, if the answer has it.
    pub(crate) fn server_time(&self) -> Option<SystemTime> {
        match self {
            Self::Exchange { claim, .. } => claim.as_ref()?.jobs.first().map(|job| job.claimed_at),
            Self::Stale(rows) => rows.first().map(|row| row.found_at),
            Self::NextWork(seen) => Some(seen.at),
            Self::DueSchedules(seen) => Some(seen.at),
            Self::Renewed(_, at) => *at,
            Self::Version { at, .. } => Some(*at),
            _ => None,
        }
    }

    /// Says if another transaction held a row at that moment. Then the same question may have another answer soon.
    pub(crate) fn is_busy(&self) -> bool {
        match self {
            Self::Cancelled(answers) => answers.iter().any(|(_, answer)| *answer == CancelAnswer::Busy),
            Self::Requeued(answers) => answers.iter().any(|(_, answer)| *answer == RequeueAnswer::Busy),
            Self::RunNow(answers) => answers.iter().any(|(_, answer)| *answer == RunNowAnswer::Busy),
            Self::DeletedJobs(answers) => answers.iter().any(|(_, answer)| *answer == DeleteAnswer::Busy),
            _ => false,
        }
    }
}

/// The server's answer to one result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Settled {
    Accepted,
    /// The claim is not ours any more, and the result was never stored.
    Refused,
    /// Still ours, but another transaction holds the row: try again later.
    Busy,
    /// An earlier attempt, whose reply was lost, had stored it.
    Landed,
    /// The run had completed its job itself before, in a transaction of its handler. That stands.
    Completed,
    /// The job has ended as cancelled, by this result or by an earlier attempt of it, because someone had asked for that.
    Cancelled,
}

/// The claimed jobs, and what the claim has seen.
#[derive(Debug, Default)]
pub(crate) struct ClaimReply {
    /// By priority, age and id.
    pub(crate) jobs: Vec<ClaimedJob>,
    pub(crate) malformed: Vec<Malformed>,
    /// How many candidates the server read; 0 when nothing was claimed.
    pub(crate) looked: u64,
    /// A claim of another worker has run out. `false` when nothing was claimed, whatever is the case.
    pub(crate) stale: bool,
    /// How many seconds the server needed to find the rows. `None` when nothing was claimed.
    pub(crate) looked_for: Option<f64>,
    /// Only a claim that went from lane to lane has this.
    pub(crate) lanes: Option<LanesReply>,
}

/// The lanes and limits that a claim has seen.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LanesReply {
    /// Seconds until a lane that was left out may start its next job by its rate.
    pub(crate) free_in: Option<f64>,
    /// There may be more jobs to start at once.
    pub(crate) more: bool,
    /// Some of the kinds have limits.
    pub(crate) limited: bool,
    /// Some of the jobs are of kinds with lanes or limits.
    pub(crate) served: bool,
    /// For each kind, the lane where the claim ended.
    pub(crate) reached: Vec<Option<String>>,
    /// New hints for later claims, as JSON.
    pub(crate) slow: String,
}

/// A claimed row that no handler can take.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Malformed {
    pub(crate) id: RunId,
    pub(crate) kind: String,
    pub(crate) why: String,
    pub(crate) failure_count: i32,
}

/// A part of the stored steps of a job.
#[derive(Debug, Default)]
pub(crate) struct StepsPage {
    /// Oldest first.
    pub(crate) entries: Vec<StepEntry>,
    /// There are more, behind this entry.
    pub(crate) next: Option<i64>,
}

/// A step, a signal or a wait of an earlier run.
#[derive(Clone, Debug)]
pub(crate) struct StepEntry {
    pub(crate) event: JournalEvent,
    /// The name of a step or a signal, or the note of a pause.
    pub(crate) name: String,
    /// `None` means that the job has stopped waiting for this signal.
    pub(crate) result: Option<Json>,
    pub(crate) at: SystemTime,
}

/// A part of the children of a job that have ended.
#[derive(Debug, Default)]
pub(crate) struct ChildrenPage {
    /// Some have not ended.
    pub(crate) wait: bool,
    /// One is dead, and some have not ended.
    pub(crate) has_dead: bool,
    /// Those that have not ended, if they are to be cancelled.
    pub(crate) rest: Vec<i64>,
    /// In the order in which they were enqueued.
    pub(crate) jobs: Vec<JobInfo>,
    /// There are more, behind this one.
    pub(crate) next: Option<i64>,
}

/// The answer to one result of a step.
#[derive(Clone, Debug)]
pub(crate) enum StepAnswer {
    Stored,
    /// This was stored before.
    Earlier(Option<Json>),
    /// The job is not this run's any more.
    Lost,
    /// Another transaction has just stored it. Ask again to read it.
    Again,
}

/// What the server knows of a run's claim.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ClaimState {
    /// With the seconds that are left of the lease. They are negative if it has expired.
    Held(f64),
    Cancelled,
    Lost,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SignalAnswer {
    Stored,
    NotNeeded,
    Finished,
    NotThere,
}

/// A job whose lost claim has ended.
#[derive(Debug, PartialEq)]
pub(crate) struct Recovered {
    /// The run that was lost.
    pub(crate) id: RunId,
    pub(crate) kind: String,
    /// Its status now.
    pub(crate) status: JobStatus,
    /// Seconds.
    pub(crate) delay: f64,
    /// It counted for a limit, so another job may start now.
    pub(crate) counted: bool,
    /// The job that may go on, because this one has ended.
    pub(crate) parent: Option<i64>,
}

/// What there is to do now, and when there will be more.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct WorkAhead {
    pub(crate) ready: bool,
    pub(crate) due: bool,
    pub(crate) stale: bool,
    /// Some of the kinds have limits or ready jobs in lanes.
    pub(crate) lanes: bool,
    /// Seconds from now.
    pub(crate) next_due: Option<f64>,
    /// Seconds from now.
    pub(crate) next_expiry: Option<f64>,
    /// By the server's clock.
    pub(crate) at: SystemTime,
}

#[cfg(test)]
impl WorkAhead {
    pub(crate) fn is_empty(&self) -> bool {
        !self.ready && !self.due && !self.stale && self.next_due.is_none() && self.next_expiry.is_none()
    }
}

/// The id of a new job.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct NewId {
    pub(crate) id: i64,
    /// Seconds until it is due. `None`, 0 and less mean that it is due.
    pub(crate) due_in: Option<f64>,
}

/// The answer to one job with a dedup key.
#[derive(Debug)]
pub(crate) enum KeyedAnswer {
    Stored {
        id: i64,
        effect: Effect,
        /// Seconds from now.
        due_in: f64,
        /// `true` means that waiting workers should hear of it.
        wakes: bool,
    },
    /// There is another candidate than was expected, or none any more.
    Changed(Option<Candidate>),
    /// Another transaction has the key or the candidate.
    Busy,
}

/// The pending job that a new one may be merged into.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) id: i64,
    pub(crate) version: String,
    /// An error says why the row makes no sense.
    pub(crate) found: Result<Found, String>,
}

/// The row of a candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Found {
    pub(crate) payload: String,
    pub(crate) carry: Option<String>,
    pub(crate) priority: Priority,
    pub(crate) created_at: SystemTime,
    pub(crate) visible_at: SystemTime,
    pub(crate) run_count: i32,
    pub(crate) failure_count: i32,
}

/// Ids for new jobs, and when the server gave them out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ReservedIds {
    pub(crate) ids: Vec<i64>,
    /// By the server's clock, in microseconds since 1970.
    pub(crate) at: i64,
}

/// How a job has ended.
#[derive(Clone, Debug)]
pub(crate) enum JobEnd {
    Known(Ended<Option<Json>>),
    /// Its note and attachment did not fit into the answer. Ask again.
    TooLarge,
}

/// One part of a list of jobs.
#[derive(Debug, Default)]
pub(crate) struct FoundJobs {
    /// Highest id first.
    pub(crate) jobs: Vec<JobInfo>,
    /// Jobs among them whose rows make no sense.
    pub(crate) unreadable: Vec<i64>,
    /// The lowest id of all that fit, readable or not.
    pub(crate) lowest: Option<i64>,
    /// Jobs below this id were not read, or did not fit into the answer. `None` means that there are none.
    pub(crate) floor: Option<i64>,
}

/// One page of a journal.
#[derive(Debug)]
pub(crate) struct FoundJournal {
    pub(crate) entries: Vec<JournalEntry>,
    /// How many rows came, readable or not.
    pub(crate) rows: usize,
    /// Some entries of the page did not fit into the answer.
    pub(crate) more: bool,
    /// The last entry, unless that is the job's end.
    pub(crate) last: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum CancelAnswer {
    /// With its kind if it may have held up others of its lane, to notify those who wait for them.
    Cancelled(Option<String>),
    Requested,
    Finished,
    NotThere,
    Busy,
    NotTouched,
    /// It waits for a job that was cancelled.
    MayGoOn,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RequeueAnswer {
    /// With its kind, to notify those who wait for it.
    Requeued(String),
    NotFinished,
    NotThere,
    Conflict(i64),
    Busy,
    NotTouched,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Deleted {
    /// How many jobs or once keys.
    pub(crate) jobs: u64,
    /// Where this batch stopped, in seconds since 1970.
    pub(crate) reached: Option<f64>,
}

/// The jobs of one kind that a batch has deleted or counted.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct KindBatchReply {
    pub(crate) jobs: Vec<(JobStatus, u64)>,
    /// `first` of the next batch. `None` means that there are no more finished jobs.
    pub(crate) next: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RunNowAnswer {
    /// With its kind, to notify those who wait for it.
    Ready(String),
    WasReady,
    Claimed,
    Finished,
    NotThere,
    Busy,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum DeleteAnswer {
    /// With its kind if it may have stopped its lane, to notify those who wait for it.
    Deleted(Option<String>),
    NotFinished,
    NotThere,
    Busy,
    NotTouched,
}

/// Schedules whose next job is due, or whose next time has to be calculated.
#[derive(Clone, Debug)]
pub(crate) struct DueSchedules {
    pub(crate) due: Vec<DueSchedule>,
    /// By the server's clock.
    pub(crate) at: SystemTime,
    /// Seconds until the next one of the others is due.
    pub(crate) next_in: Option<f64>,
}

#[derive(Clone, Debug)]
pub(crate) struct DueSchedule {
    pub(crate) name: String,
    /// An error says what is wrong with the row.
    pub(crate) rule: Result<Rule, String>,
    /// Its jobs have a dedup key.
    pub(crate) merges: bool,
    /// Only later times have jobs.
    pub(crate) counts_from: SystemTime,
    /// `None` means that it has to be calculated.
    pub(crate) next_at: Option<SystemTime>,
}

/// The job of a schedule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FiredJob {
    pub(crate) schedule: String,
    pub(crate) job: JobId,
    pub(crate) kind: String,
}

/// The answer of the server to a schedule of this worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Declared {
    pub(crate) schedule: String,
    pub(crate) answer: ScheduleAnswer,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ScheduleAnswer {
    /// It has replaced another definition with the same revision.
    Replaced,
    /// The stored schedule has this kind, and stays.
    OtherKind(String),
    /// The stored schedule has a higher revision, and stays.
    Older,
}

//! The numbers of waiting, running and ended jobs.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use serde::Serialize;

use crate::job::id::JobId;

/// The numbers of jobs at one moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Stats {
    /// The moment, by the database's clock.
    pub at: SystemTime,
    /// The numbers of each kind. A kind is missing when all its numbers are zero and it is not paused.
    pub kinds: BTreeMap<String, KindStats>,
    /// `true` means that any number of unfinished jobs may be too low. Workers are still searching
    /// for the older jobs among very many dead rows, as after a deployment with a new kind.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_older_jobs: bool,
    /// `true` means that `scheduled` and `retrying` may be too low. A long transaction keeps very
    /// many dead rows of retries and waits. So `scheduled` has only the jobs of the next five
    /// minutes, and `retrying` only those among the newest 10,000 IDs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_later_jobs: bool,
    /// Whether a job runs or could start now, also that of a due schedule or a wake. Only a watched queue asks that.
    #[serde(skip)]
    pub(crate) has_runnable_jobs: Option<bool>,
    /// Only a watched queue asks for it.
    #[serde(skip)]
    pub(crate) dead_space: Option<DeadSpace>,
}

/// What keeps vacuum from removing dead rows, and what that costs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DeadSpace {
    /// How many transactions have written since the oldest snapshot, transaction or slot.
    pub(crate) horizon_transactions: u64,
    /// The age of the oldest such transaction that this role may see.
    pub(crate) horizon_age: Duration,
    /// The size of `live` with its indexes.
    pub(crate) live_bytes: u64,
}

/// The numbers of jobs of one lane.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LaneStats {
    /// The kind of the jobs.
    pub kind: String,
    /// The name of the lane.
    pub lane: String,
    /// Pending jobs that are due.
    pub ready: u64,
    /// Jobs that a worker has claimed.
    pub claimed: u64,
    /// Pending jobs whose last run has failed. Those that are due also count as ready.
    pub retrying: u64,
    /// How long the oldest ready job has been due. `None` means that no job is ready.
    pub oldest_ready: Option<Duration>,
    /// The dead job that has [stopped](crate::OnDead::Stop) this ordered lane.
    pub stopped_by: Option<JobId>,
    /// `true` means that only a sample of the ready jobs was read. So `ready` is an estimate, and
    /// `oldest_ready` may be too low.
    pub is_sampled: bool,
    /// `false` means that `retrying` may be too low.
    pub has_all_retrying: bool,
}

/// The numbers of jobs of one kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct KindStats {
    /// Pending jobs that are due.
    pub ready: u64,
    /// Pending jobs that are due later, because they were delayed, paused by their handler, or failed.
    pub scheduled: u64,
    /// Those of the ready and scheduled jobs whose last run or step has failed, or that no worker
    /// could read. It counts among the newest 5,000 jobs with failures, and as many others that
    /// have run.
    pub retrying: u64,
    /// Jobs that a worker has claimed.
    pub claimed: u64,
    /// Those of the claimed jobs whose workers are no longer [live](crate::blocking::Queue::live_workers). They count for limits until
    /// their leases end.
    pub abandoned: u64,
    /// Dead jobs.
    pub dead: u64,
    /// Ordered lanes that one of these has [stopped](crate::OnDead::Stop).
    pub stopped_lanes: u64,
    /// Jobs that ended within the last minute: completed, dead or cancelled.
    pub finished_last_minute: u64,
    /// `true` when `stats_up_to` has estimated `finished_last_minute`, because these jobs are too
    /// many, or are not kept.
    #[serde(skip)]
    pub is_finished_estimated: bool,
    /// How long the oldest ready job has been due. `None` means that no job is ready.
    pub oldest_ready: Option<Duration>,
    /// As `oldest_ready`, but only for jobs that more workers would help. It leaves out those that a pause, a limit, a cooldown or the
    /// order of their lane holds back. So it tells a real backlog from one by design.
    ///
    /// If the kind has limits or cooldowns, it looks at the first job in each of 200 lanes.
    pub waits_for_worker: Option<Duration>,
    /// `true` when the kind is paused.
    pub paused: bool,
}

impl Stats {
    /// The sum of all kinds. `paused` is `true` when any kind is paused.
    #[must_use]
    pub fn total(&self) -> KindStats {
        self.kinds.values().fold(KindStats::default(), |sum, kind| KindStats {
            ready: sum.ready + kind.ready,
            scheduled: sum.scheduled + kind.scheduled,
            retrying: sum.retrying + kind.retrying,
            claimed: sum.claimed + kind.claimed,
            abandoned: sum.abandoned + kind.abandoned,
            dead: sum.dead + kind.dead,
            stopped_lanes: sum.stopped_lanes + kind.stopped_lanes,
            finished_last_minute: sum.finished_last_minute + kind.finished_last_minute,
            is_finished_estimated: sum.is_finished_estimated || kind.is_finished_estimated,
            oldest_ready: sum.oldest_ready.max(kind.oldest_ready),
            waits_for_worker: sum.waits_for_worker.max(kind.waits_for_worker),
            paused: sum.paused || kind.paused,
        })
    }
}

/// The runs of one kind that ended within one minute.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Throughput {
    /// The kind of the jobs.
    pub kind: String,
    /// The beginning of the minute, by the database's clock.
    pub minute: SystemTime,
    /// Runs that completed their jobs.
    pub completed: u64,
    /// Runs that failed, or in which a step failed, and whose jobs run again.
    pub retried: u64,
    /// Runs after which the jobs were dead.
    pub dead: u64,
    /// Runs that ended without a failure, in order to sleep, or to wait for a signal or children.
    pub paused: u64,
}

/// The claims of one worker.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WorkerClaims {
    /// The worker's name. Unless you choose one, it is `host:pid:suffix`.
    pub worker: String,
    /// `false` when it has stopped or its heartbeat is long overdue, so its jobs are abandoned.
    pub is_live: bool,
    /// The number of jobs that it has claimed.
    pub claims: u64,
    /// The number of these claims whose lease has expired.
    pub expired: u64,
    /// The time until the first lease ends. `None` means that one has expired.
    pub lease_left: Option<Duration>,
    /// The kinds of these jobs in alphabetical order, at most 20.
    pub kinds: Vec<String>,
    /// The run that started first. If it is much older than usual, it may hang.
    pub oldest_run: Option<OldestRun>,
}

/// The oldest run of a worker.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OldestRun {
    /// The job.
    pub job: JobId,
    /// The kind of the job.
    pub kind: String,
    /// The time since the job was claimed, by the database's clock.
    pub ran: Duration,
}

/// A paused kind. Its jobs stay pending.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PausedKind {
    /// The name of the kind.
    pub kind: String,
    /// When it was paused, by the database's clock.
    pub since: SystemTime,
}

/// A kind or a lane that starts no job for some time: see [`cool_down_lane`](crate::Context::cool_down_lane).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cooldown {
    /// The name of the kind. It is empty for a shared lane.
    pub kind: String,
    /// `None` means the whole kind.
    pub lane: Option<String>,
    /// Its end, by the database's clock.
    pub until: SystemTime,
}

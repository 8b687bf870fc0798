//! The events of workers and queues.

use std::borrow::Cow;
use std::time::Duration;

use crate::job::enqueued::Effect;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::job::journal::JournalEvent;
use crate::job::stats::Stats;

/// An event in a worker or a queue.
///
/// Each event is also written to the log, with the target `venturi` and with its fields as key-values. Steps of single
/// jobs have the level debug. Retried jobs, starts, stops and connections have info. Dead jobs and other events that an
/// operator should check have warn. Use a fast logger, because the worker's own thread calls it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Event {
    /// A worker is connected and begins to claim jobs.
    #[non_exhaustive]
    WorkerStarted {
        /// The worker's name.
        worker: String,
        /// The number of jobs that it runs at once.
        slots: usize,
    },
    /// A queue has stored a job. There is no such event for a job that is stored in your own transaction, because
    /// venturi does not know whether you commit it.
    #[non_exhaustive]
    Enqueued {
        /// The job.
        job: JobId,
        /// The kind of the job.
        kind: Cow<'static, str>,
    },
    /// A task was merged into a pending job with the same dedup key, or it repeated the call that stored a job.
    #[non_exhaustive]
    Merged {
        /// The job that does the task's work.
        job: JobId,
        /// The kind of the job.
        kind: Cow<'static, str>,
        /// How the task was merged.
        effect: Effect,
    },
    /// A queue that is watched has counted the jobs in the database. `Queue::builder(…).watch(…)` sets the interval.
    #[non_exhaustive]
    Counted {
        /// The numbers of jobs.
        stats: Stats,
    },
    /// A worker has claimed jobs.
    #[non_exhaustive]
    Claimed {
        /// The number of jobs.
        count: usize,
    },
    /// The handler of a job was started.
    #[non_exhaustive]
    Started {
        /// The job.
        job: JobId,
        /// The number of the run. The first run has 1.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The time from the due time of the job to its claim. Both are read from the database's clock.
        waited: Duration,
    },
    /// The result of a run was stored.
    #[non_exhaustive]
    Settled {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The end of the run, as stored. It is `Cancelled` if a caller asked for that and the run did not complete the
        /// job.
        outcome: JournalEvent,
        /// The time from the start of the handler to its end or timeout. It is zero if the job did not decode.
        ran: Duration,
        /// The error, if the outcome is `Retried` or `Dead`. It is the note of the run.
        error: Option<String>,
    },
    /// A job was cancelled instead of started, because it should have started earlier. See
    /// [`Submit::start_within`](crate::Submit::start_within).
    #[non_exhaustive]
    Expired {
        /// The job.
        job: JobId,
        /// The number of the run that did not begin.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
    },
    /// This run no longer has the job: another worker took it, or it was deleted. The run is cancelled.
    #[non_exhaustive]
    ClaimLost {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
    },
    /// A run ended after its claim was lost or its timeout was stored. Its result is discarded.
    #[non_exhaustive]
    LateResult {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job. It is empty if the worker has forgotten it.
        kind: &'static str,
    },
    /// A handler completed its job with `complete_in`, and then returned something else. That result is discarded.
    #[non_exhaustive]
    Overruled {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The discarded result.
        outcome: JournalEvent,
        /// The error, if the discarded result is a failure.
        error: Option<String>,
    },
    /// A worker gave a job back. This is not a failure.
    #[non_exhaustive]
    Released {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The reason, in a few words.
        reason: &'static str,
    },
    /// The lease of a job had expired, so its worker is presumed dead.
    #[non_exhaustive]
    Recovered {
        /// The job.
        job: JobId,
        /// The number of the run that had the lease.
        run: u32,
        /// The kind of the job.
        kind: Cow<'static, str>,
        /// The new status. `Pending` means that the job runs again, `Dead` that it has failed too often, and
        /// `Cancelled` that a caller had asked for that.
        status: JobStatus,
    },
    /// A result was stored, but without some of its content. Or the handler has not returned the error of a step before a wait.
    #[non_exhaustive]
    Degraded {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The missing content, and the reason.
        what: String,
    },
    /// The server rejected a statement. It is sent again.
    #[non_exhaustive]
    StatementFailed {
        /// The name of the statement.
        statement: &'static str,
        /// The server's message.
        error: String,
        /// The time until it is sent again.
        retry_in: Duration,
    },
    /// The server rejects statements on a job's row, because the row is damaged or a trigger raises an error. This
    /// worker leaves the job alone for a while, and other jobs continue.
    #[non_exhaustive]
    Unclaimable {
        /// The job.
        job: JobId,
        /// The server's reply.
        error: String,
        /// The time until the next try.
        retry_in: Duration,
    },
    /// The time of a schedule has come, and its job is stored.
    #[non_exhaustive]
    ScheduleFired {
        /// The name of the schedule.
        schedule: String,
        /// The job, or the pending job with the same dedup key.
        job: JobId,
        /// The kind of the job.
        kind: String,
    },
    /// A step of a handler has succeeded, and its result is stored.
    #[non_exhaustive]
    StepStored {
        /// The job.
        job: JobId,
        /// The number of its run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The name of the step.
        step: String,
    },
    /// An attempt of `step_with` has failed, and the failure is stored. It is not a failure of the run.
    #[non_exhaustive]
    AttemptFailed {
        /// The job.
        job: JobId,
        /// The number of its run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The name of the step.
        step: String,
        /// The number of the attempt. The first attempt has 1.
        attempt: u32,
        /// The error of the attempt.
        error: String,
    },
    /// A handler has stored children. A step may have thousands, so they have no [`Enqueued`](Self::Enqueued) each.
    #[non_exhaustive]
    ChildrenEnqueued {
        /// The parent.
        job: JobId,
        /// The number of its run.
        run: u32,
        /// The kind of the parent.
        kind: &'static str,
        /// The kind of the children.
        child_kind: String,
        /// The number of children.
        count: usize,
    },
    /// A job has ended, or was deleted while it was dead, and has not read all its signals. `Queue::unread_signals` lists them while
    /// the job exists. Unless the job has completed, the event comes about a minute later, from any worker of its kind.
    #[non_exhaustive]
    SignalsUnread {
        /// The job.
        job: JobId,
        /// The number of its last run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The number of signals.
        count: u64,
    },
    /// A dead job has stopped its ordered lane. No later job of that lane starts until you retry,
    /// cancel or delete this one, or resume the lane.
    #[non_exhaustive]
    LaneStopped {
        /// The dead job.
        job: JobId,
        /// The kind of the job.
        kind: String,
        /// The lane.
        lane: String,
    },
    /// This worker has retired a schedule, continued it under a new name, or replaced its
    /// definition.
    #[non_exhaustive]
    ScheduleChanged {
        /// The name of the schedule.
        schedule: String,
        /// What has happened to it.
        change: String,
    },
    /// A schedule has no jobs, or not those that this worker expects.
    #[non_exhaustive]
    ScheduleProblem {
        /// The name of the schedule.
        schedule: String,
        /// The problem, and what to do about it.
        problem: String,
    },
    /// A connection was lost or could not be made. The worker or queue connects again.
    #[non_exhaustive]
    LinkLost {
        /// The purpose of the connection, such as `work` or `watch`.
        link: &'static str,
        /// The reason.
        error: String,
        /// The time until the next try.
        retry_in: Duration,
    },
    /// A connection was made.
    #[non_exhaustive]
    LinkUp {
        /// The purpose of the connection, such as `work` or `watch`.
        link: &'static str,
    },
    /// The spawner of an async worker dropped a run before it ended.
    #[non_exhaustive]
    SpawnerLost {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
    },
    /// All slots of a worker have been taken for a minute, and no run has ended in that time. So its runs may hang. If
    /// runs of this worker have taken longer and completed their jobs, it waits for twice the longest of these times.
    ///
    /// If the worker [shares its slots](crate::SharedSlots), the event is also sent when all shared slots are taken, and
    /// no run has ended in any of them.
    ///
    /// The event is sent once, until a run ends.
    #[non_exhaustive]
    SlotsTaken {
        /// The number of slots.
        slots: usize,
        /// How long the worker has waited for the end of a run.
        waited: Duration,
        /// The job that has run for the longest time.
        job: JobId,
        /// The number of its run.
        run: u32,
        /// The kind of this job.
        kind: &'static str,
        /// The time since its handler was started.
        ran: Duration,
    },
    /// Most runs of a kind have failed in this worker for a minute, or 20 without any success. So
    /// something that its handler needs may be down. The runs of a batch count as one.
    ///
    /// The event is sent once, until four of five runs have succeeded for a minute.
    #[non_exhaustive]
    RunsFailing {
        /// The kind.
        kind: &'static str,
        /// How many runs have failed, or have failed an attempt of a step.
        failed: u64,
        /// How many runs have ended in that time.
        runs: u64,
        /// The error of the last run. The failed attempt of a step has its own event instead.
        error: Option<String>,
    },
    /// The server held a claim for this worker that the worker did not know of. The job is released.
    #[non_exhaustive]
    Orphan {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
    },
    /// A stopping worker has reached its next state. [`ShutdownReport`](crate::ShutdownReport) explains the states.
    #[non_exhaustive]
    ShutdownState {
        /// `draining`, `forced`, `grace`, `waiting_for_thread` or `stopped`.
        state: &'static str,
        /// The number of futures that still run.
        asynchronous: usize,
        /// The number of blocking handlers that still run.
        blocking: usize,
    },
    /// A stopped worker could neither settle nor release a job. The job runs again when its lease has expired.
    #[non_exhaustive]
    LeftClaimed {
        /// The job.
        job: JobId,
        /// The number of the run.
        run: u32,
        /// The kind of the job.
        kind: &'static str,
        /// The reason, in words.
        reason: &'static str,
    },
    /// Events were dropped, because the observers are too slow.
    #[non_exhaustive]
    Missed {
        /// The number of events that were dropped since the last one that was sent.
        events: u64,
    },
    /// A handler has let its lane or its kind [cool down](crate::Context::cool_down_lane).
    #[non_exhaustive]
    Cooldown {
        /// The kind of the handler's job.
        kind: &'static str,
        /// `None` means the whole kind.
        lane: Option<String>,
        /// For how long no job starts, at least.
        time: Duration,
    },
    /// A worker has found a mistake in its own bookkeeping, which is a bug in venturi. It may have lost slots, so its
    /// [health](crate::HealthStatus::Stuck) asks for a restart.
    #[non_exhaustive]
    Defect {
        /// The mistake, in words.
        what: String,
    },
}

impl Event {
    /// The job of the event, if it is about one.
    #[must_use]
    pub fn job(&self) -> Option<JobId> {
        match self {
            Self::Enqueued { job, .. }
            | Self::Merged { job, .. }
            | Self::Started { job, .. }
            | Self::Settled { job, .. }
            | Self::Expired { job, .. }
            | Self::ClaimLost { job, .. }
            | Self::LateResult { job, .. }
            | Self::Overruled { job, .. }
            | Self::Released { job, .. }
            | Self::Recovered { job, .. }
            | Self::Degraded { job, .. }
            | Self::Unclaimable { job, .. }
            | Self::ScheduleFired { job, .. }
            | Self::StepStored { job, .. }
            | Self::AttemptFailed { job, .. }
            | Self::ChildrenEnqueued { job, .. }
            | Self::SignalsUnread { job, .. }
            | Self::LaneStopped { job, .. }
            | Self::SpawnerLost { job, .. }
            | Self::SlotsTaken { job, .. }
            | Self::Orphan { job, .. }
            | Self::LeftClaimed { job, .. } => Some(*job),
            _ => None,
        }
    }

    /// The number of the run, if the event is about one.
    #[must_use]
    pub fn run(&self) -> Option<u32> {
        match self {
            Self::Started { run, .. }
            | Self::StepStored { run, .. }
            | Self::AttemptFailed { run, .. }
            | Self::ChildrenEnqueued { run, .. }
            | Self::SignalsUnread { run, .. }
            | Self::Settled { run, .. }
            | Self::Expired { run, .. }
            | Self::ClaimLost { run, .. }
            | Self::LateResult { run, .. }
            | Self::Overruled { run, .. }
            | Self::Released { run, .. }
            | Self::Recovered { run, .. }
            | Self::Degraded { run, .. }
            | Self::SpawnerLost { run, .. }
            | Self::SlotsTaken { run, .. }
            | Self::Orphan { run, .. }
            | Self::LeftClaimed { run, .. } => Some(*run),
            _ => None,
        }
    }

    /// The kind of the job, if the event has it.
    #[must_use]
    pub fn kind(&self) -> Option<&str> {
        match self {
            Self::Enqueued { kind, .. } | Self::Merged { kind, .. } | Self::Recovered { kind, .. } => Some(kind),
            Self::ScheduleFired { kind, .. } | Self::LaneStopped { kind, .. } => Some(kind),
            Self::Started { kind, .. }
            | Self::StepStored { kind, .. }
            | Self::AttemptFailed { kind, .. }
            | Self::ChildrenEnqueued { kind, .. }
            | Self::SignalsUnread { kind, .. }
            | Self::Settled { kind, .. }
            | Self::Expired { kind, .. }
            | Self::ClaimLost { kind, .. }
            | Self::LateResult { kind, .. }
            | Self::Overruled { kind, .. }
            | Self::Released { kind, .. }
            | Self::SpawnerLost { kind, .. }
            | Self::SlotsTaken { kind, .. }
            | Self::RunsFailing { kind, .. }
            | Self::Cooldown { kind, .. }
            | Self::LeftClaimed { kind, .. } => Some(kind),
            _ => None,
        }
    }

    /// The name of the event, such as `settled` or `claim_lost`. The log has it as the key-value `event`.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::WorkerStarted { .. } => "worker_started",
            Self::Unclaimable { .. } => "unclaimable",
            Self::ScheduleFired { .. } => "schedule_fired",
            Self::StepStored { .. } => "step_stored",
            Self::AttemptFailed { .. } => "attempt_failed",
            Self::ChildrenEnqueued { .. } => "children_enqueued",
            Self::SignalsUnread { .. } => "signals_unread",
            Self::LaneStopped { .. } => "lane_stopped",
            Self::ScheduleChanged { .. } => "schedule_changed",
            Self::ScheduleProblem { .. } => "schedule_problem",
            Self::Enqueued { .. } => "enqueued",
            Self::Merged { .. } => "merged",
            Self::Started { .. } => "started",
            Self::Missed { .. } => "missed",
            Self::Claimed { .. } => "claimed",
            Self::Counted { .. } => "counted",
            Self::Settled { .. } => "settled",
            Self::Expired { .. } => "expired",
            Self::ClaimLost { .. } => "claim_lost",
            Self::LateResult { .. } => "late_result",
            Self::Overruled { .. } => "overruled",
            Self::Released { .. } => "released",
            Self::Recovered { .. } => "recovered",
            Self::Degraded { .. } => "degraded",
            Self::StatementFailed { .. } => "statement_failed",
            Self::LinkLost { .. } => "link_lost",
            Self::LinkUp { .. } => "link_up",
            Self::SpawnerLost { .. } => "spawner_lost",
            Self::SlotsTaken { .. } => "slots_taken",
            Self::RunsFailing { .. } => "runs_failing",
            Self::Orphan { .. } => "orphan",
            Self::Cooldown { .. } => "cooldown",
            Self::ShutdownState { .. } => "shutdown_state",
            Self::LeftClaimed { .. } => "left_claimed",
            Self::Defect { .. } => "defect",
        }
    }
}

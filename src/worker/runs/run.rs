//! The state of one run: that of its handler, and that of its job's row.

use std::time::{Duration, Instant};

use super::confirmation::Confirmation;
use super::splitting::FailedCall;
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::worker::timer::Timer;

#[derive(Clone, Debug)]
pub(crate) struct Run {
    pub(crate) kind: usize,
    pub(super) blocking: bool,
    /// The batch whose slot it shares.
    pub(crate) batch: Option<RunId>,
    /// False while it waits in the window, and when it has left its slot to a job from there.
    /// Only `Counts` changes it.
    pub(in crate::worker) has_slot: bool,
    /// Its handler was started from the window.
    pub(super) is_fetched_ahead: bool,
    /// How long it has waited there.
    pub(super) slot_wait: Duration,
    /// As its job was claimed with.
    pub(super) batch_limit: Option<usize>,
    /// Set if the run has failed together with other jobs of its batch.
    pub(super) failed_call: Option<FailedCall>,
    /// Failures before this run.
    pub(in crate::worker) failure_count: i32,
    /// It has stored a new step, and its kind counts only failures in a row.
    pub(super) has_reset_failures: bool,
    /// The job may have ended a worker, or made its batch panic.
    pub(in crate::worker) suspect: bool,
    /// As in [`ClaimedJob`].
    pub(in crate::worker) has_key: bool,
    pub(in crate::worker) fills_limit: bool,
    /// The job that waits for the end of this one.
    pub(crate) parent: Option<i64>,
    pub(crate) has_lane: bool,
    /// The job has children, which are deleted with it.
    pub(crate) has_children: bool,
    pub(crate) handler: HandlerState,
    pub(crate) row: RowState,
    pub(crate) confirmation: Option<Confirmation>,
    /// A later run of the same job was claimed here, and given back.
    pub(super) superseded: bool,
    /// Set while a future is being stopped. A thread can't be stopped.
    pub(super) abort: Option<Abort>,
    /// Set when the job of a future is cancelled. The timer stops when its grace is over.
    pub(super) cancel_grace: Option<Timer>,
    /// Set when the handler starts, if its kind has a timeout.
    pub(super) timeout: Timer,
    /// Set when a thread times out whose kind has its own attempts. If it has not returned by then, it counts as hung.
    pub(super) last_wait: Timer,
    /// This worker no longer waits for its thread before it retries the job.
    pub(in crate::worker) is_hung: bool,
    /// From the job's due time to its claim, or to its start from the window.
    pub(crate) waited: Duration,
    pub(crate) started_at: Instant,
    /// From the start until the handler stopped or timed out. `None` before that.
    pub(crate) ran: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandlerState {
    Running,
    Stopped,
    /// It stopped after its timeout, before that was stored.
    StoppedLate,
}

/// The state of the job's row, as this run sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowState {
    /// Claimed by this run, which has no result yet.
    Claimed,
    /// Claimed by this run, whose result the server has not taken yet.
    Unsettled,
    /// Completed by the handler in its own transaction. The run goes on.
    Completed,
    /// Completed by the handler, and counted. If the handler still returns something, that is no late result.
    Done,
    /// Settled or lost. If the handler still returns something, that is a late result.
    Gone,
}

impl RowState {
    /// True if this run has nothing left to store.
    pub(crate) fn is_over(self) -> bool {
        matches!(self, Self::Done | Self::Gone)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Abort {
    pub(super) reason: AbortReason,
    /// How long the handler has to stop. It is stopped when this time is over, or if there is no limit.
    pub(super) stop_deadline: Timer,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AbortReason {
    Shutdown,
    /// It was aborted at once. At its `stop_deadline`, we stop renewing its lease.
    TimedOut,
    /// It may end by itself. At its `stop_deadline`, it is aborted.
    ClaimLost,
    /// Its grace after a cancel is over. If it does not stop, it keeps its job, as a thread does.
    Cancelled,
}

impl Run {
    pub(super) fn new(now: Instant, kind: usize, blocking: bool, job: &ClaimedJob, batch: Option<RunId>) -> Self {
        Self {
            kind,
            blocking,
            batch,
            has_slot: true,
            is_fetched_ahead: false,
            slot_wait: Duration::ZERO,
            batch_limit: job.batch_limit,
            failed_call: None,
            failure_count: job.failure_count,
            has_reset_failures: false,
            suspect: job.suspect,
            has_key: job.has_key,
            fills_limit: job.fills_limit,
            parent: job.parent,
            has_lane: job.has_lane(),
            has_children: false,
            handler: HandlerState::Running,
            row: RowState::Claimed,
            confirmation: None,
            superseded: false,
            abort: None,
            cancel_grace: None,
            timeout: Timer::default(),
            last_wait: Timer::default(),
            is_hung: false,
            waited: job.waited(),
            started_at: now,
            ran: None,
        }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.handler == HandlerState::Running
    }

    /// True if its future was aborted because it took too long.
    pub(super) fn has_timed_out(&self) -> bool {
        self.abort.is_some_and(|abort| abort.reason == AbortReason::TimedOut)
    }

    /// True if its job was cancelled, and the time in which its future may end by itself is over.
    pub(super) fn is_past_cancel_grace(&self) -> bool {
        self.cancel_grace.is_some_and(|grace| !grace.is_set())
    }

    pub(super) fn is_dropped_for_cancel(&self) -> bool {
        self.abort.is_some_and(|abort| abort.reason == AbortReason::Cancelled)
    }

    /// True while its lease is renewed. This goes on until its row is settled. But a future that doesn't stop after its
    /// timeout might hang forever, so its lease may expire.
    pub(crate) fn is_renewed(&self) -> bool {
        let hangs = self.has_timed_out() && self.abort.is_some_and(|abort| !abort.stop_deadline.is_set());
        matches!(self.row, RowState::Claimed | RowState::Unsettled) && !hangs
    }

    /// For a handler that still runs. Its token may not say so: it keeps its first reason, and a frozen worker passes its
    /// deadlines late.
    pub(crate) fn is_past_timeout(&self, now: Instant) -> bool {
        // Only a timeout gives a result to such a handler.
        self.row == RowState::Unsettled || self.has_timed_out() || self.timeout.has_expired(now)
    }

    pub(super) fn timers(&self) -> [Timer; 4] {
        let stop_deadline = self.abort.map(|abort| abort.stop_deadline).unwrap_or_default();
        [self.timeout, self.last_wait, stop_deadline, self.cancel_grace.unwrap_or_default()]
    }
}

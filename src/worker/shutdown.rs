//! Decides how a worker stops.
//!
//! ```text
//! RUNNING --shutdown--> DRAINING --nothing left--> STOPPED
//!                          |
//!                          +--shutdown_timeout--> FORCED --nothing left--> STOPPED
//!                               |
//!                               |  futures:  dropped, then their jobs are released; what does not stop within
//!                               |            abort_grace is left claimed
//!                               |  threads:  not started: taken back and released
//!                               |
//!                               +--threads that have started--> GRACE --they return--> STOPPED
//!                                                                 |
//!                                                                 +--handler_grace--> WAITING_FOR_THREAD
//!                                                                       --they return--> STOPPED
//! ```
//!
//! The worker waits for each started thread, however long it takes, and never releases its job. GRACE and
//! WAITING_FOR_THREAD only tell the operator how far the shutdown has come. During this wait nothing is given up, also
//! no future that doesn't stop and no result that the server doesn't take. Leases are renewed in every state, until the
//! handler has ended.

use std::time::{Duration, Instant};

use super::drain::DrainProgress;
use super::in_flight::Sent;
use super::runs::{Abort, AbortReason, ActiveRuns, HandlerState, RowState};
use super::{Engine, Output};
use crate::error::{Error, ErrorKind};
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason;
use crate::job::id::RunId;
use crate::time::later;
use crate::worker::shutdown_report::{LeftClaimed, LeftReason};

/// After this many claims in a row whose runs the spawner threw away, the worker ends with an error. The pauses between
/// them give the spawner some six seconds to recover.
const MAX_DISCARDED: u32 = 6;

#[derive(Debug)]
pub(super) enum Phase {
    Running,
    Draining {
        force_at: Instant,
        failure: Option<Error>,
    },
    Forced {
        /// When the grace for threads ends. `None` means that this was reported.
        grace_ends_at: Option<Instant>,
        /// When to give up futures that have not stopped and results that were not stored. While threads run, nothing
        /// is given up.
        give_up_at: Instant,
        failure: Option<Error>,
    },
    Stopped,
}

impl Phase {
    pub(super) fn deadlines(&self) -> impl Iterator<Item = Instant> + use<> {
        let (first, second) = match self {
            Self::Running | Self::Stopped => (None, None),
            Self::Draining { force_at, .. } => (Some(*force_at), None),
            Self::Forced { grace_ends_at, give_up_at, .. } => (*grace_ends_at, Some(*give_up_at)),
        };
        first.into_iter().chain(second)
    }
}

impl Engine {
    pub(super) fn is_running(&self) -> bool {
        matches!(self.phase, Phase::Running)
    }

    pub(super) fn is_forced(&self) -> bool {
        matches!(self.phase, Phase::Forced { .. })
    }

    pub(super) fn is_stopped(&self) -> bool {
        matches!(self.phase, Phase::Stopped)
    }

    /// A second request changes nothing.
    pub(super) fn shut_down(&mut self, now: Instant) {
        self.begin_shutdown(now, self.rules.config.shutdown_timeout, None);
    }

    /// The worker's future was dropped, so the drain has no time left.
    pub(super) fn abandon(&mut self, now: Instant) {
        self.begin_shutdown(now, Duration::ZERO, None);
        if let Phase::Draining { force_at, .. } = &mut self.phase {
            *force_at = now;
        }
    }

    /// Waiting can't help here. Stops the worker, which then returns this error.
    pub(super) fn give_up(&mut self, now: Instant, error: Error) {
        self.begin_shutdown(now, self.rules.config.shutdown_timeout, Some(error));
    }

    pub(super) fn spawner_discarded(&mut self, now: Instant) {
        if self.claiming.pause(now, &mut self.timers) >= MAX_DISCARDED {
            let what = "the spawner threw away several runs in a row without running them; \
                        check that its executor is running where `run` is polled";
            self.give_up(now, Error::new(ErrorKind::Spawner, what));
        }
    }

    fn begin_shutdown(&mut self, now: Instant, timeout: Duration, failure: Option<Error>) {
        if !self.is_running() {
            return;
        }
        self.phase = Phase::Draining { force_at: later(now, timeout), failure };
        self.outbox.extend(self.runs.running().map(|(id, _)| Output::Cancel(id, CancelReason::Shutdown)));
        self.tell_state("draining");
    }

    fn running_threads(&self) -> usize {
        self.runs.count_running().1
    }

    pub(super) fn pass_shutdown_deadlines(&mut self, now: Instant) {
        match &mut self.phase {
            Phase::Running | Phase::Stopped => {}
            Phase::Draining { force_at, failure } => {
                if *force_at <= now {
                    let failure = failure.take();
                    self.force(now, failure);
                }
            }
            Phase::Forced { grace_ends_at, give_up_at, .. } => {
                let grace_is_over = grace_ends_at.take_if(|at| *at <= now).is_some();
                let give_up = *give_up_at <= now;
                let threads = self.running_threads() > 0;
                if grace_is_over && threads {
                    self.tell_state("waiting_for_thread");
                }
                if give_up && !threads {
                    self.give_up_the_rest();
                }
            }
        }
    }

    fn force(&mut self, now: Instant, failure: Option<Error>) {
        let threads = self.running_threads() > 0;
        let config = &self.rules.config;
        let grace = config.handler_grace(config.timeout);
        let give_up_at = later(now, config.abort_grace);
        let grace_ends_at = threads.then(|| later(now, grace));
        self.phase = Phase::Forced { grace_ends_at, give_up_at, failure };
        self.tell_state("forced");
        if threads && !grace.is_zero() {
            self.tell_state("grace");
        }
        let mut aborts = Vec::new();
        for (id, run) in self.runs.iter_mut().filter(|(_, run)| run.is_running()) {
            // From now on, time-outs don't matter. A started thread keeps its row until it returns, and futures are
            // dropped.
            run.times_out_at = None;
            if !run.blocking {
                run.abort.get_or_insert(Abort { reason: AbortReason::Shutdown, patience_ends_at: None });
            }
            aborts.push(Output::Abort(id));
        }
        self.outbox.extend(aborts);
    }

    /// A thread has returned late, so its result gets as much time as any other.
    pub(super) fn extend_giving_up(&mut self, now: Instant) {
        let until = later(now, self.rules.config.abort_grace);
        if let Phase::Forced { give_up_at, .. } = &mut self.phase {
            *give_up_at = until.max(*give_up_at);
        }
    }

    /// The time is over, so the worker stops, whatever is left to send.
    fn give_up_the_rest(&mut self) {
        let runs = std::mem::replace(&mut self.runs, ActiveRuns::new(self.rules.kinds.len()));
        for (id, run) in runs.iter() {
            match run.row {
                RowState::Claimed => self.leave(id, Some(run.kind), LeftReason::NotStopped),
                // The handler has completed its job, whatever it still does.
                RowState::Completed => self.report.settled += 1,
                RowState::Unsettled if run.handler == HandlerState::StoppedLate => self.report.late += 1,
                RowState::Unsettled | RowState::Done | RowState::Gone => {}
            }
        }
        for (id, kind) in self.settling.give_up() {
            self.leave(id, kind, LeftReason::NotStored);
        }
        self.stop();
    }

    fn leave(&mut self, id: RunId, kind: Option<usize>, reason: LeftReason) {
        let kind = self.kind_name(kind);
        self.report.left_claimed.push(LeftClaimed { job: id.job_id(), kind, reason });
        let reason = if reason == LeftReason::NotStopped { "not stopped" } else { "not stored" };
        self.observe(Event::LeftClaimed { job: id.job_id(), run: id.run_count(), kind, reason });
    }

    fn tell_state(&mut self, state: &'static str) {
        let (asynchronous, blocking) = self.runs.count_running();
        self.observe(Event::ShutdownState { state, asynchronous, blocking });
    }

    pub(super) fn stop_when_done(&mut self) {
        if !self.is_running() && !self.is_stopped() && !self.has_work_left() {
            self.stop();
        }
    }

    fn stop(&mut self) {
        let failure = match std::mem::replace(&mut self.phase, Phase::Stopped) {
            Phase::Draining { failure, .. } | Phase::Forced { failure, .. } => failure,
            Phase::Running | Phase::Stopped => None,
        };
        self.tell_state("stopped");
        self.report.ran = self.drain.take().map(DrainProgress::into_ran).unwrap_or_default();
        let result = failure.map_or_else(|| Ok(std::mem::take(&mut self.report)), Err);
        self.outbox.push_back(Output::Stopped(result));
    }

    /// True if there is still something to do before the worker may stop.
    fn has_work_left(&self) -> bool {
        let claiming =
            matches!(self.work.purpose(), Some(Sent::Exchange(_) | Sent::Wake(_))) || self.second.purpose().is_some();
        let announcing = self.watch.is_up()
            && (!self.announcements.is_empty() || matches!(self.watch.purpose(), Some(Sent::Notify(_))));
        !self.runs.is_empty()
            || !self.settling.is_empty()
            || claiming
            || self.lost_replies.may_hide_claims()
            || announcing
            || self.reports_throughput()
            || self.work.is_up() && self.waits.has_any()
    }
}

//! Ends a handler early: after a timeout, a lost claim or a cancel, and in a shutdown.
//!
//! The handler is first asked to end, by its token (`Output::Cancel`). What follows depends on the
//! front-end, because a future can be dropped (`Output::Abort`), and a thread that has begun can't.
//!
//! Say a kind has a timeout of 30 s, and its handler hangs. A future is dropped after those 30 s,
//! and its report then becomes the failure. For a thread, the failure is stored after 30 s without
//! a report, and the thread keeps its slot until it returns.

use std::time::Instant;

use super::result::{ForcedBy, RunResult};
use super::run::{Abort, AbortReason, RowState};
use super::{Runs, Told};
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason;
use crate::job::id::RunId;
use crate::time::later;
use crate::worker::Output;
use crate::worker::notice::{Directive, Notice};
use crate::worker::timer::Timer;

impl Runs {
    /// Stops handlers that take too long, and gives back the jobs that wait too long.
    pub(in crate::worker) fn tick(&mut self, now: Instant) {
        if self.window.timer().has_expired(now) {
            self.close_window();
        }
        self.end_cancel_graces(now);
        self.end_late_isolation(now);
        for &id in &self.timed {
            let Some(run) = self.runs.get_mut(&id) else { continue };
            if run.last_wait.take(now) {
                run.is_hung = true;
                self.out.notice(Notice::Claimable);
            }
            if run.timeout.take(now) && run.is_running() && matches!(run.row, RowState::Claimed | RowState::Completed) {
                self.out.output(Output::Cancel(id, CancelReason::TimedOut));
                run.failed_call = self.batches.call_failed(run);
                if run.blocking {
                    // A thread can't be stopped, so its failure is stored now, and it keeps its slot until it returns.
                    (run.ran, run.row) = (self.rules.timeout_of(run.kind), RowState::Unsettled);
                    let result = RunResult::timed_out(&self.rules, id, run);
                    let has_attempts = self.rules.kind(run.kind).is_some_and(|rule| rule.attempts.is_some());
                    let last_wait = run.ran.filter(|_| has_attempts && !result.settlement.ends_job());
                    run.last_wait.set(last_wait.map(|timeout| later(now, timeout)));
                    self.out.direct(Directive::Settle(result));
                } else {
                    let stop_deadline = Timer::at(later(now, self.rules.config.abort_grace));
                    run.abort = Some(Abort { reason: AbortReason::TimedOut, stop_deadline });
                    self.out.output(Output::Abort(id));
                }
            } else if let Some(abort) = &mut run.abort {
                // Only the future of a lost claim was left to end by itself until now.
                if abort.stop_deadline.take(now) && abort.reason == AbortReason::ClaimLost {
                    self.out.output(Output::Abort(id));
                }
            }
        }
    }

    /// Another worker may have the job of this running handler now. The handler is told, and its result will be discarded.
    pub(in crate::worker) fn claim_lost(&mut self, now: Instant, id: RunId) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.row = RowState::Gone;
        run.timeout.stop();
        if !run.blocking {
            let stop_deadline = Timer::at(later(now, self.rules.config.abort_grace));
            run.abort.get_or_insert(Abort { reason: AbortReason::ClaimLost, stop_deadline });
            self.timed.insert(id);
        }
        let kind = self.rules.kind_name(run.kind);
        if self.take_back(id) {
            // Claims have left this job alone meanwhile.
            self.out.notice(Notice::Claimable);
        } else {
            self.out.output(Output::Cancel(id, CancelReason::ClaimLost));
        }
        self.out.observe(Event::ClaimLost { job: id.job_id(), run: id.run_count(), kind });
    }

    pub(in crate::worker) fn cancel(&mut self, now: Instant, id: RunId) {
        self.confirm(id, None);
        if !self.take_back(id) {
            self.out.output(Output::Cancel(id, CancelReason::Requested));
            self.begin_cancel_grace(now, id);
        }
    }

    /// Tells all handlers to end. No run starts from now on.
    pub(in crate::worker) fn cancel_all(&mut self) {
        self.told = Told::Cancel;
        self.take_back_open_batches();
        self.take_back_isolated();
        self.close_window();
        self.running().for_each(|(id, _)| self.out.output(Output::Cancel(id, CancelReason::Shutdown)));
    }

    /// The worker's future was dropped, and takes the futures of its handlers with it.
    pub(in crate::worker) fn abandon(&mut self) {
        self.forced_by.get_or_insert(ForcedBy::Drop);
    }

    /// From now on, timeouts don't matter. A started thread keeps its row until it returns, and futures are dropped.
    pub(in crate::worker) fn abort_all(&mut self) {
        self.told = Told::Abort;
        self.forced_by.get_or_insert(ForcedBy::Timeout);
        for (id, run) in self.runs.iter_mut().filter(|(_, run)| run.is_running()) {
            run.timeout.stop();
            if !run.blocking {
                run.abort.get_or_insert(Abort { reason: AbortReason::Shutdown, stop_deadline: Timer::default() });
            }
            self.out.output(Output::Abort(*id));
        }
    }
}

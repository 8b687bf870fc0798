//! Turns the end of a handler into a result, and removes a run when its row is over, too.
//!
//! The two ends come in any order. Usually the handler returns, and then the server takes its
//! result. But say the lease of job 7 has expired, and another worker has the job. Then the row is
//! over first, and what the handler returns later is a *late result*, which is never stored.

use std::time::Instant;

use super::result::RunResult;
use super::run::{HandlerState, RowState, Run};
use super::{Runs, Told};
use crate::events::observer::Event;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::id::RunId;
use crate::worker::notice::{Directive, Notice, Stop, Stopped};

impl Runs {
    pub(in crate::worker) fn handler_stopped(&mut self, now: Instant, id: RunId, report: RunReport) {
        match self.get(id).map(Run::is_running) {
            Some(true) => self.stop(id),
            Some(false) => return,
            None => return self.out.notice(Notice::LateResult(id, None)),
        }
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.has_children = report.has_children;
        self.thread_returned_at = self.thread_returned_at.max(run.blocking.then_some(now));
        let ran = *run.ran.get_or_insert(now.saturating_duration_since(run.started_at));
        let how = match report.end {
            RunEnd::Completed { .. } | RunEnd::CompletedItself(_) | RunEnd::Paused { .. } => Stop::Succeeded(ran),
            RunEnd::NotStarted if self.told == Told::Nothing => Stop::NotStarted,
            RunEnd::Discarded if self.told == Told::Nothing => {
                let kind = self.rules.kind_name(run.kind);
                self.out.observe(Event::SpawnerLost { job: id.job_id(), run: id.run_count(), kind });
                Stop::Discarded
            }
            _ => Stop::Failed,
        };
        if report.has_shared_error {
            run.failed_call = self.batches.call_failed(run);
        } else if let Stop::Succeeded(_) = how {
            self.batches.splitting.job_succeeded(run.kind);
        }
        self.out.notice(Notice::HandlerStopped(Stopped { started_at: run.started_at, kind: run.kind, how }));
        // Only a run that was not cancelled can have kept the future of its batch alive. The check
        // reads all runs of the batch, so a batch without a cancel has to skip it.
        if run.batch.is_some_and(|batch| self.batches.is_past_a_grace(batch)) && !run.is_past_cancel_grace() {
            self.drop_if_cancelled(id);
        }
        self.leave_slot(now, id, ran);
        self.conclude(id, report);
    }

    /// What becomes of the report of a handler depends on the state of its row.
    fn conclude(&mut self, id: RunId, report: RunReport) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        match run.row {
            RowState::Claimed | RowState::Completed => {
                if let Some(what) = report.degraded.clone() {
                    self.out.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
                }
                run.row = RowState::Unsettled;
                self.out.direct(Directive::Settle(RunResult::reported(&self.rules, id, run, report, self.forced_by)));
            }
            // Its timeout is not stored yet. The handler may have completed the job, and then that counts.
            RowState::Unsettled => {}
            RowState::Done | RowState::Gone => {
                let has_result = !matches!(report.end, RunEnd::Aborted | RunEnd::NotStarted | RunEnd::Discarded);
                if run.row == RowState::Gone && has_result {
                    self.out.notice(Notice::LateResult(id, Some(run.kind)));
                }
                // Now this worker may claim the job again.
                self.out.notice(Notice::Claimable);
                self.remove(id);
            }
        }
    }

    pub(in crate::worker) fn set_row(&mut self, id: RunId, row: RowState) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.row = row;
        if run.handler == HandlerState::StoppedLate && row == RowState::Gone {
            self.out.notice(Notice::LateResult(id, Some(run.kind)));
        }
        if !run.is_running() && row.is_over() {
            self.remove(id);
        }
    }

    /// Ends a run that waits in an open batch, in the window or to be alone. Returns false for any
    /// other.
    pub(in crate::worker) fn take_back(&mut self, id: RunId) -> bool {
        let waiting = self.window.remove(id).or_else(|| self.leave_open_batch(id)).or_else(|| self.leave_isolation(id));
        let Some(job) = waiting else { return false };
        self.stop(id);
        if let Some(kind) = self.get(id).filter(|run| run.row == RowState::Claimed).map(|run| run.kind) {
            self.set_row(id, RowState::Unsettled);
            let released = RunResult { parent: job.parent, ..*RunResult::released(id, Some(kind), "not_started") };
            self.out.direct(Directive::Settle(Box::new(released)));
        } else {
            self.remove(id);
        }
        true
    }

    fn stop(&mut self, id: RunId) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        if run.abort.is_none() && !run.last_wait.is_set() {
            self.timed.remove(&id);
        }
        run.handler = if run.row == RowState::Unsettled { HandlerState::StoppedLate } else { HandlerState::Stopped };
        if run.batch.is_none_or(|batch| self.batches.stopped(batch)) {
            self.counts.stop();
        }
    }

    fn remove(&mut self, id: RunId) {
        let Some(run) = self.runs.remove(&id) else { return };
        self.timed.remove(&id);
        self.end_isolation_of(id);
        let is_last = run.batch.is_none_or(|batch| self.batches.leave(batch, id));
        self.counts.remove(&run, is_last);
        // Claims have left out this job, or all suspects, for as long as this run was here.
        if run.superseded || run.suspect || self.has_job(id.job) {
            self.out.notice(Notice::Claimable);
        }
    }
}

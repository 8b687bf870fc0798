//! The runs that have a slot: starts them, stops them, and turns their ends into results.
//!
//! A slot is free again when the handler has stopped **and** the server has taken the result. A thread whose job has timed
//! out still works, so it keeps its slot.

pub(super) mod cancellations;
mod hung;
pub(super) mod result;
pub(super) mod run;
pub(super) mod stall;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Instant;

use super::notice::{Effect, Notice, Outbox, Stop, Stopped};
use super::timer::Timer;
use super::{Output, Rules, Start};
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::time::later;

use result::RunResult;
use run::{Abort, AbortReason, HandlerState, RowState, Run};

pub(crate) struct Runs {
    runs: BTreeMap<RunId, Run>,
    per_kind: Vec<usize>,
    suspects: usize,
    /// How many handlers have not stopped.
    handlers: usize,
    told: Told,
    thread_returned_at: Option<Instant>,
    rules: Rc<Rules>,
    out: Outbox,
}

/// The last instruction of the shutdown to the handlers.
#[derive(PartialEq, Eq)]
enum Told {
    Nothing,
    Cancel,
    Abort,
}

impl Runs {
    pub(super) fn new(rules: &Rc<Rules>, out: &Outbox) -> Self {
        let (runs, per_kind, told) = (BTreeMap::new(), vec![0; rules.kinds.len()], Told::Nothing);
        let (rules, out) = (Rc::clone(rules), out.clone());
        Self { runs, per_kind, suspects: 0, handlers: 0, told, thread_returned_at: None, rules, out }
    }

    pub(crate) fn get(&self, id: RunId) -> Option<&Run> {
        self.runs.get(&id)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    pub(super) fn free_slots(&self) -> usize {
        self.free_slots_after(0)
    }

    /// Once this many results are settled. There may be more runs than slots, if an exchange has claimed but could not settle.
    pub(super) fn free_slots_after(&self, settled: usize) -> usize {
        (self.rules.config.concurrency + settled).saturating_sub(self.runs.len())
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (RunId, &Run)> {
        self.runs.iter().map(|(id, run)| (*id, run))
    }

    /// The runs whose handlers have not stopped.
    pub(super) fn running(&self) -> impl Iterator<Item = (RunId, &Run)> {
        self.iter().filter(|(_, run)| run.is_running())
    }

    pub(super) fn handlers(&self) -> usize {
        self.handlers
    }

    /// How many of the handlers are threads.
    pub(super) fn threads(&self) -> usize {
        self.running().filter(|(_, run)| run.blocking).count()
    }

    pub(super) fn thread_returned_at(&self) -> Option<Instant> {
        self.thread_returned_at
    }

    pub(super) fn has_job(&self, job: i64) -> bool {
        self.of_job(job).next().is_some()
    }

    fn of_job(&self, job: i64) -> impl Iterator<Item = (RunId, &Run)> {
        self.runs.range(RunId { job, run: i32::MIN }..=RunId { job, run: i32::MAX }).map(|(id, run)| (*id, run))
    }

    pub(super) fn of_kind(&self, kind: usize) -> usize {
        self.per_kind.get(kind).copied().unwrap_or(0)
    }

    /// True if a suspect runs here. Then no second one may start.
    pub(super) fn have_suspect(&self) -> bool {
        self.suspects > 0
    }

    /// Jobs whose rows are no longer this worker's, although their handlers may still run. If this worker claimed one again,
    /// the job would run twice at the same time.
    pub(super) fn zombies(&self) -> impl Iterator<Item = i64> {
        let is_zombie = |run: &Run| run.superseded || run.row == RowState::Completed || run.row.is_over();
        let retried = self.retried_beside_threads();
        self.iter().filter(move |(id, run)| is_zombie(run) && !retried.contains(&id.job)).map(|(id, _)| id.job)
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        self.runs.values().flat_map(Run::timers)
    }

    /// Starts a claimed job. Gives it back if it can't run here, and cancels it if it comes too late.
    pub(super) fn start(&mut self, now: Instant, job: ClaimedJob) {
        let (id, index) = (job.id, self.rules.kind_index(&job.kind));
        let release = |why| self.out.effect(Effect::Settle(RunResult::released(id, index, why)));
        let Some((kind, rule)) = index.zip(self.rules.kind(index)) else {
            return release("claimed a kind that is not registered");
        };
        // An earlier run that has stopped is over, because the server has given its job away. The reply that says so may still be in
        // flight on the other connection.
        if self.of_job(id.job).any(|(_, run)| run.is_running() && !run.is_hung) {
            release("an earlier run has not stopped");
            // Most likely the earlier run's claim was lost, or the reply that its result was stored.
            self.runs.iter_mut().filter(|(it, _)| it.job == id.job).for_each(|(_, run)| run.superseded = true);
            return self.out.notice(Notice::ReconcileWanted);
        }
        if job.expired {
            return self.out.effect(Effect::Settle(RunResult::expired(id, kind, job.parent)));
        }
        if self.told != Told::Nothing {
            return release("claimed while shutting down");
        }
        let twin = self.runs.insert(id, Run::new(now, kind, rule.blocking, &job));
        debug_assert!(twin.is_none(), "a run is claimed once");
        self.per_kind.get_mut(kind).into_iter().for_each(|count| *count += 1);
        self.suspects += usize::from(job.suspect);
        self.handlers += 1;
        let waited = job.waited();
        self.out.output(Output::Start(Box::new(Start { id, kind, job, report_start: rule.timeout.is_some() })));
        self.out.observe(Event::Started { job: id.job_id(), run: id.run_count(), kind: rule.kind, waited });
        self.out.notice(Notice::RunStarted(id, kind));
    }

    /// Its timeout counts from now. After a forced shutdown there is none.
    pub(super) fn handler_started(&mut self, now: Instant, id: RunId) {
        if let Some(run) = self.runs.get_mut(&id).filter(|_| self.told != Told::Abort) {
            run.timeout.set(self.rules.timeout_of(run.kind).map(|timeout| later(now, timeout)));
        }
    }

    pub(super) fn handler_stopped(&mut self, now: Instant, id: RunId, report: RunReport) {
        let Some(run) = self.runs.get_mut(&id) else { return self.out.notice(Notice::LateResult(id, None)) };
        if !run.is_running() {
            return;
        }
        run.handler = if run.row == RowState::Unsettled { HandlerState::StoppedLate } else { HandlerState::Stopped };
        run.has_children = report.has_children;
        self.handlers -= 1;
        self.thread_returned_at = self.thread_returned_at.max(run.blocking.then_some(now));
        let ran = *run.ran.get_or_insert(now.saturating_duration_since(run.started_at));
        let how = match report.end {
            RunEnd::Completed { .. } | RunEnd::CompletedItself | RunEnd::Paused { .. } => Stop::Succeeded(ran),
            RunEnd::NotStarted if self.told == Told::Nothing => Stop::NotStarted,
            RunEnd::Discarded if self.told == Told::Nothing => {
                let kind = self.rules.kind_name(run.kind);
                self.out.observe(Event::SpawnerLost { job: id.job_id(), run: id.run_count(), kind });
                Stop::Discarded
            }
            _ => Stop::Failed,
        };
        self.out.notice(Notice::HandlerStopped(Stopped { started_at: run.started_at, kind: run.kind, how }));
        self.conclude(id, report);
    }

    fn conclude(&mut self, id: RunId, report: RunReport) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        match run.row {
            RowState::Claimed | RowState::Completed => {
                if let Some(what) = report.degraded.clone() {
                    self.out.observe(Event::Degraded { job: id.job_id(), run: id.run_count(), what });
                }
                run.row = RowState::Unsettled;
                let is_forced = self.told == Told::Abort;
                self.out.effect(Effect::Settle(RunResult::reported(&self.rules, id, run, report, is_forced)));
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

    pub(super) fn set_row(&mut self, id: RunId, row: RowState) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.row = row;
        if run.handler == HandlerState::StoppedLate && row == RowState::Gone {
            self.out.notice(Notice::LateResult(id, Some(run.kind)));
        }
        if !run.is_running() && row.is_over() {
            self.remove(id);
        }
    }

    fn remove(&mut self, id: RunId) {
        let Some(run) = self.runs.remove(&id) else { return };
        self.suspects -= usize::from(run.suspect);
        self.per_kind.get_mut(run.kind).into_iter().for_each(|count| *count -= 1);
        if run.superseded
            || run.suspect
            || self.has_job(id.job)
            || self.rules.kind(run.kind).is_some_and(|rule| rule.cap.is_some())
        {
            self.out.notice(Notice::Claimable);
        }
    }

    /// Stops handlers that take too long.
    pub(super) fn tick(&mut self, now: Instant) {
        for (&id, run) in &mut self.runs {
            if run.last_wait.take(now) {
                run.is_hung = true;
                self.out.notice(Notice::Claimable);
            }
            if run.timeout.take(now) && run.is_running() && matches!(run.row, RowState::Claimed | RowState::Completed) {
                self.out.output(Output::Cancel(id, CancelReason::TimedOut));
                if run.blocking {
                    // A thread can't be stopped, so its failure is stored now, and it keeps its slot until it returns.
                    (run.ran, run.row) = (self.rules.timeout_of(run.kind), RowState::Unsettled);
                    let result = RunResult::timed_out(&self.rules, id, run);
                    let has_attempts = self.rules.kind(run.kind).is_some_and(|rule| rule.attempts.is_some());
                    let last_wait = run.ran.filter(|_| has_attempts && !result.settlement.ends_job());
                    run.last_wait.set(last_wait.map(|timeout| later(now, timeout)));
                    self.out.effect(Effect::Settle(result));
                } else {
                    let patience = Timer::at(later(now, self.rules.config.abort_grace));
                    run.abort = Some(Abort { reason: AbortReason::TimedOut, patience });
                    self.out.output(Output::Abort(id));
                }
            } else if run.abort.as_mut().is_some_and(|it| it.patience.take(now) && it.reason == AbortReason::ClaimLost)
            {
                self.out.output(Output::Abort(id));
            }
        }
    }

    /// Another worker may have the job of this running handler now. The handler is told, and its result will be discarded.
    pub(super) fn claim_lost(&mut self, now: Instant, id: RunId) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        run.row = RowState::Gone;
        run.timeout.stop();
        if !run.blocking {
            let patience = Timer::at(later(now, self.rules.config.abort_grace));
            run.abort.get_or_insert(Abort { reason: AbortReason::ClaimLost, patience });
        }
        self.out.output(Output::Cancel(id, CancelReason::ClaimLost));
        let kind = self.rules.kind_name(run.kind);
        self.out.observe(Event::ClaimLost { job: id.job_id(), run: id.run_count(), kind });
    }

    /// Tells all handlers to end. No run starts from now on.
    pub(super) fn cancel_all(&mut self) {
        self.told = Told::Cancel;
        self.running().for_each(|(id, _)| self.out.output(Output::Cancel(id, CancelReason::Shutdown)));
    }

    /// From now on, timeouts don't matter. A started thread keeps its row until it returns, and futures are dropped.
    pub(super) fn abort_all(&mut self) {
        self.told = Told::Abort;
        for (id, run) in self.runs.iter_mut().filter(|(_, run)| run.is_running()) {
            run.timeout.stop();
            if !run.blocking {
                run.abort.get_or_insert(Abort { reason: AbortReason::Shutdown, patience: Timer::default() });
            }
            self.out.output(Output::Abort(*id));
        }
    }
}

//! The runs that have a slot: starts them, stops them, and turns their ends into results.
//!
//! A slot is free again when the handler has stopped **and** the server has taken the result. A thread whose job has timed
//! out still works, so it keeps its slot. Only a job that was fetched ahead leaves its slot earlier (`window.rs`).

pub(super) mod batches;
mod cancel_grace;
pub(super) mod cancellations;
pub(super) mod confirmation;
mod counts;
pub(super) mod failing;
mod failure;
mod hung;
mod isolation;
pub(super) mod result;
pub(crate) mod run;
mod splitting;
pub(super) mod stall;
mod window;
pub(super) mod window_checks;
pub(super) mod window_size;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::{Duration, Instant};

use super::notice::{Directive, Mailbox, Notice, Stop, Stopped};
use super::timer::Timer;
use super::{Output, Rules, Start};
use crate::events::observer::Event;
use crate::handler::cancellation::CancelReason;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::claimed::ClaimedJob;
use crate::job::id::RunId;
use crate::time::later;

use batches::Batches;
use confirmation::Confirmation;
use isolation::Isolation;
use result::{ForcedBy, RunResult};
use run::{Abort, AbortReason, HandlerState, RowState, Run};
use window::Window;

pub(crate) struct Runs {
    /// Boxed, because each change of the map moves the neighbours of its entry.
    runs: BTreeMap<RunId, Box<Run>>,
    batches: Batches,
    window: Window,
    isolation: Option<Isolation>,
    /// The runs that may have a timer. A worker may hold thousands of others.
    timed: BTreeSet<RunId>,
    /// The slots that are taken.
    slots: usize,
    per_kind: Vec<usize>,
    suspects: usize,
    /// How many handlers have not stopped. A batch has one.
    handlers: usize,
    told: Told,
    /// Why the shutdown has no time left for handlers.
    forced_by: Option<ForcedBy>,
    thread_returned_at: Option<Instant>,
    rules: Rc<Rules>,
    out: Mailbox,
}

/// The last instruction of the shutdown to the handlers.
#[derive(PartialEq, Eq)]
enum Told {
    Nothing,
    Cancel,
    Abort,
}

impl Runs {
    pub(super) fn new(rules: &Rc<Rules>, out: &Mailbox) -> Self {
        let (runs, per_kind, told) = (BTreeMap::new(), vec![0; rules.kinds.len()], Told::Nothing);
        let (rules, out) = (Rc::clone(rules), out.clone());
        Self {
            runs,
            batches: Batches::default(),
            window: Window::default(),
            isolation: None,
            timed: BTreeSet::new(),
            slots: 0,
            per_kind,
            suspects: 0,
            handlers: 0,
            told,
            forced_by: None,
            thread_returned_at: None,
            rules,
            out,
        }
    }

    pub(crate) fn get(&self, id: RunId) -> Option<&Run> {
        self.runs.get(&id).map(Box::as_ref)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    pub(super) fn free_slots(&self) -> usize {
        self.free_slots_after(0)
    }

    /// The free slots after `freed` more. Too many may be taken, if an exchange has claimed but could not settle.
    pub(super) fn free_slots_after(&self, freed: usize) -> usize {
        if self.isolates() {
            return 0;
        }
        (self.rules.config.concurrency + freed).saturating_sub(self.slots)
    }

    /// How many jobs it has claimed. A batch counts as one.
    pub(super) fn held(&self) -> usize {
        self.slots + self.window.without_slot
    }

    /// The kind in each slot that becomes free when the results of these runs are settled.
    pub(super) fn slots_freed_by(&self, settled: impl Iterator<Item = RunId>) -> Vec<usize> {
        let mut counts: BTreeMap<RunId, usize> = BTreeMap::new();
        let mut is_last = |batch: RunId| {
            let count = counts.entry(batch).or_default();
            *count += 1;
            *count == self.batches.runs(batch).len()
        };
        let stopped = settled.filter_map(|id| self.get(id)).filter(|run| run.has_slot && !run.is_running());
        stopped.filter(|run| run.batch.is_none_or(&mut is_last)).map(|run| run.kind).collect()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (RunId, &Run)> {
        self.runs.iter().map(|(id, run)| (*id, run.as_ref()))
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
        let threads = self.running().filter(|(_, run)| run.blocking);
        threads.map(|(id, run)| run.batch.unwrap_or(id)).collect::<BTreeSet<_>>().len()
    }

    pub(super) fn thread_returned_at(&self) -> Option<Instant> {
        self.thread_returned_at
    }

    fn has_job(&self, job: i64) -> bool {
        self.of_job(job).next().is_some()
    }

    fn of_job(&self, job: i64) -> impl Iterator<Item = (RunId, &Run)> {
        self.runs
            .range(RunId { job, run: i32::MIN }..=RunId { job, run: i32::MAX })
            .map(|(id, run)| (*id, run.as_ref()))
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
    pub(crate) fn zombies(&self) -> impl Iterator<Item = i64> {
        let is_zombie = |run: &Run| run.superseded || run.row == RowState::Completed || run.row.is_over();
        let retried = self.retried_beside_threads();
        self.iter().filter(move |(id, run)| is_zombie(run) && !retried.contains(&id.job)).map(|(id, _)| id.job)
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        let of_runs = self.timed.iter().filter_map(|id| self.get(*id)).flat_map(Run::timers);
        of_runs.chain([self.window.timer(), self.isolation_timer()])
    }

    /// Starts jobs that were claimed for free slots, by a statement that was sent at that time.
    pub(super) fn start(&mut self, now: Instant, sent_at: Instant, mut jobs: Vec<ClaimedJob>) {
        self.window.size.claimed(&jobs);
        // It goes first, so that the other jobs of its claim are given back.
        if let Some(job) = jobs.iter().position(|job| self.needs_isolation(job)).map(|nth| jobs.remove(nth)) {
            if let Some(kind) = self.admit(now, &job) {
                self.isolate(now, kind, job);
            }
        }
        for job in jobs {
            let Some(kind) = self.admit(now, &job) else { continue };
            if let Some(limits) = self.rules.kind(kind).and_then(|rule| rule.batch) {
                self.add_to_batch(now, kind, limits, job);
                continue;
            }
            self.insert(now, kind, &job, None);
            self.confirm(
                job.id,
                self.rules.kind(kind).and_then(|rule| Confirmation::of_claim(sent_at, now, &job, rule.lease)),
            );
            self.observe_start(kind, &job, Duration::ZERO);
            self.out.output(Output::Start(Box::new(self.start_of(kind, job))));
        }
        self.start_full_batches(now);
    }

    /// Returns the kind of a job that may start. Gives it back if it can't run here, and cancels it if it comes too late.
    fn admit(&mut self, now: Instant, job: &ClaimedJob) -> Option<usize> {
        let (id, index) = (job.id, self.rules.kind_index(&job.kind));
        let release = |why| RunResult::released(id, index, why);
        let result = match index {
            // An earlier run has this ID. Its writes would pass the fence of this one, or its batch would take this one in.
            _ if self.runs.contains_key(&id) || self.batches.has(id) => {
                if self.get(id).is_some_and(|run| matches!(run.row, RowState::Claimed | RowState::Completed)) {
                    self.claim_lost(now, id);
                }
                release("the server has forgotten an earlier run with this number")
            }
            None => release("claimed a kind that is not registered"),
            // An earlier run that has stopped is over, because the server has given its job away. The reply that says so may still be
            // in flight on the other connection.
            Some(_) if self.of_job(id.job).any(|(_, run)| run.is_running() && !run.is_hung) => {
                // Most likely the earlier run's claim was lost, or the reply that its result was stored.
                self.runs.iter_mut().filter(|(it, _)| it.job == id.job).for_each(|(_, run)| run.superseded = true);
                self.out.notice(Notice::ReconcileWanted);
                release("an earlier run has not stopped")
            }
            Some(kind) if job.expired => RunResult::expired(id, kind, job.parent),
            Some(_) if self.told != Told::Nothing => release("claimed while shutting down"),
            Some(_) if self.isolates() => release("a suspected poison job has the worker to itself"),
            Some(kind) => return Some(kind),
        };
        self.out.direct(Directive::Settle(result));
        None
    }

    fn insert(&mut self, now: Instant, kind: usize, job: &ClaimedJob, batch: Option<RunId>) {
        if self.add_run(kind, job.id, Run::new(now, kind, self.rules.is_blocking(kind), job, batch)) {
            self.slots += 1;
            self.handlers += 1;
        }
    }

    /// Returns false for a run that joins others in their batch.
    fn add_run(&mut self, kind: usize, id: RunId, run: Run) -> bool {
        let is_first = run.batch.is_none_or(|batch| self.batches.join(batch, id));
        self.per_kind.get_mut(kind).into_iter().for_each(|count| *count += usize::from(is_first));
        self.suspects += usize::from(run.suspect);
        let twin = self.runs.insert(id, Box::new(run));
        debug_assert!(twin.is_none(), "a run is claimed once");
        self.out.notice(Notice::RunStarted(id, kind));
        is_first
    }

    /// Ends a run that waits in an open batch, in the window or to be alone. Returns false for any
    /// other.
    pub(super) fn take_back(&mut self, id: RunId) -> bool {
        let job = if let Some(job) = self.window.remove(id) {
            self.runs.get_mut(&id).into_iter().for_each(|run| run.handler = HandlerState::Stopped);
            job
        } else if let Some(job) = self.leave_open_batch(id).or_else(|| self.leave_isolation(id)) {
            self.stop(id);
            job
        } else {
            return false;
        };
        if let Some(kind) = self.get(id).filter(|run| run.row == RowState::Claimed).map(|run| run.kind) {
            self.set_row(id, RowState::Unsettled);
            let released = RunResult { parent: job.parent, ..*RunResult::released(id, Some(kind), "not_started") };
            self.out.direct(Directive::Settle(Box::new(released)));
        } else {
            self.remove(id);
        }
        true
    }

    /// The run of this job has waited in the worker `since` then, and counts from now.
    fn end_wait(&mut self, now: Instant, since: Instant, job: &mut ClaimedJob) {
        job.slot_wait = now.saturating_duration_since(since);
        // The handler reads the server's time as this, plus the time since its start.
        job.claimed_at = job.claimed_at.checked_add(job.slot_wait).unwrap_or(job.claimed_at);
        if let Some(run) = self.runs.get_mut(&job.id) {
            (run.started_at, run.waited, run.slot_wait) = (now, job.waited(), job.slot_wait);
        }
    }

    fn start_of(&self, kind: usize, job: ClaimedJob) -> Start {
        Start { id: job.id, kind, job, report_start: self.rules.timeout_of(kind).is_some() }
    }

    fn observe_start(&self, kind: usize, job: &ClaimedJob, since_claim: Duration) {
        let (kind, waited) = (self.rules.kind_name(kind), job.waited().saturating_add(since_claim));
        self.out.observe(Event::Started { job: job.id.job_id(), run: job.id.run_count(), kind, waited });
    }

    /// Its timeout counts from now, for all runs of a batch. After a forced shutdown there is none.
    pub(super) fn handler_started(&mut self, now: Instant, id: RunId) {
        let Some(run) = self.runs.get(&id).filter(|_| self.told != Told::Abort) else { return };
        let timeout = self.rules.timeout_of(run.kind).map(|timeout| later(now, timeout));
        for id in run.batch.into_iter().flat_map(|batch| self.batches.runs(batch)).chain([id]) {
            self.runs.get_mut(&id).into_iter().for_each(|run| run.timeout.set(timeout));
            self.timed.insert(id);
        }
    }

    pub(super) fn confirm(&mut self, id: RunId, confirmation: Option<Confirmation>) {
        if let Some(run) = self.runs.get_mut(&id) {
            run.confirmation = confirmation;
        }
    }

    /// The run has stored a new step.
    pub(super) fn progressed(&mut self, id: RunId) {
        if let Some(run) = self.runs.get_mut(&id).filter(|run| self.rules.policy_of(Some(run.kind)).in_a_row) {
            (run.failure_count, run.has_reset_failures) = (0, true);
        }
    }

    fn stop(&mut self, id: RunId) {
        let Some(run) = self.runs.get_mut(&id) else { return };
        if run.abort.is_none() && !run.last_wait.is_set() {
            self.timed.remove(&id);
        }
        run.handler = if run.row == RowState::Unsettled { HandlerState::StoppedLate } else { HandlerState::Stopped };
        self.handlers -= usize::from(run.batch.is_none_or(|batch| self.batches.stopped(batch)));
    }

    pub(super) fn handler_stopped(&mut self, now: Instant, id: RunId, report: RunReport) {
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
        // Only a run that was not cancelled can have kept the future of its batch alive.
        if run.batch.is_some() && !run.is_past_cancel_grace() {
            self.drop_if_cancelled(id);
        }
        self.leave_slot(now, id, ran);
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
        self.timed.remove(&id);
        self.suspects -= usize::from(run.suspect);
        self.end_isolation_of(id);
        if run.batch.is_none_or(|batch| self.batches.leave(batch, id)) {
            self.per_kind.get_mut(run.kind).into_iter().for_each(|count| *count -= 1);
            if run.has_slot {
                self.slots -= 1;
            } else {
                self.window.without_slot -= 1;
            }
        }
        if run.superseded || run.suspect || self.has_job(id.job) {
            self.out.notice(Notice::Claimable);
        }
    }

    /// Stops handlers that take too long, and gives back the jobs that wait too long.
    pub(super) fn tick(&mut self, now: Instant) {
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
            } else if run
                .abort
                .as_mut()
                .is_some_and(|it| it.stop_deadline.take(now) && it.reason == AbortReason::ClaimLost)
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

    pub(super) fn cancel(&mut self, now: Instant, id: RunId) {
        self.confirm(id, None);
        if !self.take_back(id) {
            self.out.output(Output::Cancel(id, CancelReason::Requested));
            self.begin_cancel_grace(now, id);
        }
    }

    /// Tells all handlers to end. No run starts from now on.
    pub(super) fn cancel_all(&mut self) {
        self.told = Told::Cancel;
        self.take_back_open_batches();
        self.take_back_isolated();
        self.close_window();
        self.running().for_each(|(id, _)| self.out.output(Output::Cancel(id, CancelReason::Shutdown)));
    }

    /// The worker's future was dropped, and takes the futures of its handlers with it.
    pub(super) fn abandon(&mut self) {
        self.forced_by.get_or_insert(ForcedBy::Drop);
    }

    /// From now on, timeouts don't matter. A started thread keeps its row until it returns, and futures are dropped.
    pub(super) fn abort_all(&mut self) {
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

//! Decides how a worker stops. [`ShutdownReport`] has the diagram of the states.
//!
//! The worker waits for each started thread, however long it takes, and never releases its job. GRACE and
//! WAITING_FOR_THREAD only tell the operator how far the shutdown has come. During this wait nothing is given up, also
//! no future that doesn't stop and no result that the server doesn't take. Leases are renewed in every state, until the
//! handler has ended.

use std::rc::Rc;
use std::time::Instant;

use super::drain::DrainProgress;
use super::notice::{Mailbox, Notice};
use super::runs::Runs;
use super::runs::result::CountsAs;
use super::runs::run::{HandlerState, RowState};
use super::shutdown_report::{LeftClaimed, LeftReason, ShutdownReport};
use super::timer::Timer;
use super::{Output, Rules};
use crate::error::Error;
use crate::events::observer::Event;
use crate::time::later;

enum Phase {
    Running,
    Draining { force: Timer },
    Forced { since: Instant, grace: Timer },
    Stopped,
}

pub(crate) struct Shutdown {
    phase: Phase,
    /// The worker returns this instead of its report.
    failure: Option<Error>,
    report: ShutdownReport,
    /// Only a worker of tests has this.
    drain: Option<DrainProgress>,
    rules: Rc<Rules>,
    out: Mailbox,
}

impl Shutdown {
    pub(super) fn new(rules: &Rc<Rules>, out: &Mailbox) -> Self {
        let (drain, report) = (rules.config.drain.as_ref().map(DrainProgress::new), ShutdownReport::default());
        Self { phase: Phase::Running, failure: None, report, drain, rules: Rc::clone(rules), out: out.clone() }
    }

    pub(crate) fn is_forced(&self) -> bool {
        matches!(self.phase, Phase::Forced { .. })
    }

    pub(super) fn is_running(&self) -> bool {
        matches!(self.phase, Phase::Running)
    }

    pub(super) fn is_stopped(&self) -> bool {
        matches!(self.phase, Phase::Stopped)
    }

    pub(super) fn stops_by_itself(&self) -> bool {
        self.is_running() && self.drain.is_some()
    }

    /// How many jobs may still be claimed.
    pub(super) fn claims_left(&self) -> usize {
        if self.is_running() { self.drain.as_ref().map_or(usize::MAX, DrainProgress::left) } else { 0 }
    }

    /// A second request changes nothing.
    pub(super) fn begin(&mut self, now: Instant, runs: &mut Runs, failure: Option<Error>) {
        if self.is_running() {
            self.phase = Phase::Draining { force: Timer::at(later(now, self.rules.config.shutdown_timeout)) };
            self.failure = failure;
            runs.cancel_all();
            self.tell(runs, "draining");
        }
    }

    /// The worker's future was dropped, so the drain has no time left.
    pub(super) fn abandon(&mut self, now: Instant, runs: &mut Runs) {
        self.begin(now, runs, None);
        runs.abandon();
        if let Phase::Draining { force } = &mut self.phase {
            force.set(now);
        }
    }

    /// Shuts a worker of tests down if nothing is ready, due or claimed any more.
    pub(super) fn end_drain(&mut self, now: Instant, runs: &mut Runs, is_quiet: bool) {
        if runs.is_empty() && self.drain.as_mut().is_some_and(|drain| drain.is_over(&self.out, is_quiet)) {
            self.begin(now, runs, None);
        }
    }

    pub(super) fn timers(&self, runs: &Runs) -> [Timer; 2] {
        match self.phase {
            Phase::Running | Phase::Stopped => Default::default(),
            Phase::Draining { force: timer } | Phase::Forced { grace: timer, .. } => [timer, self.last_chance(runs)],
        }
    }

    pub(super) fn tick(&mut self, now: Instant, runs: &mut Runs) {
        if matches!(self.phase, Phase::Draining { force } if force.has_expired(now)) {
            let grace = self.rules.config.handler_grace(self.rules.config.timeout);
            self.phase = Phase::Forced { since: now, grace: Timer::at(later(now, grace)) };
            self.tell(runs, "forced");
            if runs.threads() > 0 && !grace.is_zero() {
                self.tell(runs, "grace");
            }
            runs.abort_all();
        } else if let Phase::Forced { grace, .. } = &mut self.phase
            && grace.take(now)
            && runs.threads() > 0
        {
            self.tell(runs, "waiting_for_thread");
        }
    }

    /// True if futures that have not stopped and results that are not stored have to be given up.
    pub(super) fn is_out_of_time(&self, now: Instant, runs: &Runs) -> bool {
        self.last_chance(runs).has_expired(now) && runs.threads() == 0
    }

    /// The result of a thread that has returned late gets as much time as any other.
    fn last_chance(&self, runs: &Runs) -> Timer {
        let Phase::Forced { since, .. } = self.phase else { return Timer::default() };
        Timer::at(later(runs.thread_returned_at().map_or(since, |at| at.max(since)), self.rules.config.abort_grace))
    }

    pub(super) fn give_up(&mut self, runs: &mut Runs) {
        for (id, run) in std::mem::replace(runs, Runs::new(&self.rules, &self.out)).iter() {
            match run.row {
                RowState::Claimed => self.out.notice(Notice::LeftClaimed(id, Some(run.kind), LeftReason::NotStopped)),
                // The handler has completed its job, whatever it still does.
                RowState::Completed => self.report.settled += 1,
                RowState::Unsettled if run.handler == HandlerState::StoppedLate => self.report.late += 1,
                RowState::Unsettled | RowState::Done | RowState::Gone => {}
            }
        }
    }

    pub(super) fn stop(&mut self, runs: &Runs) {
        self.phase = Phase::Stopped;
        self.tell(runs, "stopped");
        self.report.ran = self.drain.take().map(DrainProgress::into_ran).unwrap_or_default();
        let report = std::mem::take(&mut self.report);
        self.out.output(Output::Stopped(self.failure.take().map_or(Ok(report), Err)));
    }

    /// Counts for the report.
    pub(super) fn on_notice(&mut self, notice: &Notice) {
        if let Some(drain) = &mut self.drain {
            drain.on_notice(&self.rules, notice);
        }
        let report = &mut self.report;
        match *notice {
            Notice::Stored(ref result) => match result.counts_as {
                CountsAs::Settled | CountsAs::CompletedItself => report.settled += 1,
                CountsAs::Overruled => (report.settled, report.overruled) = (report.settled + 1, report.overruled + 1),
                CountsAs::TimedOut => report.timed_out += 1,
                CountsAs::Released(_) => report.released += 1,
                CountsAs::Expired => report.expired += 1,
            },
            Notice::LateResult(id, kind) => {
                report.late += 1;
                let kind = self.rules.kind_name(kind);
                self.out.observe(Event::LateResult { job: id.job_id(), run: id.run_count(), kind });
            }
            Notice::LeftClaimed(id, kind, reason) => {
                let (job, kind) = (id.job_id(), self.rules.kind_name(kind));
                report.left_claimed.push(LeftClaimed { job, kind, reason });
                let reason = if reason == LeftReason::NotStopped { "not stopped" } else { "not stored" };
                self.out.observe(Event::LeftClaimed { job, run: id.run_count(), kind, reason });
            }
            _ => {}
        }
    }

    fn tell(&self, runs: &Runs, state: &'static str) {
        let blocking = runs.threads();
        self.out.observe(Event::ShutdownState { state, asynchronous: runs.handlers() - blocking, blocking });
    }
}

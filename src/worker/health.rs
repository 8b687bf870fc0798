//! Checks that the schema fits this code, and that the server still replies.

use std::time::{Duration, Instant};

use super::notice::{Admission, Directive};
use crate::connection::fault::FaultKind;
use crate::error::Error;
use crate::schema::check::CheckVersion;
use crate::schema::migration::check_version;
use crate::schema::setup::{CheckSetup, Problem, recheck_after};
use crate::sql::Operation;
use crate::time::later;
use crate::worker::prelude::*;

/// How long the watch connection may be silent.
pub(crate) const SILENCE: Duration = Duration::from_secs(30);

/// The time until a refused setup is checked again, and the problem is logged again.
const RECHECK_REFUSED: Duration = Duration::from_secs(5);

/// Checks the version of the schema at the start, and its setup on each new work connection and from time to time.
pub(super) struct SchemaCheck {
    stage: Stage,
    next_setup: CheckSetup,
    /// No check of the setup is due while this runs.
    rest: Timer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Version,
    FirstSetup,
    Started,
    Failed,
}

impl Duty for SchemaCheck {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        match self.stage {
            Stage::Version => Some(Call::new(CheckVersion, Self::version_checked)),
            Stage::FirstSetup | Stage::Started if cx.is_running() && !self.rest.is_running(cx.now) => {
                Some(Call::new(self.next_setup, Self::setup_checked))
            }
            _ => None,
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.rest])
    }

    fn on_notice(&mut self, _: &WorkerContext, notice: &Notice) {
        if let Notice::Connected(ConnectionId::Work) = notice {
            self.next_setup = CheckSetup::FIRST;
            self.rest.stop();
        }
    }
}

impl SchemaCheck {
    pub(super) fn new() -> Self {
        Self { stage: Stage::Version, next_setup: CheckSetup::FIRST, rest: Timer::default() }
    }

    fn version_checked(&mut self, cx: &WorkerContext, _: &CheckVersion, reply: Replied<'_, CheckVersion>) -> Handled {
        let checked = match reply.map_err(|fault| fault.of_record()) {
            Ok(found) => {
                cx.rules.installed_at.get_or_init(|| found.installed_at);
                check_version(found.version, found.compatible_from)
            }
            Err(fault) if matches!(fault.kind, FaultKind::Fatal(_)) => {
                Err(fault.to_error("checking for venturi's tables"))
            }
            Err(fault) => return Err((&fault).into()),
        };
        match checked {
            Ok(()) => self.stage = Stage::FirstSetup,
            Err(error) => self.fail(cx, error),
        }
        Ok(())
    }

    fn setup_checked(&mut self, cx: &WorkerContext, _: &CheckSetup, reply: Replied<'_, CheckSetup>) -> Handled {
        let interval = recheck_after(cx.connections.is_pooled(Self::CONNECTION));
        match reply.as_deref() {
            Ok([problem, ..]) => self.refuse(cx, problem),
            Ok([]) => self.accept(cx, interval),
            Err(fault) if matches!(fault.kind, FaultKind::Connection | FaultKind::Transient) => {
                return Err(Resend::WithBackoff);
            }
            // A check that can't be made is logged, and stops no job.
            Err(_) => {
                self.accept(cx, interval);
                return Err(Resend::In(interval));
            }
        }
        Ok(())
    }

    fn accept(&mut self, cx: &WorkerContext, interval: Duration) {
        if std::mem::replace(&mut self.stage, Stage::Started) == Stage::FirstSetup {
            let (worker, slots) = (cx.rules.worker.to_string(), cx.rules.config.concurrency);
            cx.out.observe(Event::WorkerStarted { worker, slots });
        }
        self.next_setup = CheckSetup::QUICK;
        self.rest.set(cx.after(interval));
        cx.out.direct(Directive::Admit(Admission::Open));
    }

    /// A worker that has started waits for the repair, as it would wait for a lost server.
    fn refuse(&mut self, cx: &WorkerContext, problem: &Problem) {
        if self.stage == Stage::FirstSetup {
            return self.fail(cx, problem.to_error("starting the worker", &cx.rules.channel));
        }
        let error = problem.to_error("this worker claims no jobs", &cx.rules.channel).to_string();
        cx.out.observe(Event::StatementFailed { statement: CheckSetup::TEXT.name, error, retry_in: RECHECK_REFUSED });
        self.next_setup = CheckSetup::FIRST;
        self.rest.set(cx.after(RECHECK_REFUSED));
        cx.out.direct(Directive::Admit(Admission::Suspended));
    }

    fn fail(&mut self, cx: &WorkerContext, error: Error) {
        self.stage = Stage::Failed;
        cx.out.direct(Directive::Fail(error));
    }
}

/// Sends a small statement over a silent connection, to notice a hung server or a broken network.
pub(super) struct Ping;

impl Duty for Ping {
    const CONNECTION: ConnectionId = ConnectionId::Watch;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        self.deadline(cx).is_none().then(|| Call::new(CheckVersion, |_, _, _, reply| Ok(reply.map(drop)?)))
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([Timer::at(later(cx.connections.used_at(ConnectionId::Watch), SILENCE))])
    }
}

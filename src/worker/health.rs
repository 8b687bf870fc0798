//! Checks that the schema fits this code, and that the server still replies.

use std::time::{Duration, Instant};

use super::notice::{Admission, Directive};
use crate::connection::fault::{Fault, FaultKind};
use crate::error::{Error, ErrorKind};
use crate::schema::check::CheckVersion;
use crate::schema::setup::{CheckSetup, Problem, recheck_after};
use crate::sql::Operation;
use crate::time::later;
use crate::worker::prelude::*;

/// How long the watch connection may be silent.
pub(crate) const SILENCE: Duration = Duration::from_secs(30);

/// The time until a refused schema is checked again, and the problem is logged again.
const RECHECK_REFUSED: Duration = Duration::from_secs(5);

/// Checks the version of the schema and then its setup, on each new work connection and from time
/// to time, and the version when a table is missing. Each problem fails a worker's start. Later:
///
/// | the check finds | the worker | because |
/// |---|---|---|
/// | too new a schema | shuts down, and returns the error | only other code helps |
/// | too old a schema, none, or damage | claims nothing, and waits | `migrate` or a repair helps |
/// | nothing, because it may not look | goes on | that says nothing about the schema |
pub(super) struct SchemaCheck {
    stage: Stage,
    /// While this is set, the version is in doubt, and the check of the setup waits.
    version_due: Timer,
    /// The last check of the version has found no schema.
    is_gone: bool,
    next_setup: CheckSetup,
    /// No check of the setup is due while this runs.
    rest: Timer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Starting,
    Started,
    Failed,
}

impl Duty for SchemaCheck {
    const CONNECTION: ConnectionId = ConnectionId::Work;
    const LOCK_WAIT: LockWait = LockWait::Long;

    fn next(&mut self, cx: &WorkerContext, _: ConnectionId) -> Option<Call<Self>> {
        if self.stage == Stage::Failed || !cx.is_running() {
            None
        } else if self.version_due.is_set() {
            self.version_due.has_expired(cx.now).then(|| Call::new(CheckVersion, Self::version_checked))
        } else {
            (!self.rest.is_running(cx.now)).then(|| Call::new(self.next_setup, Self::setup_checked))
        }
    }

    fn deadline(&self, cx: &WorkerContext) -> Option<Instant> {
        cx.soonest([self.version_due, self.rest])
    }

    /// No claim may come between the check of the version and that of the setup.
    fn keeps_its_place(&self, _: &WorkerContext) -> bool {
        true
    }

    fn on_notice(&mut self, cx: &WorkerContext, notice: &Notice) {
        match notice {
            Notice::Connected(ConnectionId::Work) => {
                self.version_due.set(cx.now);
                self.next_setup = CheckSetup::FIRST;
                self.rest.stop();
            }
            Notice::TableMissing if !self.version_due.is_set() => self.version_due.set(cx.now),
            _ => {}
        }
    }
}

impl SchemaCheck {
    pub(super) fn new() -> Self {
        let (version_due, rest) = Default::default();
        Self { stage: Stage::Starting, version_due, is_gone: false, next_setup: CheckSetup::FIRST, rest }
    }

    fn version_checked(&mut self, cx: &WorkerContext, _: &CheckVersion, reply: Replied<'_, CheckVersion>) -> Handled {
        let found = match reply {
            Ok(found) => found,
            Err(fault) => return self.version_check_failed(cx, &fault.of_record()),
        };
        self.is_gone = false;
        cx.rules.installed_at.get_or_init(|| found.installed_at);
        match found.check(self.stage == Stage::Started) {
            Ok(()) => self.version_due.stop(),
            Err(error) => self.refuse_version(cx, error),
        }
        Ok(())
    }

    fn version_check_failed(&mut self, cx: &WorkerContext, fault: &Fault) -> Handled {
        match (self.stage, fault.kind) {
            (Stage::Starting, FaultKind::Fatal(_)) | (_, FaultKind::Fatal(ErrorKind::SchemaMissing)) => {
                // The next schema will lack this worker's limits, schedules and claims.
                if self.stage == Stage::Started && !std::mem::replace(&mut self.is_gone, true) {
                    cx.out.direct(Directive::Reconnect);
                }
                self.refuse_version(cx, fault.to_error("checking for venturi's tables"));
                Ok(())
            }
            // Otherwise the worker would claim during the backoff, from a schema that may not fit.
            (Stage::Started, FaultKind::Transient) => {
                self.suspend(cx);
                Err(Resend::WithBackoff)
            }
            // A check that can't be made is logged, and stops no job.
            (Stage::Started, FaultKind::Statement | FaultKind::Fatal(_)) => {
                self.version_due.stop();
                Err(Resend::In(interval(cx)))
            }
            _ => Err(Resend::WithBackoff),
        }
    }

    fn refuse_version(&mut self, cx: &WorkerContext, error: Error) {
        if self.stage == Stage::Starting || error.kind() == ErrorKind::SchemaTooNew {
            return self.fail(cx, error);
        }
        let error = format!("this worker claims no jobs: {error}");
        cx.out.observe(Event::StatementFailed { statement: CheckVersion::TEXT.name, error, retry_in: RECHECK_REFUSED });
        self.suspend(cx);
        self.version_due.set(cx.after(RECHECK_REFUSED));
    }

    fn setup_checked(&mut self, cx: &WorkerContext, _: &CheckSetup, reply: Replied<'_, CheckSetup>) -> Handled {
        let setup = match reply {
            Ok(setup) => setup,
            Err(fault) if matches!(fault.kind, FaultKind::Connection | FaultKind::Transient) => {
                return Err(Resend::WithBackoff);
            }
            // As above. But another release may have changed the function that it calls.
            Err(_) => {
                self.version_due.set(cx.now);
                self.accept(cx);
                return Err(Resend::In(interval(cx)));
            }
        };
        if !setup.version_fits {
            self.version_due.set(cx.now);
        }
        match setup.problems.first() {
            Some(problem) => self.refuse_setup(cx, problem),
            None => self.accept(cx),
        }
        Ok(())
    }

    fn accept(&mut self, cx: &WorkerContext) {
        if std::mem::replace(&mut self.stage, Stage::Started) == Stage::Starting {
            let (worker, slots) = (cx.rules.worker.to_string(), cx.rules.config.concurrency);
            cx.out.observe(Event::WorkerStarted { worker, slots });
        }
        self.next_setup = CheckSetup::QUICK;
        self.rest.set(cx.after(interval(cx)));
        cx.out.direct(Directive::Admit(Admission::Open));
    }

    fn refuse_setup(&mut self, cx: &WorkerContext, problem: &Problem) {
        if self.stage == Stage::Starting {
            return self.fail(cx, problem.to_error("starting the worker", &cx.rules.channel));
        }
        let error = problem.to_error("this worker claims no jobs", &cx.rules.channel).to_string();
        cx.out.observe(Event::StatementFailed { statement: CheckSetup::TEXT.name, error, retry_in: RECHECK_REFUSED });
        self.suspend(cx);
        self.rest.set(cx.after(RECHECK_REFUSED));
    }

    /// The worker waits as it would for a lost server, until a whole check of the setup passes.
    fn suspend(&mut self, cx: &WorkerContext) {
        self.next_setup = CheckSetup::FIRST;
        self.rest.stop();
        cx.out.direct(Directive::Admit(Admission::Suspended));
    }

    fn fail(&mut self, cx: &WorkerContext, error: Error) {
        self.stage = Stage::Failed;
        cx.out.direct(Directive::Fail(error));
    }
}

/// The time between two checks that pass.
fn interval(cx: &WorkerContext) -> Duration {
    recheck_after(cx.connections.is_pooled(SchemaCheck::CONNECTION))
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

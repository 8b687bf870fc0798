//! The future that runs one batch on the application's executor.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake, Waker};

use log::Level;

use crate::handler::batch::BatchRuns;
use crate::handler::report::{ReportGuard, RunEnd, RunReport, WeakReportGuard};
use crate::panic_boundary::{guarded, log_safely};
use crate::threads::gate::Gate;
use crate::threads::inbox::Inbox;
use crate::threads::runs::{NewRun, begin_batch};

use super::spawn::BoxFuture;

/// Makes the call for the runs that have begun.
type MakeCall = Box<dyn FnOnce(BatchRuns) -> BoxFuture + Send>;

/// As [`JobTask`](super::task::JobTask). The abort of any run drops the call, and so aborts all runs that have not ended.
pub(super) struct BatchTask {
    waiting: Option<(Vec<NewRun>, Inbox, MakeCall)>,
    call: Option<BoxFuture>,
    /// The guards are weak, so that a job can be reported before the others.
    report_guards: Vec<WeakReportGuard>,
    any: Arc<AnyGate>,
}

/// It is aborted with the gate of any run. So a poll does not have to check all of them.
#[derive(Default)]
struct AnyGate(Gate);

impl Wake for AnyGate {
    fn wake(self: Arc<Self>) {
        self.0.abort();
    }
}

impl BatchTask {
    pub(super) fn new(runs: Vec<NewRun>, inbox: Inbox, make_call: MakeCall) -> Self {
        Self { waiting: Some((runs, inbox, make_call)), call: None, report_guards: Vec::new(), any: Arc::default() }
    }

    fn begin(&mut self) {
        let Some((runs, inbox, make_call)) = self.waiting.take() else { return };
        let runs = begin_batch(runs, &inbox);
        self.any.0.begin();
        let waker = Waker::from(Arc::clone(&self.any));
        for run in &runs {
            self.report_guards.push(run.worker.report_guard.downgrade());
            run.gate.wake_on_abort(&waker);
            if run.gate.is_aborted() {
                waker.wake_by_ref();
            }
        }
        self.call = Some(make_call(runs.into_iter().map(|run| (run.start.job, run.worker)).collect()));
    }

    /// Drops the call, and then reports the runs that have no report.
    fn end(&mut self, end: impl Fn() -> RunEnd) {
        let guards: Vec<ReportGuard> = self.report_guards.drain(..).filter_map(|guard| guard.upgrade()).collect();
        let call = self.call.take();
        if let Err(panic) = guarded(|| drop(call)) {
            log_safely(Level::Error, format_args!("a handler's future {panic} while it was dropped"));
        }
        self.any.0.forget_waker();
        guards.into_iter().for_each(|guard| guard.report(RunReport::new(end())));
    }
}

impl Future for BatchTask {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        this.begin();
        // Register before reading the state, so that an abort is either seen below or wakes this waker.
        this.any.0.wake_on_abort(cx.waker());
        if this.any.0.is_aborted() {
            this.end(|| RunEnd::Aborted);
        }
        let Some(call) = &mut this.call else { return Poll::Ready(()) };
        match guarded(|| call.as_mut().poll(cx)) {
            Ok(Poll::Pending) => return Poll::Pending,
            Ok(Poll::Ready(())) => this.end(|| RunEnd::Discarded),
            Err(panic) => this.end(|| RunEnd::Panicked(panic.clone())),
        }
        Poll::Ready(())
    }
}

impl Drop for BatchTask {
    fn drop(&mut self) {
        let is_aborted = self.any.0.is_aborted();
        self.end(|| if is_aborted { RunEnd::Aborted } else { RunEnd::Discarded });
    }
}

//! The future that runs one batch on the application's executor.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use log::Level;

use crate::handler::context::WorkerHandle;
use crate::handler::report::{ReportGuard, RunEnd, RunReport, WeakReportGuard};
use crate::job::claimed::ClaimedJob;
use crate::panic_boundary::{guarded, log_safely};
use crate::threads::gate::Gate;
use crate::threads::inbox::Inbox;
use crate::threads::runs::{NewRun, begin_batch};

use super::spawn::BoxFuture;

/// Makes the call for the runs that have begun.
type MakeCall = Box<dyn FnOnce(Vec<(ClaimedJob, WorkerHandle)>) -> BoxFuture + Send>;

/// As [`JobTask`](super::task::JobTask). The abort of any run drops the call, and so aborts all runs that have not ended.
pub(super) struct BatchTask {
    waiting: Option<(Vec<NewRun>, Inbox, MakeCall)>,
    call: Option<BoxFuture>,
    /// The guards are weak, so that a job can be reported before the others.
    runs: Vec<(Arc<Gate>, WeakReportGuard)>,
}

impl BatchTask {
    pub(super) fn new(runs: Vec<NewRun>, inbox: Inbox, make_call: MakeCall) -> Self {
        Self { waiting: Some((runs, inbox, make_call)), call: None, runs: Vec::new() }
    }

    fn begin(&mut self) {
        let Some((runs, inbox, make_call)) = self.waiting.take() else { return };
        let runs = begin_batch(runs, &inbox);
        self.runs = runs.iter().map(|run| (Arc::clone(&run.gate), run.worker.report_guard.downgrade())).collect();
        self.call = Some(make_call(runs.into_iter().map(|run| (run.start.job, run.worker)).collect()));
    }

    fn is_aborted(&self) -> bool {
        self.runs.iter().any(|(gate, _)| gate.is_aborted())
    }

    /// Drops the call, and then reports the runs that have no report.
    fn end(&mut self, end: impl Fn() -> RunEnd) {
        let guards: Vec<ReportGuard> = self.runs.iter().filter_map(|(_, guard)| guard.upgrade()).collect();
        let call = self.call.take();
        if let Err(panic) = guarded(|| drop(call)) {
            log_safely(Level::Error, format_args!("a handler's future {panic} while it was dropped"));
        }
        self.runs.drain(..).for_each(|(gate, _)| gate.forget_waker());
        guards.into_iter().for_each(|guard| guard.report(RunReport::new(end())));
    }
}

impl Future for BatchTask {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        this.begin();
        // Register before reading the states, so that an abort is either seen below or wakes this waker.
        this.runs.iter().for_each(|(gate, _)| gate.wake_on_abort(cx.waker()));
        if this.is_aborted() {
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
        let is_aborted = self.is_aborted();
        self.end(|| if is_aborted { RunEnd::Aborted } else { RunEnd::Discarded });
    }
}

//! The runs that a worker has started and that have not reported their ends yet.

use std::collections::HashMap;
use std::sync::Arc;

use crate::handler::cancellation::{CancelReason, CancellationToken};
use crate::handler::context::WorkerHandle;
use crate::handler::report::{RunEnd, RunReport};
use crate::job::id::RunId;
use crate::panic_boundary::guarded;
use crate::worker::{Input, Start};

use super::gate::Gate;
use super::inbox::Inbox;

/// A run whose handler has not begun. If it is dropped, it reports itself as discarded.
pub(crate) struct NewRun {
    pub(crate) start: Start,
    pub(crate) worker: WorkerHandle,
    pub(crate) gate: Arc<Gate>,
}

/// Begins the runs of a batch. Returns those that the worker has not taken back.
pub(crate) fn begin_batch(mut runs: Vec<NewRun>, inbox: &Inbox) -> Vec<NewRun> {
    runs.retain(|run| run.gate.begin());
    if let Some(first) = runs.first().filter(|first| first.start.report_start) {
        inbox.started(first.start.id);
    }
    runs
}

/// Cancels and aborts runs. If this is dropped, all runs are told to end, because their results would be lost.
pub(crate) struct RunHandles {
    inbox: Inbox,
    /// The parent of the runs' tokens.
    shutdown: CancellationToken,
    runs: HashMap<RunId, RunHandle>,
}

struct RunHandle {
    token: CancellationToken,
    gate: Arc<Gate>,
}

impl RunHandles {
    pub(crate) fn new(inbox: Inbox, shutdown: CancellationToken) -> Self {
        Self { inbox, shutdown, runs: HashMap::new() }
    }

    pub(crate) fn add(&mut self, start: Start) -> NewRun {
        let (token, gate) = (self.shutdown.child_token(), Arc::<Gate>::default());
        let worker = self.inbox.worker(start.id, token.clone(), &gate);
        self.runs.insert(start.id, RunHandle { token, gate: Arc::clone(&gate) });
        NewRun { start, worker, gate }
    }

    /// Tells a handler to end.
    pub(crate) fn cancel(&self, id: RunId, reason: CancelReason) {
        if let Some(run) = self.runs.get(&id) {
            run.cancel(reason);
        }
    }

    /// Takes a run back and reports it, if its handler has not begun. Otherwise drops the handler's future. A blocking
    /// handler that has begun goes on.
    pub(crate) fn abort(&self, id: RunId) {
        if self.runs.get(&id).is_some_and(RunHandle::abort) {
            self.inbox.send(Input::Finished(id, RunReport::new(RunEnd::NotStarted)));
        }
    }

    /// Call it when the run has reported its end.
    pub(crate) fn remove(&mut self, id: RunId) {
        self.runs.remove(&id);
    }
}

/// Guarded, because both methods call wakers, and those are code of the application's executor.
impl RunHandle {
    fn cancel(&self, reason: CancelReason) {
        drop(guarded(|| self.token.cancel_because(reason)));
    }

    fn abort(&self) -> bool {
        guarded(|| self.gate.abort()).unwrap_or(false)
    }
}

impl Drop for RunHandles {
    fn drop(&mut self) {
        for run in self.runs.values() {
            run.abort();
        }
        for run in self.runs.values() {
            run.cancel(CancelReason::Shutdown);
        }
    }
}

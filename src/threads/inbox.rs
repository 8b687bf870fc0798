//! Connects runs with their worker.

use std::sync::Arc;
use std::time::Instant;

use crate::handler::cancellation::CancellationToken;
use crate::handler::context::{WorkerHandle, WorkerInfo};
use crate::handler::report::ReportGuard;
use crate::handler::request::SendRequest;
use crate::job::id::RunId;
use crate::time::Stopwatch;
use crate::worker::Input;

use super::gate::Gate;

/// Sends inputs to a worker's engine. A clone sends to the same engine.
///
/// When the worker has ended, inputs are dropped. Then a job's lease runs out, and a handler's request fails.
#[derive(Clone)]
pub(crate) struct Inbox(Arc<InboxParts>);

struct InboxParts {
    send: Arc<dyn Fn(Input) + Send + Sync>,
    send_request: SendRequest,
    info: WorkerInfo,
}

impl Inbox {
    pub(crate) fn new(send: impl Fn(Input) + Send + Sync + 'static, info: WorkerInfo) -> Self {
        let send: Arc<dyn Fn(Input) + Send + Sync> = Arc::new(send);
        let ask = Arc::clone(&send);
        let send_request = Arc::new(move |id, request| ask(Input::Asked(id, request)));
        Self(Arc::new(InboxParts { send, send_request, info }))
    }

    pub(crate) fn send(&self, input: Input) {
        (self.0.send)(input);
    }

    /// Reports that the handler of this run has begun.
    pub(crate) fn started(&self, id: RunId) {
        self.send(Input::Started(id));
    }

    /// Connects a run with its worker. The run's report is sent when all its parts are dropped.
    pub(crate) fn worker(&self, id: RunId, token: CancellationToken, gate: &Arc<Gate>) -> WorkerHandle {
        let (inbox, gate) = (self.clone(), Arc::clone(gate));
        let report_guard = ReportGuard::new(move |report| {
            if gate.begin() {
                inbox.send(Input::Finished(id, report));
            }
        });
        WorkerHandle {
            token,
            send_request: Arc::clone(&self.0.send_request),
            report_guard,
            info: self.0.info.clone(),
            stopwatch: stopwatch(),
        }
    }
}

#[expect(
    clippy::disallowed_methods,
    reason = "a handler adds the time since its start to the server's time of its claim"
)]
pub(crate) fn stopwatch() -> Stopwatch {
    Stopwatch::start(Instant::now)
}

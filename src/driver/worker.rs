//! A worker's own thread. It talks to the server for the engine, and never runs a handler.

use std::mem;
use std::sync::Arc;
use std::time::Duration;

use async_channel::{Receiver, Sender};
use log::Level;

use crate::connection::database::Database;
use crate::error::Error;
use crate::features::registry;
use crate::handler::cancellation::{CancelHook, CancellationToken};
use crate::handler::context::{Policies, RunTimes, WorkerInfo};
use crate::panic_boundary::{Contained, log_safely, note_locations};
use crate::queue::hooks::Hooks;
use crate::queue::trace_hook::TraceHook;
use crate::text;
use crate::threads::inbox::Inbox;
use crate::threads::observers::EventSink;
use crate::threads::pool::Pool;
use crate::threads::runner::BlockingRunner;
use crate::threads::runs::{NewRun, RunHandles};
use crate::time::later;
use crate::worker::engine::Engine;
use crate::worker::remaining::Remaining;
use crate::worker::shutdown_report::ShutdownReport;
use crate::worker::status::HealthStatus;
use crate::worker::{ConnectionId, Input, Output, Rules, Start};

use super::connection_driver::{ConnectionDriver, ConnectionEvent};
use super::health::Health;
use super::host::within;
use super::inputs::{Incoming, Inputs};
use super::stopping::Releases;
use super::thread::{self, now};

/// How long a stopped worker waits for its idle threads to end, and for its requests to cancel statements.
const END_WITHIN: Duration = Duration::from_millis(300);

/// Messages to the caller of a worker's `run`.
pub(crate) enum WorkerMessage {
    /// Runs whose handlers are futures. Runs that begin together share a message, because each message wakes the
    /// executor.
    #[cfg_attr(not(feature = "async"), allow(dead_code, reason = "only futures run at the caller"))]
    Start(Vec<NewRun>),
    /// The runs of one batch whose handler is a future.
    #[cfg_attr(not(feature = "async"), allow(dead_code, reason = "only futures run at the caller"))]
    StartBatch(Vec<NewRun>),
    /// The last message.
    Stopped(Result<ShutdownReport, Error>),
}

/// Connects the caller of `run` and the handlers with the thread.
pub(crate) struct Channels {
    #[cfg_attr(not(feature = "async"), allow(dead_code, reason = "only a future can be dropped, and says so"))]
    pub(crate) inbox: Inbox,
    pub(crate) messages: Receiver<WorkerMessage>,
    #[cfg_attr(not(feature = "async"), allow(dead_code, reason = "only a future can be dropped"))]
    pub(crate) releases: Releases,
}

/// Runs a worker whose handlers all run on threads, until it has stopped.
#[cfg(feature = "blocking")]
pub(crate) async fn run_on_threads<S: Send + Sync + 'static>(
    rules: Rules,
    database: Database,
    handlers: BlockingHandlers<S>,
    health: Health,
    shutdown: CancellationToken,
) -> Result<ShutdownReport, Error> {
    // Keeps the state until the worker is gone, so that it is dropped last and on this thread.
    let _state = Arc::clone(&handlers.state);
    let channels = start(rules, database, handlers, health, shutdown)?;
    loop {
        match channels.messages.recv().await {
            Ok(WorkerMessage::Stopped(result)) => return result,
            // Can't happen without async handlers. Dropped runs report themselves as discarded.
            Ok(WorkerMessage::Start(_) | WorkerMessage::StartBatch(_)) => {}
            Err(_) => return Err(vanished()),
        }
    }
}

/// The error if the thread ended without a result.
pub(crate) fn vanished() -> Error {
    Error::defect("running the worker: its thread ended without a result")
}

/// The handlers that run on threads.
pub(crate) struct BlockingHandlers<S> {
    /// By kind. `None` means that the kind's handler is a future.
    pub(crate) runners: Vec<Option<BlockingRunner<S>>>,
    pub(crate) state: Arc<Contained<S>>,
}

/// Starts the thread.
pub(crate) fn start<S: Send + Sync + 'static>(
    rules: Rules,
    database: Database,
    handlers: BlockingHandlers<S>,
    health: Health,
    shutdown: CancellationToken,
) -> Result<Channels, Error> {
    let policies = rules.policies();
    warn_of_immediate_retries(&policies);
    let times = rules.kinds.iter().map(|rule| (rule.kind, RunTimes { lease: rule.lease, timeout: rule.timeout }));
    // Not bounded, because each run sends at most one message and two inputs.
    let (inputs, receiver) = async_channel::unbounded();
    let (outbox, messages) = async_channel::unbounded();
    let (tell_remaining, remaining) = crossbeam_channel::unbounded();
    // Sending fails only when the worker has ended and needs no more inputs.
    let inbox = Inbox::new(
        move |input| drop(inputs.try_send(input)),
        WorkerInfo::new(
            Arc::clone(&rules.worker),
            rules.config.layers.clone(),
            policies,
            times.collect(),
            rules.ordered_kinds(),
            &database,
            Arc::clone(&rules.installed_at),
        ),
    );
    let (own_inbox, own_outbox, own_health) = (inbox.clone(), outbox.clone(), health.clone());
    let hook = tell_shutdown(&shutdown, inbox.clone());
    let make = move || {
        note_locations();
        let woken = own_inbox.clone();
        let driver = WorkerDriver {
            pool: Pool::new(handlers.runners, handlers.state, own_inbox.clone(), rules.config.concurrency),
            runs: RunHandles::new(own_inbox, shutdown.clone()),
            _hooks: share_hooks(&rules),
            events: EventSink::new(rules.config.observers.clone(), Some(Arc::clone(&rules.worker))),
            engine: Engine::new(rules, registry::duties, now(), Box::new(move || woken.send(Input::SlotsLeft))),
            connections: [
                ConnectionDriver::new(database.clone()),
                ConnectionDriver::new(database.clone()),
                ConnectionDriver::watching(&database),
            ],
            inputs: Inputs::new(receiver),
            new_runs: Vec::new(),
            messages: own_outbox,
            is_abandoned: false,
            remaining: Some(tell_remaining),
            health: own_health,
            shutdown,
            _hook: hook,
        };
        driver.run()
    };
    // The driver and its connections are dropped before this is called.
    let end = move |result: Result<ShutdownReport, Error>| {
        // Nobody may look at the result, as after `tokio::spawn(worker.run(shutdown))`.
        if let Err(error) = &result {
            log_end(error);
        }
        health.report(now(), HealthStatus::Stopped, false, None);
        drop(outbox.try_send(WorkerMessage::Stopped(result)));
    };
    thread::start("venturi-worker", make, end).inspect_err(log_end)?;
    Ok(Channels { inbox, messages, releases: Releases(remaining) })
}

fn log_end(error: &Error) {
    log_safely(Level::Error, format_args!("the worker has ended, and runs no jobs: {}", text::chain(error)));
}

fn share_hooks(rules: &Rules) -> Arc<Hooks> {
    let kinds: Vec<_> = rules.kinds.iter().map(|rule| rule.kind).collect();
    Hooks::share(&rules.channel, &kinds, &rules.config.observers, TraceHook::default())
}

fn warn_of_immediate_retries(policies: &Policies) {
    for (kind, _) in policies.iter().filter(|(_, policy)| policy.never_waits()) {
        log_safely(
            Level::Warn,
            format_args!(
                "all retries of the kind {kind:?} start at once, so a short outage makes its jobs dead; give it a backoff \
                 that waits after the first failure, such as `backoff = \"10s\"..\"1h\"` or `Backoff::exponential`"
            ),
        );
    }
}

struct WorkerDriver<S> {
    engine: Engine,
    /// In the order of [`ConnectionId::ALL`].
    connections: [ConnectionDriver; 3],
    inputs: Inputs<Input>,
    /// Dropped before the pool, so that handlers are told to end.
    runs: RunHandles,
    pool: Pool<S>,
    /// Runs that are sent to the caller with the next message.
    new_runs: Vec<NewRun>,
    messages: Sender<WorkerMessage>,
    /// The future of `run` was dropped.
    is_abandoned: bool,
    /// `None` means that nobody waits for it any more.
    remaining: Option<crossbeam_channel::Sender<Remaining>>,
    events: EventSink,
    /// `tx.enqueue` counts with them while the worker runs.
    _hooks: Arc<Hooks>,
    health: Health,
    shutdown: CancellationToken,
    _hook: CancelHook,
}

/// Wakes the engine's thread when `shutdown` is cancelled.
fn tell_shutdown(shutdown: &CancellationToken, inbox: Inbox) -> CancelHook {
    shutdown.on_cancel(Box::new(move || inbox.send(Input::Shutdown)))
}

impl<S: Send + Sync + 'static> WorkerDriver<S> {
    /// Does what [`Engine`] wants, waits for inputs, and passes them on.
    async fn run(mut self) -> Result<ShutdownReport, Error> {
        loop {
            let time = now();
            while let Some(output) = self.engine.output(time) {
                if let Output::Stopped(result) = output {
                    self.hand_over();
                    self.end().await;
                    return result;
                }
                self.perform(output);
            }
            self.hand_over();
            if self.is_abandoned {
                self.tell_remaining();
            }
            let deadline = self.engine.deadline();
            self.health.report(time, self.engine.status(), self.engine.is_stuck(), deadline);
            let incoming = self.inputs.wait(&mut self.connections, deadline).await;
            let now = now();
            // Handlers may see the cancelled token before the engine does. Then a result could arrive before the
            // shutdown, and the engine would claim one more job. Telling it twice does no harm.
            if self.shutdown.is_cancelled() {
                self.engine.input(now, Input::Shutdown);
            } else if incoming.is_empty() {
                self.engine.input(now, Input::Tick);
            }
            for it in incoming {
                let input = into_input(it);
                match input {
                    Input::Finished(id, _) => self.runs.remove(id),
                    Input::Abandoned => self.is_abandoned = true,
                    _ => {}
                }
                self.engine.input(now, input);
            }
        }
    }

    /// Whoever has dropped the future of `run` waits for this, because the process may end next.
    fn tell_remaining(&mut self) {
        let Some(sender) = &self.remaining else { return };
        let remaining = self.engine.remaining();
        // An unread message may say that a run was taken back before its thread began.
        let is_last = remaining.has_only_threads() && !self.inputs.has_message();
        if sender.send(remaining).is_err() || is_last {
            self.remaining = None;
        }
    }

    async fn end(mut self) {
        // The engine has warned of each job that it has left claimed.
        if let Some(sender) = &self.remaining {
            drop(sender.send(Remaining::default()));
        }
        let deadline = later(now(), END_WITHIN);
        let requests: Vec<_> = self.connections.iter_mut().filter_map(ConnectionDriver::end).collect();
        self.pool.end_by(deadline);
        self.events.end_by(deadline);
        let asked = async {
            for request in requests {
                request.await;
            }
            Ok(())
        };
        // The process may end right after this, so wait until the requests are sent.
        let _ = within(deadline.saturating_duration_since(now()), asked).await;
    }

    /// Never waits.
    fn perform(&mut self, output: Output) {
        match output {
            Output::Connect(connection, epoch) => self.connection(connection).connect(epoch),
            Output::Disconnect(connection) => self.connection(connection).disconnect(),
            Output::Execute(connection, id, statement, lock_wait) => {
                self.connection(connection).execute(id, statement, lock_wait)
            }
            Output::Start(start) => self.start(*start),
            Output::StartBatch(starts) => self.start_batch(starts),
            Output::Cancel(id, reason) => self.runs.cancel(id, reason),
            Output::Abort(id) => self.runs.abort(id),
            Output::Observe(event) => self.events.tell(event),
            Output::Stopped(_) => debug_assert!(false, "the loop ends with it"),
        }
    }

    fn connection(&mut self, connection: ConnectionId) -> &mut ConnectionDriver {
        connection.pick(self.connections.each_mut())
    }

    fn start(&mut self, start: Start) {
        let kind = start.kind;
        let new_run = self.runs.add(start);
        if self.pool.runs(kind) {
            self.pool.start(new_run);
        } else {
            self.new_runs.push(new_run);
        }
    }

    fn start_batch(&mut self, starts: Vec<Start>) {
        let is_blocking = starts.first().is_some_and(|start| self.pool.runs(start.kind));
        let runs = starts.into_iter().map(|start| self.runs.add(start)).collect();
        if is_blocking {
            self.pool.start_batch(runs);
        } else {
            drop(self.messages.try_send(WorkerMessage::StartBatch(runs)));
        }
    }

    fn hand_over(&mut self) {
        if !self.new_runs.is_empty() {
            // If the caller is gone, the runs are dropped, and each reports that it was discarded.
            drop(self.messages.try_send(WorkerMessage::Start(mem::take(&mut self.new_runs))));
        }
    }
}

fn into_input(incoming: Incoming<Input>) -> Input {
    let connection = |nth| ConnectionId::ALL.get(nth).copied().unwrap_or(ConnectionId::Watch);
    match incoming {
        Incoming::Connection(nth, ConnectionEvent::Connected(epoch, route)) => {
            Input::Connected(connection(nth), epoch, route)
        }
        Incoming::Connection(nth, ConnectionEvent::Lost(epoch, fault)) => Input::Lost(connection(nth), epoch, fault),
        Incoming::Connection(_, ConnectionEvent::Reply(id, reply)) => Input::Reply(id, reply),
        Incoming::Connection(_, ConnectionEvent::Notified(payload)) => Input::Notified(payload),
        Incoming::Message(input) => input,
        // Can't happen, because the driver has a sender itself.
        Incoming::Closed => Input::Abandoned,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shutdown_reaches_the_engine_on_the_thread_that_cancels() {
        let shutdown = CancellationToken::new();
        let (inputs, inbox) = async_channel::unbounded();
        let sender = Inbox::new(move |input| drop(inputs.try_send(input)), WorkerInfo::for_tests());
        let _hook = tell_shutdown(&shutdown, sender);
        shutdown.cancel();
        assert!(matches!(inbox.try_recv(), Ok(Input::Shutdown)));
    }
}

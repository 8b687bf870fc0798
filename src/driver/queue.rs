//! A queue's own thread, and the handle through which both front-ends call it.

use std::collections::HashMap;
use std::slice;
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_channel::{Receiver, Sender};
use async_io::Timer;
use futures_lite::future::yield_now;
use parking_lot::Mutex;

use crate::connection::batch_size::BatchSize;
use crate::connection::database::Database;
use crate::error::Error;
use crate::events::observer::Observers;
use crate::job::ended::{Attaches, Ended, KindCheck, check_is_of};
use crate::job::enqueued::Enqueued;
use crate::job::id::JobId;
use crate::job::info::JobStatus;
use crate::job::submit::{NewJob, Submit};
use crate::job::task::Task;
use crate::queue::call::{CallId, RecoveredStale, Request, Response, WaitForEnd};
use crate::queue::enqueue_tasks::EnqueueTasks;
use crate::queue::following::{Followed, JobEvents};
use crate::queue::grace::Grace;
use crate::queue::hooks::Hooks;
use crate::queue::in_transaction::EnqueueInTransaction;
use crate::queue::queries::missing_key::FindMissingKey;
use crate::queue::queries::stats::ListWorkers;
use crate::queue::raw_job::RawJob;
use crate::queue::runner::Runner;
use crate::queue::settings::QueueSettings;
use crate::queue::trace_hook::TraceHook;
use crate::queue::transactions::{Borrowed, Client};
use crate::queue::watching::Watcher;
use crate::queue::{QueueEngine, QueueInput, QueueOutput};
use crate::sql::statement::{AnyStatement, Reply};
use crate::sql::text::Texts;
use crate::threads::observers::EventSink;
use crate::time::{later, sooner};
use crate::worker::builder::random_seed;
use crate::worker::recovery::grace;

use super::connection_driver::{ConnectionDriver, ConnectionEvent};
#[cfg(feature = "blocking")]
use super::import::ImportTransaction;
use super::inputs::{Incoming, Inputs};
use super::thread::{self, now};

/// Sends calls to the thread. A clone is another handle to the same connection. When the last handle is dropped,
/// waiting calls are answered, and then the connection is closed.
///
/// Its futures wait for channels only. So any executor can poll them, and a thread can block on them.
#[derive(Clone, Debug)]
pub(crate) struct QueueHandle {
    /// The channel to the thread, which the first call starts.
    calls: Arc<Mutex<Option<Sender<Message>>>>,
    observers: Observers,
    pub(crate) hooks: Arc<Hooks>,
    pub(crate) database: Arc<Database>,
    /// For calls over a client of the application's.
    pub(crate) texts: Texts,
    settings: QueueSettings,
    batch_size: BatchSize,
    /// The user of this handle, whom the journal names.
    user: Option<Arc<str>>,
    /// As in [`Runner::expected`].
    expected: Option<(JobStatus, u32)>,
}

type CallResult = Result<Response, Error>;

/// A request, and the channel for its answer.
type Message = (Request, Sender<CallResult>);

impl QueueHandle {
    /// Connects, and checks that the tables are there. If there is only a standby, the queue can read from it.
    pub(crate) async fn connect(
        database: Database,
        settings: QueueSettings,
        observers: Observers,
        trace_hook: TraceHook,
    ) -> Result<Self, Error> {
        let handle = Self::lazy(database, settings, observers, trace_hook);
        handle.call(Request::Probe).await?;
        Ok(handle)
    }

    /// Starts nothing before the first call, unless the queue is watched.
    pub(crate) fn lazy(
        database: Database,
        settings: QueueSettings,
        observers: Observers,
        trace_hook: TraceHook,
    ) -> Self {
        let hooks = Hooks::share(database.schema_name().as_str(), &[], &observers, trace_hook);
        let texts = Texts::new(database.schema_name());
        let (calls, batch_size) = (Arc::default(), BatchSize::default());
        let handle = Self {
            calls,
            observers,
            hooks,
            database: Arc::new(database),
            texts,
            settings,
            batch_size,
            user: None,
            expected: None,
        };
        if settings.watch.is_some() {
            // It counts jobs without being called. If no thread can be started, the first call says so.
            drop(handle.calls());
        }
        handle
    }

    /// The channel to the thread. Starts the thread if there is none.
    fn calls(&self) -> Result<Sender<Message>, Error> {
        let mut calls = self.calls.lock();
        if let Some(calls) = &*calls {
            return Ok(calls.clone());
        }
        Ok(calls.insert(self.start()?).clone())
    }

    fn start(&self) -> Result<Sender<Message>, Error> {
        // Not bounded, because the engine refuses calls when too many wait.
        let (calls, inbox) = async_channel::unbounded();
        let (database, observers) = (Database::clone(&self.database), self.observers.clone());
        let settings = self.settings;
        let batch_size = self.batch_size.clone();
        let make = move || {
            let schema = database.schema_name().as_str().to_owned();
            let watcher = settings.watch.map(|every| Watcher::new(every, random_seed(), now()));
            let connections = 1 + usize::from(watcher.is_some());
            let driver = QueueDriver {
                engine: QueueEngine::new(schema, settings, batch_size, random_seed(), now()),
                watcher,
                connections: (0..connections).map(|_| ConnectionDriver::new(database.clone())).collect(),
                inputs: Inputs::new(inbox),
                calls: 0,
                answers: HashMap::new(),
                events: EventSink::new(observers, None),
            };
            driver.run()
        };
        thread::start("venturi-queue", make, drop)?;
        Ok(calls)
    }

    /// Repeats the three steps of [`EnqueueTasks`].
    pub(crate) async fn store<'a, T: Task, I>(&self, tasks: I) -> EnqueueTasks<'a, T, I::IntoIter>
    where
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        let mut enqueue = EnqueueTasks::new(tasks, self.settings.max_payload, self.batch_size.clone());
        enqueue.batches.default_trace = self.hooks.trace.current();
        let mut next = enqueue.next_requests();
        while let Some(requests) = next {
            let asked = self.ask_all(requests);
            enqueue.look_ahead();
            enqueue.answered(wait_for_all(asked).await);
            next = enqueue.next_requests();
            if next.is_some() {
                // If the answers come quickly, this loop would never let other futures run.
                yield_now().await;
            }
        }
        enqueue
    }

    /// The job of a task, for a call that stores it by itself.
    pub(crate) fn new_job<T: Task>(&self, task: Submit<'_, T>) -> Result<NewJob, Error> {
        let (mut job, _task) = task.into_job(self.settings.max_payload)?;
        job.set_default_trace(self.hooks.trace.current().as_deref());
        Ok(job)
    }

    pub(crate) async fn enqueue_raw(&self, mut job: RawJob) -> Result<Enqueued, Error> {
        job.set_default_trace(self.hooks.trace.current().as_deref());
        let check = RawJob::key_check(slice::from_ref(&job));
        let request = job.request(self.settings.max_payload)?;
        self.check_keys(check).await?;
        RawJob::stored_one(self.call(request).await?)
    }

    async fn check_keys(&self, check: Option<FindMissingKey>) -> Result<(), Error> {
        let Some(check) = check else { return Ok(()) };
        RawJob::refuse_missing_key(self.run(check).await?)
    }

    pub(crate) async fn enqueue_raw_with(
        &self,
        mut session: Borrowed<impl Client>,
        mut job: RawJob,
    ) -> Result<Enqueued, Error> {
        job.set_default_trace(self.hooks.trace.current().as_deref());
        let (check, kind) = (RawJob::key_check(slice::from_ref(&job)), job.kind().to_owned());
        let enqueued = session.enqueue_raw(job.request(self.settings.max_payload)?, check, self.notifies()).await?;
        self.hooks.counters.count(&kind, &[enqueued]);
        Ok(enqueued)
    }

    pub(crate) async fn enqueue_raw_many(&self, mut jobs: Vec<RawJob>) -> Result<Vec<Enqueued>, Error> {
        let trace = self.hooks.trace.current();
        for job in &mut jobs {
            job.set_default_trace(trace.as_deref());
        }
        let mut enqueued = Vec::with_capacity(jobs.len());
        let check = RawJob::key_check(&jobs);
        let requests = RawJob::requests(jobs, self.settings.max_payload, self.batch_size.get())?;
        self.check_keys(check).await?;
        for (request, size) in requests {
            match self.call(request).await.and_then(|response| RawJob::stored(response, size)) {
                Ok(stored) => enqueued.extend(stored),
                Err(error) => return Err(RawJob::failed(error, enqueued, size)),
            }
        }
        Ok(enqueued)
    }

    #[cfg(feature = "blocking")]
    pub(crate) fn begin_import(&self) -> Result<ImportTransaction, Error> {
        ImportTransaction::begin(&self.database, self.texts.clone(), self.settings.max_payload, self.notifies())
    }

    /// Stores a job, and waits until it has ended.
    pub(crate) async fn store_and_wait<'a, T: Attaches>(
        &self,
        task: impl Into<Submit<'a, T>>,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        let until = later(now(), timeout);
        let stored = self.store([task]).await.finish_one()?;
        self.wait_until::<T>(stored.id, until).await
    }

    pub(crate) async fn wait_for<T: Attaches>(
        &self,
        job: JobId,
        timeout: Duration,
    ) -> Result<Ended<T::Attachment>, Error> {
        self.wait_until::<T>(job, later(now(), timeout)).await
    }

    async fn wait_until<T: Attaches>(&self, job: JobId, until: Instant) -> Result<Ended<T::Attachment>, Error> {
        // Dropped with this future. Then the queue forgets the caller.
        let caller = Arc::new(());
        let request = WaitForEnd {
            job,
            check_kind: Some(check_is_of::<T>),
            until,
            caller: Arc::downgrade(&caller),
            followed: None,
        };
        let ended = self.call(Request::Wait(request)).await.and_then(|response| match response {
            Response::Ended(ended) => ended.decode(),
            _ => Err(has_ended()),
        });
        ended.map_err(|error| error.waiting_for(job))
    }

    /// Waits for a job of any kind. Returns `false` if it is still there, and has not ended.
    pub(crate) async fn ends_within(&self, job: JobId, timeout: Duration) -> Result<bool, Error> {
        let (caller, until) = (Arc::new(()), later(now(), timeout));
        let request = WaitForEnd { job, check_kind: None, until, caller: Arc::downgrade(&caller), followed: None };
        match self.call(Request::Wait(request)).await.map_err(|error| error.waiting_for(job))? {
            Response::Ended(ended) => Ok(!matches!(ended, Ended::Late(_))),
            _ => Err(has_ended()),
        }
    }

    pub(crate) fn deadline(timeout: Duration) -> Instant {
        later(now(), timeout)
    }

    /// Waits until a job has more progress or output than its follower has seen, or has ended.
    pub(crate) async fn events_of(
        &self,
        job: JobId,
        check_kind: Option<KindCheck>,
        seen: Followed,
        until: Instant,
    ) -> Result<JobEvents, Error> {
        let caller = Arc::new(());
        let request = WaitForEnd { job, check_kind, until, caller: Arc::downgrade(&caller), followed: Some(seen) };
        match self.call(Request::Wait(request)).await.map_err(|error| error.waiting_for(job))? {
            Response::JobEvents(events) => Ok(*events),
            Response::Ended(end) => Ok(JobEvents { end: Some(end), ..JobEvents::default() }),
            _ => Err(has_ended()),
        }
    }

    /// A queue doesn't know the leases of the workers, so it waits for their longest grace.
    pub(crate) async fn recover_stale(&self) -> Result<RecoveredStale, Error> {
        self.recover_stale_after(grace::LONGEST).await
    }

    pub(crate) async fn recover_stale_after(&self, grace: Duration) -> Result<RecoveredStale, Error> {
        let mut grace = Grace::new(grace);
        while self.run(ListWorkers).await?.iter().any(|worker| worker.expired > 0) {
            let Some(pause) = grace.found_expired(now()) else { return self.recover_now().await };
            Timer::after(pause).await;
        }
        Ok(RecoveredStale::default())
    }

    async fn recover_now(&self) -> Result<RecoveredStale, Error> {
        match self.call(Request::RecoverStale).await? {
            Response::Recovered(done) => Ok(done),
            _ => Err(has_ended()),
        }
    }

    /// An enqueue over a client of the application's.
    pub(crate) fn in_transaction<'a, T: Task, I>(&self, tasks: I) -> EnqueueInTransaction<'a, T, I::IntoIter>
    where
        I: IntoIterator<Item: Into<Submit<'a, T>>>,
    {
        EnqueueInTransaction::new(tasks, self.settings.max_payload, self.notifies())
            .with_default_trace(self.hooks.trace.current())
    }

    /// Whether a transaction of the caller notifies workers.
    pub(crate) fn notifies(&self) -> bool {
        self.settings.notify
    }

    /// The same queue, for this user. A name is short, and has no control characters.
    pub(crate) fn as_user(&self, name: &str) -> Self {
        const LONGEST: usize = 100;
        let name: String = name.chars().filter(|letter| !letter.is_control()).take(LONGEST).collect();
        Self { user: Some(name.into()), ..self.clone() }
    }

    pub(crate) fn if_still(&self, status: JobStatus, run_count: u32) -> Self {
        Self { expected: Some((status, run_count)), ..self.clone() }
    }

    async fn call(&self, request: Request) -> CallResult {
        wait(self.ask(request)).await
    }

    fn ask_all(&self, requests: Vec<Request>) -> Vec<Receiver<CallResult>> {
        requests.into_iter().map(|request| self.ask(request)).collect()
    }

    fn ask(&self, request: Request) -> Receiver<CallResult> {
        let (answer, answers) = async_channel::bounded(1);
        match self.calls() {
            // If the thread is gone, the answer's sender is dropped with the call.
            Ok(calls) => drop(calls.try_send((request, answer))),
            Err(error) => drop(answer.try_send(Err(error))),
        }
        answers
    }
}

impl Runner for QueueHandle {
    async fn send(&self, statement: AnyStatement) -> Result<Reply, Error> {
        match self.call(Request::Inquire(statement)).await? {
            Response::Found(reply) => Ok(reply),
            _ => Err(has_ended()),
        }
    }

    fn user(&self) -> Option<String> {
        self.user.as_deref().map(str::to_owned)
    }

    fn expected(&self) -> Option<(JobStatus, u32)> {
        self.expected
    }
}

/// The answer always comes, because the engine gives each call a deadline.
async fn wait(answers: Receiver<CallResult>) -> CallResult {
    answers.recv().await.unwrap_or_else(|_| Err(has_ended()))
}

async fn wait_for_all(asked: Vec<Receiver<CallResult>>) -> Vec<CallResult> {
    let mut answers = Vec::with_capacity(asked.len());
    for answer in asked {
        answers.push(wait(answer).await);
    }
    answers
}

fn has_ended() -> Error {
    Error::defect("calling the queue: its thread has ended")
}

/// The connection of the engine, and the one of the watcher.
const CALLS: usize = 0;
const WATCH: usize = 1;

struct QueueDriver {
    engine: QueueEngine,
    /// `None` means that the queue is not watched. Then it has only the first connection.
    watcher: Option<Watcher>,
    connections: Vec<ConnectionDriver>,
    inputs: Inputs<Message>,
    calls: CallId,
    answers: HashMap<CallId, Sender<CallResult>>,
    events: EventSink,
}

impl QueueDriver {
    /// Does what [`QueueEngine`] and [`Watcher`] want, waits for inputs, and passes them on.
    async fn run(mut self) -> Result<(), Error> {
        loop {
            while let Some(output) = self.engine.output(now()) {
                if let QueueOutput::Stopped = output {
                    return Ok(());
                }
                self.perform(CALLS, output);
            }
            while let Some(output) = self.watcher.as_mut().and_then(|watcher| watcher.output(now())) {
                self.perform(WATCH, output);
            }
            let deadline = sooner(self.engine.deadline(), self.watcher.as_ref().map(Watcher::deadline));
            let incoming = self.inputs.wait(&mut self.connections, deadline).await;
            let now = now();
            if incoming.is_empty() {
                self.engine.input(now, QueueInput::Tick);
            }
            for it in incoming {
                let is_watch = matches!(it, Incoming::Connection(WATCH, _));
                let input = self.input(it);
                match &mut self.watcher {
                    Some(watcher) if is_watch => watcher.input(now, input),
                    _ => self.engine.input(now, input),
                }
            }
        }
    }

    fn perform(&mut self, connection: usize, output: QueueOutput) {
        let Some(connection) = self.connections.get_mut(connection) else { return };
        match output {
            QueueOutput::Connect(epoch) => connection.connect(epoch),
            QueueOutput::ConnectToStandby(epoch) => connection.connect_to_standby(epoch),
            QueueOutput::Disconnect => connection.disconnect(),
            QueueOutput::Execute(id, statement, lock_wait) => connection.execute(id, statement, lock_wait),
            QueueOutput::Answer(id, answer) => {
                if let Some(caller) = self.answers.remove(&id) {
                    // Fails when the caller has stopped waiting.
                    let _ = caller.try_send(answer);
                }
            }
            QueueOutput::Observe(event) => self.events.tell(event),
            QueueOutput::Stopped => debug_assert!(false, "the loop ends with it"),
        }
    }

    fn input(&mut self, incoming: Incoming<Message>) -> QueueInput {
        match incoming {
            Incoming::Connection(connection, ConnectionEvent::Connected(epoch, route)) => {
                if connection == CALLS {
                    self.engine.set_pooled(route.is_pooled());
                }
                QueueInput::Connected(epoch, route)
            }
            Incoming::Connection(_, ConnectionEvent::Lost(epoch, fault)) => QueueInput::Lost(epoch, fault),
            Incoming::Connection(_, ConnectionEvent::Reply(id, reply)) => QueueInput::Reply(id, reply),
            // Can't happen, because a queue doesn't listen.
            Incoming::Connection(_, ConnectionEvent::Notified(_)) => QueueInput::Tick,
            Incoming::Message((request, answer)) => {
                self.calls += 1;
                self.answers.insert(self.calls, answer);
                QueueInput::Call(self.calls, request)
            }
            Incoming::Closed => QueueInput::Closed,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_lite::future::block_on;

    use super::*;
    use crate::error::ErrorKind;

    #[test]
    fn a_lazy_queue_starts_its_thread_at_the_first_call_for_all_clones() {
        let database = Database::new("host=/nowhere user=nobody").unwrap();
        let queue = QueueHandle::lazy(database, QueueSettings::default(), Observers::default(), TraceHook::default());
        let has_thread = || queue.calls.lock().is_some();
        let clone = queue.clone();
        assert!(!has_thread());
        assert_eq!(block_on(clone.call(Request::Probe)).unwrap_err().kind(), ErrorKind::Unavailable);
        assert!(has_thread());
    }
}

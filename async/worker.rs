//! The worker that runs handlers as futures.

use std::fmt;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::thread::available_parallelism;

use async_channel::Receiver;
use futures_lite::Stream;
use futures_util::stream::FuturesUnordered;
use log::Level;

use crate::connection::database::Database;
use crate::driver::health::Health;
use crate::driver::stopping::{Releases, run_until};
use crate::driver::worker::{BlockingHandlers, Channels, WorkerMessage, start, vanished};
use crate::error::Error;
#[cfg(feature = "tracing")]
use crate::events::traces::Tracing;
use crate::handler::cancellation::CancellationToken;
use crate::handler::middleware::{AsyncMiddleware as Middleware, BlockingMiddleware};
use crate::handler::{AsyncBatchHandler, AsyncHandler, BlockingBatchHandler, BlockingHandler};
use crate::job::batch::Batch;
use crate::job::task::Task;
use crate::panic_boundary::{Contained, guarded, log_safely};
use crate::threads::inbox::Inbox;
use crate::threads::runner::BlockingRunner;
use crate::threads::runs::NewRun;
use crate::worker::builder::assemble;
use crate::worker::kinds::{Registry, Share};
use crate::worker::settings::Config;
use crate::worker::shutdown_report::ShutdownReport;
use crate::worker::{Input, Rules};

use super::batch_task::BatchTask;
use super::function::HandlerFn;
use super::runner::{AnyRunner, Runner};
use super::spawn::{BoxFuture, SlotTask, SpawnedRuns, Spawner, keeping};
use super::task::JobTask;

/// Claims jobs and runs their handlers as futures, up to `concurrency` at once. Blocking handlers run on threads.
///
/// ```no_run
/// # use venturi::r#async::prelude::*;
/// # #[derive(serde::Serialize, serde::Deserialize, Task)]
/// # #[task(kind = "send_email")]
/// # struct SendEmail;
/// # async fn send_email(_: SendEmail) {}
/// # async fn serve(stop_signal: impl Future) -> Result<(), venturi::Error> {
/// let worker = Worker::recommended(()).register_fn(send_email).spawner(tokio::spawn).build()?;
/// worker.run_until(stop_signal).await?;
/// # Ok(())
/// # }
/// ```
pub struct Worker<S = ()> {
    rules: Rules,
    database: Database,
    health: Health,
    handlers: AsyncHandlers<S>,
    blocking: Vec<Option<BlockingRunner<S>>>,
}

/// Sets up a [`Worker`]. `S` is the application's state. Every handler gets it by reference.
pub struct WorkerBuilder<S = ()> {
    config: Config,
    database: Option<Database>,
    registry: Registry<AnyRunner<S>>,
    state: Contained<S>,
    spawner: Contained<Spawner>,
}

/// The handlers that are futures.
struct AsyncHandlers<S> {
    /// By kind. `None` means that the kind's handler runs on threads.
    runners: Vec<Option<Runner<S>>>,
    state: Arc<Contained<S>>,
    /// `None` means that handlers run inside the `run` future.
    spawner: Contained<Spawner>,
}

impl<S: Send + Sync + 'static> Worker<S> {
    /// Sets up a worker whose handlers share `state`.
    pub fn builder(state: S) -> WorkerBuilder<S> {
        let cores = available_parallelism().map_or(1, usize::from);
        let (config, registry) = (Config::new(cores), Registry::new());
        WorkerBuilder { config, database: None, registry, state: Contained::new(state), spawner: Contained(None) }
    }

    /// As [`builder`](Self::builder), with the settings that most services need.
    ///
    /// | setting | here | with `builder` |
    /// |---|---|---|
    /// | [`concurrency`](WorkerBuilder::concurrency) | 16 | half the cores, up to 8 |
    /// | [`lease`](WorkerBuilder::lease) | 1 minute | 15 minutes |
    /// | [`shutdown_timeout`](WorkerBuilder::shutdown_timeout) | 20 seconds | 30 seconds |
    /// | [`backoff`](WorkerBuilder::backoff) | from 10 seconds, doubling up to an hour | from none up to 2 minutes |
    /// | [`backstop`](WorkerBuilder::backstop) | 60 failures in a row, or one to two days | 20 in all, or minutes |
    ///
    /// So the jobs of a killed worker return soon, and retries outlast an outage of a day. Each setting can still be
    /// changed, and those of a task go first. Finished jobs are kept.
    ///
    /// A job that pauses or stores a new step begins its attempts and its backoff anew, as with
    /// [`attempts_in_a_row`](crate::Task::attempts_in_a_row), unless its task has `attempts`.
    pub fn recommended(state: S) -> WorkerBuilder<S> {
        let mut builder = Self::builder(state);
        builder.config.set_recommended();
        builder
    }

    /// Runs jobs until `shutdown` is cancelled and all handlers have ended.
    ///
    /// Handlers run inside this future, concurrently on one thread. With a [`spawner`](WorkerBuilder::spawner) they run
    /// where it puts them. A thread of the worker's own renews the leases, so a busy executor loses none.
    ///
    /// A lost connection, a restarted server or a failed statement does not end it. It connects again and continues.
    ///
    /// After `shutdown` it claims no more jobs, and [`Context::is_cancelled`](crate::Context::is_cancelled) is true in
    /// running handlers. After [`shutdown_timeout`](WorkerBuilder::shutdown_timeout) it drops the futures that still
    /// run, and releases their jobs without a failure. It waits for started blocking handlers as long as they take.
    ///
    /// A future that never yields can't be dropped. After another [`abort_grace`](WorkerBuilder::abort_grace) the
    /// report lists its job as left claimed. Such a future can keep the process alive after this one has ended.
    /// `docs/reference/shutdown.md` says what to do.
    ///
    /// # Errors
    /// Only if waiting doesn't help. At the start: [`ErrorKind::Authentication`](crate::ErrorKind::Authentication),
    /// [`ErrorKind::Permission`](crate::ErrorKind::Permission), [`ErrorKind::Config`](crate::ErrorKind::Config) (there
    /// is no such database), [`ErrorKind::SchemaMissing`](crate::ErrorKind::SchemaMissing),
    /// [`ErrorKind::SchemaTooOld`](crate::ErrorKind::SchemaTooOld),
    /// [`ErrorKind::SchemaTooNew`](crate::ErrorKind::SchemaTooNew). Later:
    /// `SchemaTooNew` when a later release has migrated the schema, after a graceful shutdown,
    /// [`ErrorKind::Spawner`](crate::ErrorKind::Spawner) when the spawner throws all runs away,
    /// [`ErrorKind::Internal`](crate::ErrorKind::Internal) for a defect.
    ///
    /// # Cancellation
    /// To let running jobs finish, cancel `shutdown` and await the future, or call [`run_until`](Self::run_until).
    ///
    /// If you drop the future before it is first polled, nothing has happened. If you drop it later, its handlers are
    /// dropped, also spawned ones, and their jobs are released without a failure. The drop blocks until the server has
    /// taken the releases, because the process may end next. It waits 2 seconds at most, and never for a blocking
    /// handler. A warning names each job that is still claimed then. There is no report.
    ///
    /// After such a wait was in vain, the next workers that this thread drops wait 100 ms each.
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the argument has the wrong type.
    pub async fn run( // To stop at a signal or another future, call `run_until(future)`.
        self,
        shutdown: CancellationToken,
    ) -> Result<ShutdownReport, Error> {
        let Self { rules, database, health, handlers, blocking } = self;
        let blocking = BlockingHandlers { runners: blocking, state: Arc::clone(&handlers.state) };
        let channels = start(rules, database, blocking, health, shutdown)?;
        let mut worker_loop = WorkerLoop::new(handlers, channels);
        poll_fn(|cx| worker_loop.poll(cx)).await
    }

    /// As [`run`](Self::run), and the shutdown begins when `stop` is ready. Its output is ignored.
    ///
    /// Any future will do, such as the one for `with_graceful_shutdown` of axum, or `cancelled_owned()` of a token of
    /// tokio-util. The [first job](crate#a-first-job) has one that waits for SIGTERM and Ctrl-C.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_until(self, stop: impl Future) -> Result<ShutdownReport, Error> {
        run_until(stop, |shutdown| self.run(shutdown)).await
    }

    /// The health check of this worker, for probes such as those of Kubernetes. It sends no query.
    #[must_use]
    pub fn health(&self) -> Health {
        self.health.clone()
    }

    #[cfg(feature = "testing")]
    crate::testing::drained::drain_methods!(futures);
}

impl<S: Send + Sync + 'static> WorkerBuilder<S> {
    /// Lets the worker claim the jobs of a task, and run them with this function or closure.
    ///
    /// ```
    /// # use serde::{Deserialize, Serialize};
    /// use venturi::r#async::prelude::*;
    /// # #[derive(Serialize, Deserialize, Task)]
    /// # #[task(kind = "send_email")]
    /// # struct SendEmail { to: String }
    /// # struct Mailer;
    /// # impl Mailer { async fn send(&self, _: &str) -> std::io::Result<()> { Ok(()) } }
    ///
    /// async fn send_email(email: SendEmail, mailer: &Mailer) -> anyhow::Result<()> {
    ///     anyhow::ensure!(email.to.contains('@'), TaskError::permanent("not an address"));
    ///     Ok(mailer.send(&email.to).await?)
    /// }
    ///
    /// let builder = Worker::recommended(Mailer).register_fn(send_email);
    /// ```
    ///
    /// It takes these arguments, in this order:
    ///
    /// 1. The task, by value. Its type says which jobs are claimed.
    /// 2. Optionally the [`Context`](crate::Context), as `&mut Context` or `&Context`.
    /// 3. Optionally the state, by reference or as a clone. If the state is an `Arc<App>`, `&App` will do.
    ///
    /// It returns `()`, an [`Outcome`](crate::Outcome) or its task's [result](crate::Attaches),
    /// alone or in a `Result`. The error is a
    /// [`TaskError`](struct@crate::TaskError), a `Box<dyn Error>`, or any error that converts to
    /// the former, such as anyhow's. The job is then retried, unless the error or its cause is
    /// [permanent](crate::TaskError::permanent).
    ///
    /// An async function runs as a future. Each run gets a clone of an async closure, so let it capture an `Arc` for
    /// what runs share. **A function that is not async runs on a thread**, as with
    /// [`register_blocking`](Self::register_blocking), and inside the [`blocking_middleware`](Self::blocking_middleware).
    #[must_use]
    pub fn register_fn<T: Task, Form>(mut self, handler: impl HandlerFn<T, S, Form>) -> Self {
        let runner = handler.into_runner().0;
        let is_blocking = matches!(runner, AnyRunner::Thread(_));
        self.registry.add::<T>(runner, Share::Any, is_blocking);
        self
    }

    /// Lets the worker claim jobs of the kind `T::KIND`, and run them with `T`'s handler.
    #[must_use]
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the call has an argument.
    pub fn register<T: AsyncHandler<S>>(mut self) -> Self { // For a function or closure, call `register_fn`.
        self.registry.add::<T>(AnyRunner::Future(Runner::of_jobs::<T>()), Share::Any, false);
        self
    }

    /// As [`register`](Self::register), with at most `max` jobs of this kind at once. 0 counts as 1.
    ///
    /// Use it for a kind that needs a scarce resource. The limit holds for this worker alone.
    #[must_use]
    pub fn register_capped<T: AsyncHandler<S>>(mut self, max: usize) -> Self {
        self.registry.add::<T>(AnyRunner::Future(Runner::of_jobs::<T>()), Share::AtMost(max), false);
        self
    }

    /// As [`register`](Self::register), and keeps this many slots free for the kind. It can use the other slots, too.
    ///
    /// Use it for jobs that must not wait behind many others, such as receipts behind charges.
    ///
    /// ```
    /// # use venturi::r#async::{Handler, Worker};
    /// # fn example<Charge: Handler<()>, SendReceipt: Handler<()>>() {
    /// let worker = Worker::builder(()).concurrency(16).register::<Charge>().register_reserved::<SendReceipt>(4);
    /// # }
    /// ```
    #[must_use]
    pub fn register_reserved<T: AsyncHandler<S>>(mut self, slots: usize) -> Self {
        self.registry.add::<T>(AnyRunner::Future(Runner::of_jobs::<T>()), Share::AtLeast(slots), false);
        self
    }

    /// Lets the worker claim jobs of the kind `T::KIND`, and run many of them in one call of `T`'s batch handler.
    ///
    /// A batch takes one slot. Middleware surrounds the whole call, with its method for batches.
    #[must_use]
    pub fn register_batch<T: AsyncBatchHandler<S>>(mut self, batch: Batch) -> Self {
        self.registry.add::<T>(AnyRunner::Future(Runner::of_batches::<T>()), Share::Batches(batch), false);
        self
    }

    /// Lets the worker claim jobs of the kind `T::KIND`, and run them on threads with `T`'s blocking handler.
    ///
    /// Use it for work that blocks or computes for long. Threads are started when they are needed, up to `concurrency`.
    /// A blocking handler that has started is never aborted, and its job is never released. A shutdown waits for it as
    /// long as it takes.
    #[must_use]
    pub fn register_blocking<T: BlockingHandler<S>>(mut self) -> Self {
        self.registry.add::<T>(AnyRunner::Thread(BlockingRunner::of_jobs::<T>()), Share::Any, true);
        self
    }

    /// As [`register_blocking`](Self::register_blocking), with at most `max` jobs of this kind at once. 0 counts as 1.
    #[must_use]
    pub fn register_blocking_capped<T: BlockingHandler<S>>(mut self, max: usize) -> Self {
        self.registry.add::<T>(AnyRunner::Thread(BlockingRunner::of_jobs::<T>()), Share::AtMost(max), true);
        self
    }

    /// As [`register_blocking`](Self::register_blocking), and keeps this many slots free for the kind. It can use the other slots, too.
    #[must_use]
    pub fn register_blocking_reserved<T: BlockingHandler<S>>(mut self, slots: usize) -> Self {
        self.registry.add::<T>(AnyRunner::Thread(BlockingRunner::of_jobs::<T>()), Share::AtLeast(slots), true);
        self
    }

    /// As [`register_batch`](Self::register_batch), with a blocking handler as in [`register_blocking`](Self::register_blocking).
    #[must_use]
    pub fn register_blocking_batch<T: BlockingBatchHandler<S>>(mut self, batch: Batch) -> Self {
        self.registry.add::<T>(AnyRunner::Thread(BlockingRunner::of_batches::<T>()), Share::Batches(batch), true);
        self
    }

    /// Surrounds every run of a future with a layer of the application's. Default: none. See [`Middleware`].
    ///
    /// You may add several layers. The first one is the outermost.
    ///
    /// A handler that is not async runs on a thread, where no future can surround it. If the worker
    /// has such a handler, [`build`](Self::build) asks for a
    /// [`blocking_middleware`](Self::blocking_middleware) for each of these layers. Only `Tracing`
    /// surrounds both sorts of handler by itself.
    #[must_use]
    pub fn middleware(mut self, layer: impl Middleware) -> Self {
        #[cfg(feature = "tracing")]
        if let Some(tracing) = as_tracing(&layer) {
            self.config.layers.add_tracing(tracing);
            return self;
        }
        self.config.layers.add_async(layer);
        self
    }

    /// Surrounds every run of a blocking handler with a layer. Default: none. See [`BlockingMiddleware`].
    #[must_use]
    pub fn blocking_middleware(mut self, layer: impl BlockingMiddleware) -> Self {
        #[cfg(feature = "tracing")]
        if let Some(tracing) = as_tracing(&layer) {
            self.config.layers.add_tracing(tracing);
            return self;
        }
        self.config.layers.add_blocking(layer);
        self
    }

    crate::worker::builder::builder_setters!();

    /// Runs handlers in parallel on an executor. Default: they run inside the worker's `run` future, all on one thread.
    ///
    /// ```
    /// # use venturi::r#async::Worker;
    /// let on_tokio = Worker::builder(()).spawner(tokio::spawn);
    /// let on_smol = Worker::builder(()).spawner(smol::spawn);
    /// ```
    ///
    /// The spawner is any function that takes a [`BoxFuture`]. A closure that calls a method of the run must name that
    /// type: `|run: BoxFuture| tokio::spawn(run.in_current_span())`.
    ///
    /// The worker calls the spawner inside its `run` future, so functions that need the current executor work. It must
    /// not block. The worker keeps what it returns, and drops that when the run has ended.
    ///
    /// If the spawner panics or drops a future before its end, the job is released without a failure. If that happens
    /// to all runs of several claims in a row, the worker ends with
    /// [`ErrorKind::Spawner`](crate::ErrorKind::Spawner).
    #[must_use]
    pub fn spawner<R: Send + 'static>(mut self, spawner: impl Fn(BoxFuture) -> R + Send + Sync + 'static) -> Self {
        self.spawner = Contained::new(keeping(spawner));
        self
    }

    /// Checks the settings and makes the worker. It doesn't connect yet.
    ///
    /// # Errors
    /// [`ErrorKind::NoKinds`](crate::ErrorKind::NoKinds) when no task is registered.
    /// [`ErrorKind::DuplicateKind`](crate::ErrorKind::DuplicateKind) when `KIND` and `FORMERLY` of the types name a kind
    /// twice.
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when a setting is not valid, or when neither
    /// [`database`](Self::database) nor `DATABASE_URL` names a database.
    pub fn build(self) -> Result<Worker<S>, Error> {
        let Self { config, database, registry, state, spawner } = self;
        let (rules, database) = assemble(config, database, &registry.kinds)?;
        let hands = registry.into_runners().into_iter().map(|hand| match hand {
            AnyRunner::Future(runner) => (Some(runner), None),
            AnyRunner::Thread(runner) => (None, Some(runner)),
        });
        let (runners, blocking) = hands.unzip();
        Ok(Worker {
            rules,
            database,
            health: Health::new(),
            handlers: AsyncHandlers { runners, state: Arc::new(state), spawner },
            blocking,
        })
    }
}

#[cfg(feature = "tracing")]
fn as_tracing(layer: &dyn std::any::Any) -> Option<Tracing> {
    layer.downcast_ref().cloned()
}

/// `None` can't happen, because the engine starts only what is registered.
impl<S: Send + Sync + 'static> AsyncHandlers<S> {
    fn task(&self, new_run: NewRun, inbox: &Inbox) -> Option<SlotTask> {
        let NewRun { start, worker, gate } = new_run;
        let Some(Runner::Job(runner)) = self.runners.get(start.kind)? else { return None };
        let starts = start.report_start.then(|| (start.id, inbox.clone()));
        let report_guard = worker.report_guard.clone();
        let run = runner(start.job, worker, Arc::clone(&self.state));
        Some(SlotTask::Left(JobTask::new(run, gate, starts, report_guard)))
    }

    fn batch_task(&self, runs: Vec<NewRun>, inbox: &Inbox) -> Option<SlotTask> {
        let &Some(Runner::Batch(runner)) = self.runners.get(runs.first()?.start.kind)? else { return None };
        let state = Arc::clone(&self.state);
        Some(SlotTask::Right(BatchTask::new(runs, inbox.clone(), Box::new(move |runs| runner(runs, state)))))
    }
}

/// The part of a worker that runs inside its `run` future.
struct WorkerLoop<S> {
    handlers: AsyncHandlers<S>,
    messages: Pin<Box<Receiver<WorkerMessage>>>,
    inbox: Inbox,
    /// The handlers that run here, because there is no spawner.
    local: FuturesUnordered<SlotTask>,
    spawned: SpawnedRuns,
    releases: Releases,
}

impl<S: Send + Sync + 'static> WorkerLoop<S> {
    fn new(handlers: AsyncHandlers<S>, channels: Channels) -> Self {
        let Channels { inbox, messages, releases } = channels;
        let (local, spawned) = (FuturesUnordered::new(), SpawnedRuns::default());
        Self { handlers, messages: Box::pin(messages), inbox, local, spawned, releases }
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Result<ShutdownReport, Error>> {
        loop {
            match self.messages.as_mut().poll_next(cx) {
                Poll::Ready(Some(WorkerMessage::Start(new_runs))) => {
                    new_runs.into_iter().for_each(|new_run| self.start(self.handlers.task(new_run, &self.inbox)))
                }
                Poll::Ready(Some(WorkerMessage::StartBatch(runs))) => {
                    self.start(self.handlers.batch_task(runs, &self.inbox))
                }
                Poll::Ready(Some(WorkerMessage::Stopped(result))) => return Poll::Ready(result),
                Poll::Ready(None) => return Poll::Ready(Err(vanished())),
                Poll::Pending => break,
            }
        }
        while let Poll::Ready(Some(())) = Pin::new(&mut self.local).poll_next(cx) {}
        Poll::Pending
    }

    fn start(&mut self, task: Option<SlotTask>) {
        let Some(task) = task else { return };
        let Some(spawner) = &self.handlers.spawner.0 else {
            self.local.push(task);
            return;
        };
        let run = self.spawned.add(task);
        // If it panics, the task is dropped, and reports itself as discarded.
        if let Err(panic) = guarded(|| spawner(run)) {
            log_safely(Level::Error, format_args!("the spawner {panic}"));
        }
    }
}

impl<S> Drop for WorkerLoop<S> {
    fn drop(&mut self) {
        // Sent first, so that the engine doesn't blame the spawner for the runs that are dropped below. After a regular
        // end, it has no effect.
        self.inbox.send(Input::Abandoned);
        self.local.clear();
        // Drop the runs that are still in the channel. Otherwise the engine would wait for their reports.
        self.messages.close();
        while self.messages.try_recv().is_ok() {}
        self.releases.wait(|| self.spawned.drop_all());
    }
}

impl<S> fmt::Debug for Worker<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worker").field("rules", &self.rules).field("database", &self.database).finish_non_exhaustive()
    }
}

impl<S> fmt::Debug for WorkerBuilder<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WorkerBuilder")
            .field("config", &self.config)
            .field("database", &self.database)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;

//! The worker that runs handlers on threads.

use std::fmt;
use std::num::NonZero;
use std::sync::Arc;
use std::thread::available_parallelism;

use crate::connection::database::Database;
use crate::driver::block_on;
use crate::driver::health::Health;
use crate::driver::stopping::run_until;
use crate::driver::worker::{BlockingHandlers, run_on_threads};
use crate::error::Error;
use crate::handler::cancellation::CancellationToken;
use crate::handler::middleware::BlockingMiddleware as Middleware;
use crate::handler::{BlockingBatchHandler, BlockingHandler};
use crate::job::batch::Batch;
use crate::job::task::Task;
use crate::panic_boundary::Contained;
use crate::threads::runner::BlockingRunner;
use crate::worker::kinds::{Registry, Share};
use crate::worker::settings::Config;
use crate::worker::shutdown_report::ShutdownReport;
use crate::worker::{Rules, builder};

use super::function::HandlerFn;

/// Claims jobs and runs each on a thread, up to `concurrency` at once.
///
/// `S` is the application's state. Every handler gets it by reference.
///
/// A worker has two connections, and a third one if it is busy and has 128 slots or more. The thread `venturi-worker`
/// serves them. Handlers run on the threads `venturi-handler-1` and so on, which are started when they are needed.
/// Observers are called on `venturi-observer`.
pub struct Worker<S = ()> {
    rules: Rules,
    database: Database,
    health: Health,
    handlers: BlockingHandlers<S>,
}

impl<S: Send + Sync + 'static> Worker<S> {
    /// Sets up a worker whose handlers share `state`.
    ///
    /// ```no_run
    /// # use venturi::CancellationToken;
    /// # use venturi::blocking::{Handler, Worker};
    /// # fn example<Resize: Handler<String>>() -> anyhow::Result<()> {
    /// let shutdown = CancellationToken::new();
    /// let token = shutdown.clone();
    /// ctrlc::set_handler(move || token.cancel())?; // its feature `termination` adds SIGTERM
    /// let worker = Worker::builder("images/".to_owned()).register_capped::<Resize>(2).build()?;
    /// worker.run(shutdown)?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn builder(state: S) -> WorkerBuilder<S> {
        let cores = available_parallelism().map_or(1, NonZero::get);
        let state = Contained::new(state);
        WorkerBuilder { state, config: Config::new(cores), database: None, registry: Registry::new() }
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

    /// Runs jobs until `shutdown` is cancelled and all handlers have ended. Blocks the calling thread.
    ///
    /// A lost connection, a restarted server or a failed statement does not end it. It connects again and continues.
    ///
    /// After `shutdown` it claims no more jobs, and [`Context::is_cancelled`](crate::Context::is_cancelled) is true in
    /// running handlers. After [`shutdown_timeout`](WorkerBuilder::shutdown_timeout) it releases the jobs whose
    /// handlers have not started. It waits for started handlers as long as they take, because a thread can't be
    /// stopped. Meanwhile it renews their leases, so no other worker runs their jobs.
    ///
    /// If no handler runs, it returns within half a second. If the server doesn't reply, it returns 5 seconds after
    /// the `shutdown_timeout`, and the report names the jobs whose results could not be stored.
    ///
    /// # Errors
    /// Only if waiting doesn't help. At the start: [`ErrorKind::Config`](crate::ErrorKind::Config),
    /// [`ErrorKind::Authentication`](crate::ErrorKind::Authentication),
    /// [`ErrorKind::Permission`](crate::ErrorKind::Permission),
    /// [`ErrorKind::SchemaMissing`](crate::ErrorKind::SchemaMissing),
    /// [`ErrorKind::SchemaTooOld`](crate::ErrorKind::SchemaTooOld) or
    /// [`ErrorKind::SchemaTooNew`](crate::ErrorKind::SchemaTooNew). Later:
    /// `SchemaTooNew` when a later release has migrated the schema, after a graceful shutdown. Or
    /// [`ErrorKind::Internal`](crate::ErrorKind::Internal) for a defect in venturi. Then running handlers are
    /// cancelled, and it doesn't wait for them.
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the argument has the wrong type.
    pub fn run( // Pass `CancellationToken::new()`, and cancel a clone of it to stop. For a future, call `run_until`.
        self,
        shutdown: CancellationToken,
    ) -> Result<ShutdownReport, Error> {
        block_on(self.work(shutdown))
    }

    /// As [`run`](Self::run), and the shutdown begins when `stop` is ready. Its output is ignored.
    ///
    /// The calling thread polls `stop`, so that future must not need an executor. Those of channels and tokens don't.
    /// A panic of `stop` begins the shutdown, too, but this call then doesn't wait for its end.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub fn run_until(self, stop: impl Future) -> Result<ShutdownReport, Error> {
        block_on(run_until(stop, |shutdown| self.work(shutdown)))
    }

    fn work(self, shutdown: CancellationToken) -> impl Future<Output = Result<ShutdownReport, Error>> {
        let Self { rules, database, health, handlers } = self;
        run_on_threads(rules, database, handlers, health, shutdown)
    }

    /// The health check of this worker, for probes such as those of Kubernetes. It sends no query.
    #[must_use]
    pub fn health(&self) -> Health {
        self.health.clone()
    }

    #[cfg(feature = "testing")]
    crate::testing::drained::drain_methods!(threads);
}

impl<S> fmt::Debug for Worker<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Worker")
            .field("name", &self.rules.worker)
            .field("database", &self.database)
            .field("config", &self.rules.config)
            .field("kinds", &self.rules.kinds)
            .finish_non_exhaustive()
    }
}

/// Sets up a [`Worker`]. [`Worker::builder`] returns it.
pub struct WorkerBuilder<S = ()> {
    state: Contained<S>,
    config: Config,
    database: Option<Database>,
    registry: Registry<BlockingRunner<S>>,
}

impl<S: Send + Sync + 'static> WorkerBuilder<S> {
    /// Lets the worker claim the jobs of a task, and run them with this function or closure.
    ///
    /// ```
    /// # use serde::{Deserialize, Serialize};
    /// use venturi::blocking::prelude::*;
    /// # #[derive(Serialize, Deserialize, Task)]
    /// # #[task(kind = "send_email")]
    /// # struct SendEmail { to: String }
    /// # struct Mailer;
    /// # impl Mailer { fn send(&self, _: &str) -> std::io::Result<()> { Ok(()) } }
    ///
    /// fn send_email(email: SendEmail, mailer: &Mailer) -> anyhow::Result<()> {
    ///     anyhow::ensure!(email.to.contains('@'), TaskError::permanent("not an address"));
    ///     Ok(mailer.send(&email.to)?)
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
    #[must_use]
    pub fn register_fn<T: Task, Form>(mut self, handler: impl HandlerFn<T, S, Form>) -> Self {
        self.registry.add::<T>(handler.into_runner().0, Share::Any, true);
        self
    }

    /// Lets the worker claim jobs of the kind `T::KIND`, and run them with `T`'s handler.
    #[must_use]
    #[rustfmt::skip] // The compiler quotes the next line, with its comment, if the call has an argument.
    pub fn register<T: BlockingHandler<S>>(mut self) -> Self { // For a function or closure, call `register_fn`.
        self.registry.add::<T>(BlockingRunner::of_jobs::<T>(), Share::Any, true);
        self
    }

    /// As [`register`](Self::register), with at most `max` jobs of this kind at once. 0 counts as 1.
    ///
    /// Use it for a kind that needs a scarce resource. The limit holds for this worker alone.
    #[must_use]
    pub fn register_capped<T: BlockingHandler<S>>(mut self, max: usize) -> Self {
        self.registry.add::<T>(BlockingRunner::of_jobs::<T>(), Share::AtMost(max), true);
        self
    }

    /// As [`register`](Self::register), and keeps this many slots free for the kind. It can use the other slots, too.
    ///
    /// Use it for jobs that must not wait behind many others, such as receipts behind charges.
    ///
    /// ```
    /// # use venturi::blocking::{Handler, Worker};
    /// # fn example<Charge: Handler<()>, SendReceipt: Handler<()>>() {
    /// let worker = Worker::builder(()).concurrency(16).register::<Charge>().register_reserved::<SendReceipt>(4);
    /// # }
    /// ```
    #[must_use]
    pub fn register_reserved<T: BlockingHandler<S>>(mut self, slots: usize) -> Self {
        self.registry.add::<T>(BlockingRunner::of_jobs::<T>(), Share::AtLeast(slots), true);
        self
    }

    /// Lets the worker claim jobs of the kind `T::KIND`, and run many of them in one call of `T`'s batch handler.
    ///
    /// A batch takes one slot. Middleware surrounds the whole call, with its method for batches.
    #[must_use]
    pub fn register_batch<T: BlockingBatchHandler<S>>(mut self, batch: Batch) -> Self {
        self.registry.add::<T>(BlockingRunner::of_batches::<T>(), Share::Batches(batch), true);
        self
    }

    /// Surrounds every run with a layer of the application's. Default: none. See [`Middleware`].
    ///
    /// You may add several layers. The first one is the outermost.
    #[must_use]
    pub fn middleware(mut self, layer: impl Middleware) -> Self {
        self.config.layers.add_blocking(layer);
        self
    }

    builder::builder_setters!();

    /// Checks the settings and makes the worker. It doesn't connect yet.
    ///
    /// # Errors
    /// [`ErrorKind::NoKinds`](crate::ErrorKind::NoKinds) when no task is registered.
    /// [`ErrorKind::DuplicateKind`](crate::ErrorKind::DuplicateKind) when `KIND` and `FORMERLY` of the types name a kind
    /// twice.
    /// [`ErrorKind::Config`](crate::ErrorKind::Config) when a setting is not valid, or when neither
    /// [`database`](Self::database) nor `DATABASE_URL` names a database.
    pub fn build(self) -> Result<Worker<S>, Error> {
        let Self { state, config, database, registry } = self;
        let (rules, database) = builder::assemble(config, database, &registry.kinds)?;
        let runners = registry.into_runners().into_iter().map(Some).collect();
        Ok(Worker {
            rules,
            database,
            health: Health::new(),
            handlers: BlockingHandlers { runners, state: Arc::new(state) },
        })
    }
}

impl<S> fmt::Debug for WorkerBuilder<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WorkerBuilder")
            .field("database", &self.database)
            .field("config", &self.config)
            .finish_non_exhaustive()
    }
}

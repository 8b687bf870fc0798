//! Middleware: layers of the application that surround each run of a worker.

pub(crate) mod batches;
#[cfg(feature = "driver")]
pub(crate) mod coverage;

use std::fmt;
#[cfg(feature = "async")]
use std::future::poll_fn;
#[cfg(feature = "async")]
use std::pin::Pin;
use std::sync::Arc;
use std::time::SystemTime;

use crate::handler::cancellation::CancellationToken;
use crate::handler::outcome::{Outcome, TaskError};
use crate::job::claimed::JobFacts;
use crate::job::id::JobId;
use crate::job::task::Priority;
#[cfg(feature = "async")]
use crate::panic_boundary::GuardedFuture;
use crate::panic_boundary::{Contained, guarded};

#[cfg(feature = "async")]
use batches::AsyncBatchNext;
#[cfg(feature = "driver")]
use batches::{BatchInfo, BlockingBatchNext};
#[cfg(feature = "driver")]
use coverage::Coverage;

/// One run of a job, as middleware sees it.
#[derive(Clone, Debug)]
pub struct RunInfo<'a> {
    facts: JobFacts,
    worker: Arc<str>,
    payload: &'a str,
    #[cfg_attr(not(feature = "tracing"), allow(dead_code, reason = "only a span asks why its run was stopped"))]
    pub(crate) token: CancellationToken,
}

impl<'a> RunInfo<'a> {
    pub(crate) fn new(facts: &JobFacts, worker: &Arc<str>, payload: &'a str, token: CancellationToken) -> Self {
        Self { facts: facts.clone(), worker: Arc::clone(worker), payload, token }
    }

    /// The job ID.
    #[must_use]
    pub fn job_id(&self) -> JobId {
        self.facts.id.job_id()
    }

    /// The kind of the job.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        self.facts.kind
    }

    /// The number of this run. The first run has 1.
    #[must_use]
    pub fn run_count(&self) -> u32 {
        self.facts.id.run_count()
    }

    /// The number of failures before this run.
    #[must_use]
    pub fn failure_count(&self) -> u32 {
        self.facts.failures()
    }

    /// The priority of the job.
    #[must_use]
    pub fn priority(&self) -> Priority {
        self.facts.priority
    }

    /// When the job was enqueued, by the database's clock.
    #[must_use]
    pub fn created_at(&self) -> SystemTime {
        self.facts.created_at
    }

    /// When the job became due for this run, by the database's clock.
    #[must_use]
    pub fn due_at(&self) -> SystemTime {
        self.facts.visible_at
    }

    /// The trace context that the job was enqueued with. See [`Submit::trace`](crate::Submit::trace).
    #[must_use]
    pub fn trace(&self) -> Option<&str> {
        self.facts.trace.as_deref()
    }

    /// The name of the worker, as in the column `claimed_by`. Unless you chose one, it is `host:pid:suffix`.
    #[must_use]
    pub fn worker(&self) -> &str {
        &self.worker
    }

    /// The payload as JSON text. Use it for data that all tasks of your application have, such as a tenant.
    #[must_use]
    pub fn payload(&self) -> &str {
        self.payload
    }
}

/// A layer around each run of a blocking handler. Use one for tracing, tenants, error reports or limits.
///
/// Give layers to the builder of a worker. A closure can be a layer, too, unless the worker has a
/// batch handler. The first layer is the outermost. A layer is called on the handler's thread,
/// after the job was decoded and before the result is stored. If a job does not decode, no layer is
/// called.
///
/// The worker treats the layer's result like a result of the handler. So a layer may return the handler's result,
/// replace it, or not call the handler at all. If the handler or an inner layer panics, the outer layers get an error,
/// and [`TaskError::is_panic`] is `true`. If they return it, the worker's panic policy applies.
///
/// ```
/// use venturi::blocking::Next;
/// use venturi::work::RunInfo;
/// use venturi::{Outcome, TaskError};
///
/// let reporting = |run: &RunInfo<'_>, next: Next<'_>| {
///     let result = next.run();
///     if let Err(error) = &result {
///         eprintln!("job {} ({}), run {}: {error}", run.job_id(), run.kind(), run.run_count());
///     }
///     result
/// };
/// # fn layer(_: impl venturi::blocking::Middleware) {}
/// # layer(reporting);
/// ```
#[cfg(feature = "driver")]
pub trait BlockingMiddleware: Send + Sync + 'static {
    /// Surrounds one run. Call `next.run()` to run the handler.
    ///
    /// # Errors
    /// The error that the run ends with.
    fn around(&self, run: &RunInfo<'_>, next: BlockingNext<'_>) -> Result<Outcome, TaskError>;

    /// Surrounds one call of a batch handler, which [`around`](Self::around) does not see. The default only runs the handler.
    ///
    /// # Errors
    /// The error of the whole call. The jobs that the handler has ended keep their outcomes.
    fn around_batch(&self, _batch: &BatchInfo<'_>, next: BlockingBatchNext<'_>) -> Result<(), TaskError> {
        next.run()
    }

    #[doc(hidden)]
    fn may_see_batches(&self) -> bool {
        true
    }
}

#[cfg(feature = "driver")]
impl<F> BlockingMiddleware for F
where
    F: Fn(&RunInfo<'_>, BlockingNext<'_>) -> Result<Outcome, TaskError> + Send + Sync + 'static,
{
    fn around(&self, run: &RunInfo<'_>, next: BlockingNext<'_>) -> Result<Outcome, TaskError> {
        self(run, next)
    }

    fn may_see_batches(&self) -> bool {
        false
    }
}

/// Contained, because layers may be dropped late and together. A panic in one `drop` must not disturb the others.
#[cfg(feature = "driver")]
impl<M: BlockingMiddleware> BlockingMiddleware for Contained<M> {
    fn around(&self, run: &RunInfo<'_>, next: BlockingNext<'_>) -> Result<Outcome, TaskError> {
        match &self.0 {
            Some(layer) => layer.around(run, next),
            None => next.run(),
        }
    }

    fn around_batch(&self, batch: &BatchInfo<'_>, next: BlockingBatchNext<'_>) -> Result<(), TaskError> {
        match &self.0 {
            Some(layer) => layer.around_batch(batch, next),
            None => next.run(),
        }
    }
}

/// The inner layers and the handler.
#[cfg(feature = "driver")]
#[must_use = "the handler is not run unless `run` is called"]
pub struct BlockingNext<'a> {
    run: &'a RunInfo<'a>,
    layers: &'a [Arc<dyn BlockingMiddleware>],
    handler: Box<dyn FnOnce() -> Result<Outcome, TaskError> + 'a>,
}

#[cfg(feature = "driver")]
impl<'a> BlockingNext<'a> {
    pub(crate) fn new(
        run: &'a RunInfo<'a>,
        layers: &'a Layers,
        handler: impl FnOnce() -> Result<Outcome, TaskError> + 'a,
    ) -> Self {
        Self { run, layers: &layers.0.blocking, handler: Box::new(handler) }
    }

    /// Runs the inner layers and the handler on this thread. It never panics. A panic is returned as an error.
    ///
    /// # Errors
    /// The error of the handler or of an inner layer. See [`TaskError::is_panic`].
    pub fn run(self) -> Result<Outcome, TaskError> {
        let Self { run, layers, handler } = self;
        unpanicked(match layers.split_first() {
            None => guarded(handler),
            Some((first, layers)) => guarded(|| first.around(run, Self { run, layers, handler })),
        })
    }
}

#[cfg(feature = "driver")]
impl fmt::Debug for BlockingNext<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Next").field("layers", &self.layers.len()).finish_non_exhaustive()
    }
}

/// A layer around each run of an async handler. Use one for tracing, tenants, error reports or limits.
///
/// Give layers to the builder of a worker. The first layer is the outermost. Its future is polled where the handler's
/// future is polled, after the job was decoded and before the result is stored. If a job does not decode, no layer is
/// called.
///
/// The worker treats the layer's result like a result of the handler. So a layer may return the handler's result,
/// replace it, or not call the handler at all. If the handler or an inner layer panics, the outer layers get an error,
/// and [`TaskError::is_panic`] is `true`. If they return it, the worker's panic policy applies.
///
/// # Cancellation
/// When a run is dropped, the futures of its layers are dropped, too, the outermost first. If a layer has to clean up,
/// do it in the `Drop` of a value that its future holds.
///
/// ```
/// use venturi::r#async::{Middleware, Next};
/// use venturi::work::RunInfo;
/// use venturi::{Outcome, TaskError};
///
/// struct Reporting;
///
/// impl Middleware for Reporting {
///     async fn around(&self, run: &RunInfo<'_>, next: Next<'_>) -> Result<Outcome, TaskError> {
///         let result = next.run().await;
///         if let Err(error) = &result {
///             eprintln!("job {} ({}), run {}: {error}", run.job_id(), run.kind(), run.run_count());
///         }
///         result
///     }
/// }
/// ```
#[cfg(feature = "async")]
pub trait AsyncMiddleware: Send + Sync + 'static {
    /// Surrounds one run. Call `next.run()` to run the handler.
    ///
    /// # Errors
    /// The error that the run ends with.
    fn around(&self, run: &RunInfo<'_>, next: AsyncNext<'_>)
    -> impl Future<Output = Result<Outcome, TaskError>> + Send;

    /// Surrounds one call of a batch handler, which [`around`](Self::around) does not see. If a
    /// worker has such a handler, its `build` refuses a layer without this method.
    ///
    /// # Errors
    /// The error of the whole call. The jobs that the handler has ended keep their outcomes.
    fn around_batch(
        &self,
        _batch: &BatchInfo<'_>,
        next: AsyncBatchNext<'_>,
    ) -> impl Future<Output = Result<(), TaskError>> + Send {
        coverage::without_layer(next)
    }
}

/// The inner layers and the handler.
#[cfg(feature = "async")]
#[must_use = "the handler is not run unless `run` is called"]
pub struct AsyncNext<'a> {
    run: &'a RunInfo<'a>,
    layers: &'a [Arc<dyn BoxedMiddleware>],
    handler: BoxedRun<'a>,
}

/// The future of a handler, or of the layers around it.
#[cfg(feature = "async")]
type BoxedRun<'a, T = Outcome> = Pin<Box<dyn Future<Output = Result<T, TaskError>> + Send + 'a>>;

/// An [`AsyncMiddleware`] as a trait object.
#[cfg(feature = "async")]
trait BoxedMiddleware: Send + Sync {
    fn around<'a>(&'a self, run: &'a RunInfo<'a>, next: AsyncNext<'a>) -> BoxedRun<'a>;
    fn around_batch<'a>(&'a self, batch: &'a BatchInfo<'a>, next: AsyncBatchNext<'a>) -> BoxedRun<'a, ()>;
}

#[cfg(feature = "async")]
impl<M: AsyncMiddleware> BoxedMiddleware for Contained<M> {
    fn around<'a>(&'a self, run: &'a RunInfo<'a>, next: AsyncNext<'a>) -> BoxedRun<'a> {
        match &self.0 {
            Some(layer) => Box::pin(layer.around(run, next)),
            None => Box::pin(next.run()),
        }
    }

    fn around_batch<'a>(&'a self, batch: &'a BatchInfo<'a>, next: AsyncBatchNext<'a>) -> BoxedRun<'a, ()> {
        match &self.0 {
            Some(layer) => Box::pin(layer.around_batch(batch, next)),
            None => Box::pin(next.run()),
        }
    }
}

#[cfg(feature = "async")]
impl<'a> AsyncNext<'a> {
    /// `handler` must do nothing before it is polled. It must never panic, neither when it is polled nor when it is
    /// dropped.
    pub(crate) fn new(
        run: &'a RunInfo<'a>,
        layers: &'a Layers,
        handler: impl Future<Output = Result<Outcome, TaskError>> + Send + 'a,
    ) -> Self {
        Self { run, layers: &layers.0.asynchronous, handler: Box::pin(handler) }
    }

    /// Runs the inner layers and the handler. The future never panics, neither when it is polled nor when it is
    /// dropped. A panic is returned as an error.
    ///
    /// # Errors
    /// The error of the handler or of an inner layer. See [`TaskError::is_panic`].
    ///
    /// # Cancellation
    /// If you drop this future, the handler's future is dropped, too. The run continues until the layer returns.
    pub fn run(self) -> impl Future<Output = Result<Outcome, TaskError>> + Send + use<'a> {
        let Self { run, layers, handler } = self;
        match layers.split_first() {
            None => handler,
            Some((first, layers)) => {
                let next = Self { run, layers, handler };
                let mut layer = GuardedFuture::new(move || first.around(run, next));
                Box::pin(poll_fn(move |cx| Pin::new(&mut layer).poll(cx).map(unpanicked)))
            }
        }
    }
}

#[cfg(feature = "async")]
impl fmt::Debug for AsyncNext<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Next").field("layers", &self.layers.len()).finish_non_exhaustive()
    }
}

/// Turns a panic into an error for the layers.
pub(crate) fn unpanicked<T>(result: Result<Result<T, TaskError>, String>) -> Result<T, TaskError> {
    result.unwrap_or_else(|panic| Err(TaskError::panicked(panic)))
}

/// The layers of one worker, outermost first. Cheap to clone.
#[derive(Clone, Default)]
pub(crate) struct Layers(Arc<LayerLists>);

#[derive(Clone, Default)]
struct LayerLists {
    #[cfg(feature = "driver")]
    blocking: Vec<Arc<dyn BlockingMiddleware>>,
    #[cfg(feature = "async")]
    asynchronous: Vec<Arc<dyn BoxedMiddleware>>,
    #[cfg(feature = "driver")]
    coverage: Coverage,
    #[cfg(all(feature = "async", feature = "tracing"))]
    has_tracing: bool,
}

#[cfg(feature = "driver")]
impl Layers {
    pub(crate) fn add_blocking(&mut self, layer: impl BlockingMiddleware) {
        let lists = Arc::make_mut(&mut self.0);
        lists.coverage.add_blocking(&layer);
        lists.blocking.push(Arc::new(Contained::new(layer)));
    }

    #[cfg(feature = "async")]
    pub(crate) fn add_async<M: AsyncMiddleware>(&mut self, layer: M) {
        let lists = Arc::make_mut(&mut self.0);
        lists.coverage.add_async::<M>();
        lists.asynchronous.push(Arc::new(Contained::new(layer)));
    }

    /// Surrounds both sorts of handler. A second one is dropped, or each run would have two spans.
    #[cfg(all(feature = "async", feature = "tracing"))]
    pub(crate) fn add_tracing(&mut self, layer: impl AsyncMiddleware + BlockingMiddleware + Clone) {
        let lists = Arc::make_mut(&mut self.0);
        if !std::mem::replace(&mut lists.has_tracing, true) {
            lists.blocking.push(Arc::new(Contained::new(layer.clone())));
            lists.asynchronous.push(Arc::new(Contained::new(layer)));
        }
    }

    pub(crate) fn coverage(&self) -> &Coverage {
        &self.0.coverage
    }

    /// `true` when there is a layer for blocking handlers.
    pub(crate) fn surround_threads(&self) -> bool {
        !self.0.blocking.is_empty()
    }

    /// `true` when there is a layer for async handlers.
    #[cfg(feature = "async")]
    pub(crate) fn surround_futures(&self) -> bool {
        !self.0.asynchronous.is_empty()
    }
}

impl fmt::Debug for Layers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Layers").finish_non_exhaustive()
    }
}

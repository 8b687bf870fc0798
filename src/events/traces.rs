//! The middleware and observer for the `tracing` crate.

mod events;
#[cfg(feature = "driver")]
mod middleware;
pub(super) mod spans;

use std::fmt;
use std::sync::Arc;

use tracing::Span;

use crate::handler::middleware::RunInfo;
use crate::handler::middleware::batches::BatchInfo;

type OnStart = dyn Fn(&Span, &RunInfo<'_>) + Send + Sync;
type OnBatchStart = dyn Fn(&Span, &BatchInfo<'_>) + Send + Sync;

/// Creates a span for each run, and a tracing event for each [event](crate::Event). It is a middleware and an
/// [`Observer`](crate::Observer).
///
/// **Spans.** Give a clone to `middleware`. On an async worker it also surrounds the handlers that
/// are not async. Each handler then runs in a span named `run`, with the target `venturi::run`, the
/// level info, and the fields `kind`, `job`, `run`, `priority` and `worker`. When the handler ends,
/// the span gets `outcome` (`completed`, `paused`, `failed`, `panicked`, `timed_out`, `aborted` or
/// `dropped`) and `error`. Nothing is stored at this moment. The event `settled` later says how the
/// run was stored.
///
/// A span has no parent, even if the worker was started inside of a span. [`on_start`](Self::on_start) can give it one.
/// The span of a future is entered for each poll and for its drop. The fields `otel.*`, `messaging.*` and `error.type`
/// follow OpenTelemetry's conventions for messaging. `docs/reference/tracing.md` lists them.
///
/// A thread can't be stopped, so the span of a blocking handler shows its timeout only when the
/// handler returns. A task that a handler spawns needs its own instrumentation.
///
/// **Steps.** The work of a step runs in a span named `step`, with the fields `step`, `job`, `outcome` and `error`, and with
/// `attempt` in `step_with`. A step that is replayed from its stored result has no span.
///
/// **Batches.** A call of a batch handler runs in a span named `batch`, with the fields `kind`, `jobs` (their number) and `worker`. In the
/// end it gets `failed_jobs`, which counts the jobs with errors of their own, and `outcome` and `error` of the whole call.
///
/// **Events.** Give a clone to `observer`. Each event becomes a tracing event with the target `venturi::event` and the
/// fields of its log line. The log lines are still written, with the target `venturi`. If you collect log records as
/// tracing events, you need only one of the two.
///
/// Cheap to clone.
///
/// ```
/// use venturi::monitor::Tracing;
///
/// let tracing = Tracing::new();
/// // Worker::builder(app).middleware(tracing.clone()).observer(tracing)
/// # fn observer(_: impl venturi::monitor::Observer) {}
/// # observer(tracing);
/// ```
#[derive(Clone, Default)]
pub struct Tracing {
    on_start: Option<Arc<OnStart>>,
    on_batch_start: Option<Arc<OnBatchStart>>,
}

impl Tracing {
    /// Creates one without a function for [`on_start`](Self::on_start).
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Calls this function with the span of each run, before the span is entered. It can give the span a parent or a
    /// link.
    ///
    /// A second call replaces the function. If the function panics, the panic is logged, and the run continues.
    #[must_use]
    pub fn on_start(mut self, call: impl Fn(&Span, &RunInfo<'_>) + Send + Sync + 'static) -> Self {
        self.on_start = Some(Arc::new(call));
        self
    }

    /// As [`on_start`](Self::on_start), for the span of a batch. The function can add a link to the trace of each job.
    #[must_use]
    pub fn on_batch_start(mut self, call: impl Fn(&Span, &BatchInfo<'_>) + Send + Sync + 'static) -> Self {
        self.on_batch_start = Some(Arc::new(call));
        self
    }
}

impl fmt::Debug for Tracing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tracing").field("on_start", &self.on_start.is_some()).finish()
    }
}

//! Turns runs into spans, and events into events of the `tracing` crate.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use log::Level;
use log::kv::{self, Key, Source, Value, VisitSource};
use tracing::Span;
use tracing::field::Empty;

use crate::events::logging::EventFields;
use crate::events::observer::{Observed, Observer};
use crate::handler::middleware::RunInfo;
use crate::handler::middleware::batches::BatchInfo;
use crate::handler::outcome::{Outcome, TaskError};
use crate::panic_boundary::{guarded, log_safely};

type OnStart = dyn Fn(&Span, &RunInfo<'_>) + Send + Sync;
type OnBatchStart = dyn Fn(&Span, &BatchInfo<'_>) + Send + Sync;

/// Creates a span for each run, and a tracing event for each [event](crate::Event). It is a middleware and an
/// [`Observer`].
///
/// **Spans.** Give a clone to `middleware`. If an async worker has blocking handlers, give one to
/// `blocking_middleware`, too. Each handler then runs in a span named `run`, with the target `venturi::run`, the level
/// info, and the fields `kind`, `job`, `run`, `priority` and `worker`. When the handler ends, the span gets `outcome`
/// (`completed`, `paused`, `failed` or `panicked`) and `error`. Nothing is stored at this moment. The event `settled`
/// later says how the run was stored.
///
/// A span has no parent, even if the worker was started inside of a span. [`on_start`](Self::on_start) can give it one.
/// The span of a future is entered for each poll and for its drop. `otel.name`, `otel.kind` and `otel.status_code` help
/// programs that export spans to OpenTelemetry.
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
/// use venturi::Tracing;
///
/// let tracing = Tracing::new();
/// // Worker::builder(app).middleware(tracing.clone()).observer(tracing)
/// # fn observer(_: impl venturi::Observer) {}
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

    #[cfg(feature = "driver")]
    fn batch_span(&self, batch: &BatchInfo<'_>) -> Span {
        let span = tracing::info_span!(
            target: "venturi::run",
            parent: None,
            "batch",
            otel.name = batch.kind(),
            otel.kind = "consumer",
            otel.status_code = Empty,
            kind = batch.kind(),
            jobs = batch.runs().len(),
            worker = batch.runs().first().map(RunInfo::worker),
            failed_jobs = Empty,
            outcome = Empty,
            error = Empty,
        );
        if let Some(call) = &self.on_batch_start {
            if let Err(panic) = guarded(|| call(&span, batch)) {
                log_safely(Level::Error, format_args!("the function of Tracing::on_batch_start {panic}"));
            }
        }
        span
    }

    #[cfg(feature = "driver")]
    fn span(&self, run: &RunInfo<'_>) -> Span {
        let span = tracing::info_span!(
            target: "venturi::run",
            parent: None,
            "run",
            otel.name = run.kind(),
            otel.kind = "consumer",
            otel.status_code = Empty,
            kind = run.kind(),
            job = run.job_id().get(),
            run = run.run_count(),
            priority = run.priority().as_str(),
            worker = run.worker(),
            outcome = Empty,
            error = Empty,
        );
        if let Some(call) = &self.on_start {
            if let Err(panic) = guarded(|| call(&span, run)) {
                log_safely(Level::Error, format_args!("the function of Tracing::on_start {panic}"));
            }
        }
        span
    }
}

impl fmt::Debug for Tracing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tracing").field("on_start", &self.on_start.is_some()).finish()
    }
}

#[cfg(feature = "driver")]
impl crate::handler::middleware::BlockingMiddleware for Tracing {
    fn around(
        &self,
        run: &RunInfo<'_>,
        next: crate::handler::middleware::BlockingNext<'_>,
    ) -> Result<Outcome, TaskError> {
        let span = self.span(run);
        let result = span.in_scope(|| next.run());
        ended(&span, &result);
        result
    }

    fn around_batch(
        &self,
        batch: &BatchInfo<'_>,
        next: crate::handler::middleware::batches::BlockingBatchNext<'_>,
    ) -> Result<(), TaskError> {
        let span = self.batch_span(batch);
        let result = span.in_scope(|| next.run());
        batch_ended(&span, batch, &result);
        result
    }
}

#[cfg(feature = "async")]
impl crate::handler::middleware::AsyncMiddleware for Tracing {
    fn around(
        &self,
        run: &RunInfo<'_>,
        next: crate::handler::middleware::AsyncNext<'_>,
    ) -> impl Future<Output = Result<Outcome, TaskError>> + Send {
        in_span(self.span(run), next.run(), ended)
    }

    fn around_batch(
        &self,
        batch: &BatchInfo<'_>,
        next: crate::handler::middleware::batches::AsyncBatchNext<'_>,
    ) -> impl Future<Output = Result<(), TaskError>> + Send {
        in_span(self.batch_span(batch), next.run(), move |span, result| batch_ended(span, batch, result))
    }
}

#[cfg(feature = "async")]
fn in_span<F: Future>(span: Span, future: F, record: impl Fn(&Span, &F::Output)) -> impl Future<Output = F::Output> {
    let mut inside = Box::pin(tracing::Instrument::instrument(future, span.clone()));
    std::future::poll_fn(move |cx| {
        let polled = inside.as_mut().poll(cx);
        if let std::task::Poll::Ready(result) = &polled {
            record(&span, result);
        }
        polled
    })
}

#[cfg(feature = "driver")]
fn ended(span: &Span, result: &Result<Outcome, TaskError>) {
    match result {
        Ok(Outcome::Completed { .. }) => _ = span.record("outcome", "completed"),
        Ok(Outcome::Pause { .. }) => _ = span.record("outcome", "paused"),
        Err(error) => failed(span, error),
    }
}

#[cfg(feature = "driver")]
fn batch_ended(span: &Span, batch: &BatchInfo<'_>, result: &Result<(), TaskError>) {
    span.record("failed_jobs", batch.errors.lock().len());
    match result {
        Ok(()) => _ = span.record("outcome", "completed"),
        Err(error) if guarded(|| error.is_wait()) == Ok(true) => _ = span.record("outcome", "paused"),
        Err(error) => failed(span, error),
    }
}

/// The text of the error comes from the application's code, which may panic.
#[cfg(feature = "driver")]
fn failed(span: &Span, error: &TaskError) {
    span.record("outcome", if error.is_panic() { "panicked" } else { "failed" });
    span.record("otel.status_code", "ERROR");
    let text = guarded(|| error.to_string()).unwrap_or_else(|panic| format!("its text {panic}"));
    span.record("error", text.as_str());
}

/// The key-values of an event, as in its log record.
#[derive(Default)]
struct FieldValues<'a>(BTreeMap<String, Value<'a>>);

impl<'kvs> VisitSource<'kvs> for FieldValues<'kvs> {
    fn visit_pair(&mut self, key: Key<'kvs>, value: Value<'kvs>) -> Result<(), kv::Error> {
        self.0.insert(key.as_str().to_owned(), value);
        Ok(())
    }
}

impl FieldValues<'_> {
    fn text(&self, key: &str) -> Option<&str> {
        self.0.get(key)?.to_borrowed_str()
    }

    fn number(&self, key: &str) -> Option<i64> {
        self.0.get(key)?.to_i64()
    }

    fn seconds(&self, key: &str) -> Option<f64> {
        self.0.get(key)?.to_f64()
    }
}

/// Emits a tracing event. `tracing` needs the level and the field names at compile time, so this lists all fields of
/// all events.
macro_rules! tell {
    ($level:expr, $pairs:expr, $event:expr) => {
        tracing::event!(
            target: "venturi::event",
            $level,
            event = $pairs.text("event"),
            worker = $pairs.text("worker"),
            job = $pairs.number("job"),
            run = $pairs.number("run"),
            kind = $pairs.text("kind"),
            lane = $pairs.text("lane"),
            outcome = $pairs.text("outcome"),
            effect = $pairs.text("effect"),
            waited_seconds = $pairs.seconds("waited_seconds"),
            ran_seconds = $pairs.seconds("ran_seconds"),
            reason = $pairs.text("reason"),
            status = $pairs.text("status"),
            step = $pairs.text("step"),
            what = $pairs.text("what"),
            link = $pairs.text("link"),
            statement = $pairs.text("statement"),
            error = $pairs.text("error"),
            retry_in_seconds = $pairs.seconds("retry_in_seconds"),
            slots = $pairs.number("slots"),
            state = $pairs.text("state"),
            "async" = $pairs.number("async"),
            blocking = $pairs.number("blocking"),
            count = $pairs.number("count"),
            events = $pairs.number("events"),
            ready = $pairs.number("ready"),
            scheduled = $pairs.number("scheduled"),
            claimed = $pairs.number("claimed"),
            dead = $pairs.number("dead"),
            oldest_ready_seconds = $pairs.seconds("oldest_ready_seconds"),
            "{}",
            $event
        )
    };
}

impl Observer for Tracing {
    fn observe(&self, observed: &Observed<'_>) {
        let fields = EventFields(*observed);
        let mut pairs = FieldValues::default();
        if fields.visit(&mut pairs).is_err() {
            return; // `FieldValues` never fails.
        }
        match observed.event.level() {
            Level::Error => tell!(tracing::Level::ERROR, pairs, observed.event),
            Level::Warn => tell!(tracing::Level::WARN, pairs, observed.event),
            Level::Info => tell!(tracing::Level::INFO, pairs, observed.event),
            Level::Debug | Level::Trace => tell!(tracing::Level::DEBUG, pairs, observed.event),
        }
    }
}

#[cfg(test)]
mod tests;

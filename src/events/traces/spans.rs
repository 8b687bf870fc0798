//! The spans of runs, batches and steps, and how they end.

use tracing::Span;
use tracing::field::{Empty, display};

use crate::handler::cancellation::{CancelReason, CancellationToken};
use crate::handler::middleware::RunInfo;
use crate::handler::middleware::batches::BatchInfo;
use crate::handler::outcome::{Outcome, TaskError};
use crate::handler::steps::Step;
use crate::panic_boundary::guarded;

/// Creates a span with the fields that [`WorkSpan`] fills in at the end.
macro_rules! work_span {
    ($parent:expr, $name:literal, $($fields:tt)*) => {
        tracing::info_span!(
            target: "venturi::run",
            parent: $parent,
            $name,
            outcome = Empty,
            error = Empty,
            "error.type" = Empty,
            otel.status_code = Empty,
            otel.status_description = Empty,
            $($fields)*
        )
    };
}

/// Creates the span of a handler, by OpenTelemetry's conventions for messaging. They want these
/// attributes at its creation, because a sampler sees no later ones.
macro_rules! consumer_span {
    ($name:literal, $kind:expr, $($fields:tt)*) => {
        work_span!(
            None,
            $name,
            otel.name = format!("process {}", $kind).as_str(),
            otel.kind = "consumer",
            messaging.system = "venturi",
            messaging.operation.name = "process",
            "messaging.operation.type" = "process",
            messaging.destination.name = $kind,
            kind = $kind,
            $($fields)*
        )
    };
}

/// The span around some work of the application's. It also gets an outcome if the work panics or is dropped.
pub(crate) struct WorkSpan<'a> {
    pub(super) span: Span,
    scope: Scope<'a>,
    phase: WorkPhase,
}

#[derive(PartialEq)]
enum WorkPhase {
    Waiting,
    /// Inside `in_scope`. Only a panic drops the span in this phase.
    Executing,
    Ended,
}

/// The runs that the work belongs to.
enum Scope<'a> {
    Step(&'a CancellationToken),
    Run(&'a RunInfo<'a>),
    Batch(&'a BatchInfo<'a>),
}

/// OpenTelemetry would export an unsigned field as a string.
fn signed(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

impl<'a> WorkSpan<'a> {
    pub(super) fn of_run(run: &'a RunInfo<'_>) -> Self {
        let span = consumer_span!(
            "run",
            run.kind(),
            messaging.message.id = Empty,
            job = run.job_id().get(),
            run = i64::from(run.run_count()),
            priority = run.priority().as_str(),
            worker = run.worker(),
        );
        Self { span, scope: Scope::Run(run), phase: WorkPhase::Waiting }
    }

    pub(super) fn of_batch(batch: &'a BatchInfo<'_>) -> Self {
        let span = consumer_span!(
            "batch",
            batch.kind(),
            messaging.batch.message_count = Empty,
            jobs = signed(batch.runs().len()),
            worker = batch.runs().first().map(RunInfo::worker),
            failed_jobs = Empty,
        );
        Self { span, scope: Scope::Batch(batch), phase: WorkPhase::Waiting }
    }

    /// Outside of any span a step gets none, because each step would begin a trace of its own.
    pub(crate) fn of_step(step: &'a Step, attempt: Option<u32>) -> Self {
        let parent = Span::current();
        let span = if parent.is_disabled() {
            Span::none()
        } else {
            work_span!(
                &parent,
                "step",
                otel.name = format!("step {}", step.name).as_str(),
                step = &*step.name,
                job = step.job(),
                attempt = attempt.map(i64::from),
            )
        };
        Self { span, scope: Scope::Step(step.token()), phase: WorkPhase::Waiting }
    }

    pub(crate) fn in_scope<T>(&mut self, work: impl FnOnce() -> T) -> T {
        self.phase = WorkPhase::Executing;
        let returned = self.span.in_scope(work);
        self.phase = WorkPhase::Waiting;
        returned
    }

    pub(super) fn end_run(&mut self, result: &Result<Outcome, TaskError>) {
        self.record(result.as_ref().map(|outcome| match outcome {
            Outcome::Completed { .. } => "completed",
            Outcome::Pause { .. } => "paused",
        }));
    }

    pub(super) fn end_batch(&mut self, batch: &BatchInfo<'_>, result: &Result<(), TaskError>) {
        let failed_jobs = batch.errors.lock().len();
        self.span.record("failed_jobs", signed(failed_jobs));
        self.end(result);
    }

    pub(crate) fn end<T>(&mut self, result: &Result<T, TaskError>) {
        self.record(result.as_ref().map(|_| "completed"));
    }

    /// The text of an error comes from the application's code, which may panic.
    fn record(&mut self, result: Result<&str, &TaskError>) {
        self.phase = WorkPhase::Ended;
        if self.span.is_disabled() {
            return;
        }
        match result {
            // A thread can't be stopped, so it may return anything after its timeout was stored.
            _ if self.scope.cancel_reason() == Some(CancelReason::TimedOut) => self.record_timeout(),
            Ok(outcome) => self.record_outcome(outcome),
            Err(error) if guarded(|| error.is_wait()) == Ok(true) => self.record_outcome("paused"),
            Err(error) => {
                let text = guarded(|| error.to_string()).unwrap_or_else(|panic| format!("its text {panic}"));
                self.record_error(if error.is_panic() { "panicked" } else { "failed" }, &text);
            }
        }
    }

    fn record_unfinished(&self) {
        match self.scope.cancel_reason() {
            _ if self.phase == WorkPhase::Executing => self.record_error("panicked", "panicked"),
            Some(CancelReason::TimedOut) => self.record_timeout(),
            Some(reason) => self.record_error("aborted", &format!("aborted: {reason}")),
            // A handler may drop a step on purpose, as `select!` does.
            None => self.record_outcome("dropped"),
        }
    }

    fn record_timeout(&self) {
        self.record_error("timed_out", "the run has reached its timeout");
    }

    fn record_error(&self, outcome: &str, text: &str) {
        self.record_outcome(outcome);
        self.span.record("error", text);
        self.span.record("error.type", outcome);
        self.span.record("otel.status_code", "ERROR");
        self.span.record("otel.status_description", text);
    }

    fn record_outcome(&self, outcome: &str) {
        self.span.record("outcome", outcome);
        // No sampler needs these. With an earlier value, each log line of the handler would have
        // them.
        match self.scope {
            Scope::Step(_) => {}
            Scope::Run(run) => _ = self.span.record("messaging.message.id", display(run.job_id())),
            Scope::Batch(batch) => _ = self.span.record("messaging.batch.message_count", signed(batch.runs().len())),
        }
    }
}

impl Drop for WorkSpan<'_> {
    fn drop(&mut self) {
        if self.phase != WorkPhase::Ended {
            // Guarded, because the subscriber is the application's code, and a panic may be unwinding.
            let _ = guarded(|| self.record_unfinished());
        }
    }
}

impl Scope<'_> {
    /// In a batch a timeout takes precedence, because it concerns the whole call.
    fn cancel_reason(&self) -> Option<CancelReason> {
        match self {
            Self::Step(token) => token.reason(),
            Self::Run(run) => run.token.reason(),
            Self::Batch(batch) => batch
                .runs()
                .iter()
                .filter_map(|run| run.token.reason())
                .max_by_key(|reason| *reason == CancelReason::TimedOut),
        }
    }
}

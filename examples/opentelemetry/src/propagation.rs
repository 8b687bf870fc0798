//! The two functions that connect venturi with OpenTelemetry. Copy them into your application.

use std::collections::HashMap;

use opentelemetry::propagation::TextMapPropagator;
use opentelemetry::trace::TraceContextExt;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use tracing::Span;
use tracing_opentelemetry::OpenTelemetrySpanExt;
use venturi::work::RunInfo;

const HEADER: &str = "traceparent";

/// The context of the current span, in the format of W3C.
pub fn current_trace() -> Option<String> {
    let mut carrier = HashMap::new();
    TraceContextPropagator::new().inject_context(&Span::current().context(), &mut carrier);
    carrier.remove(HEADER)
}

/// Makes the first run a child of the span that enqueued the job. Later runs and delayed jobs only link to that span, because they
/// could stretch its trace over days.
pub fn continue_trace(span: &Span, run: &RunInfo<'_>) {
    let Some(trace) = run.trace() else { return };
    let carrier = HashMap::from([(HEADER.to_owned(), trace.to_owned())]);
    let origin = TraceContextPropagator::new().extract(&carrier);
    if run.run_count() > 1 || run.due_at() > run.created_at() {
        span.add_link(origin.span().span_context().clone());
    } else if let Err(error) = span.set_parent(origin) {
        tracing::debug!("job {} is not seen in its trace: {error}", run.job_id());
    }
}

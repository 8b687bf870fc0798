//! The last error of a job, and the step in which it happened.

use maud::{Html, html};
use venturi::{JobInfo, JobStatus, JournalEvent, PendingState, Span, SpanKind, Timeline, WaitsFor};

/// Without an error, it has the note of the last run.
pub(super) fn last_error(job: &JobInfo, past: &Timeline) -> Html {
    // An earlier page does not know what happened last.
    let spans = if past.next.is_none() { past.spans.as_slice() } else { &[] };
    let error = job.error().map(|error| (error, job.run_count)).or_else(|| error_before_this_run(job, spans));
    html! {
        @if let Some((error, run)) = error {
            section.last-error { h2 { "Last error" (step_of_error(job, spans, error, run)) } pre tabindex="0" { (error) } }
        } @else if let (Some(note), None) = (&job.note, job.waits().next()) {
            section.last-note { h2 { "Last note or error" } pre tabindex="0" { (note) } }
        }
    }
}

/// True if a step with attempts of its own has failed. Its run has only paused, with another note.
pub(super) fn is_step_retrying(job: &JobInfo) -> bool {
    let is_error_of_run = job.error().unwrap_or_default() == job.note.as_deref().unwrap_or_default();
    job.pending_state == Some(PendingState::Retrying) && (job.waits().next().is_some() || !is_error_of_run)
}

/// The error that has led to the run in progress, and the number of the run that had it.
fn error_before_this_run<'a>(job: &JobInfo, spans: &'a [Span]) -> Option<(&'a str, u32)> {
    let run = job.run_count.checked_sub(1).filter(|_| job.status == JobStatus::Claimed)?;
    let has_failed = |span: &&Span| match span.kind {
        SpanKind::Run => matches!(span.event, Some(JournalEvent::Retried | JournalEvent::StaleRecovered)),
        kind => kind == SpanKind::FailedAttempt,
    };
    let failed = spans.iter().filter(|span| span.run_count == run).find(has_failed)?;
    Some((failed.note.as_deref()?, run))
}

/// Of an error that no step has returned, the journal knows only which step was stored before it.
fn step_of_error(job: &JobInfo, spans: &[Span], error: &str, run: u32) -> Html {
    html! {
        @if let Some(span) = failed_attempt(spans, error, run) {
            ", in the step “" (span.name.as_deref().unwrap_or_default()) "”"
            @if let Some(nth) = span.attempt { " (its attempt " (nth) ")" }
        } @else if let Some(step) = retried_step(job).or_else(|| failed_step(spans, run)) {
            ", in the step “" (step) "”"
        } @else if let Some(step) = last_step(spans, run) {
            ", after the step “" (step) "”"
        }
    }
}

/// The errors are compared, because a handler may go on after a failed step and fail elsewhere.
fn failed_attempt<'a>(spans: &'a [Span], error: &str, run: u32) -> Option<&'a Span> {
    let has_error = |span: &Span| span.note.as_deref().is_some_and(|note| error.contains(note));
    spans.iter().rfind(|span| span.kind == SpanKind::FailedAttempt && span.run_count == run && has_error(span))
}

/// The deadline of `first_of` looks like the wait of a step, so there must be only one.
fn retried_step(job: &JobInfo) -> Option<&str> {
    let mut times = job.waits().filter(|(what, _)| *what == WaitsFor::DueTime);
    let (_, name) = times.next().filter(|_| is_step_retrying(job))?;
    times.next().is_none().then_some(name)
}

fn failed_step(spans: &[Span], run: u32) -> Option<&str> {
    spans.iter().filter(|span| span.run_count == run).find_map(|span| span.failed_step.as_deref())
}

fn last_step(spans: &[Span], run: u32) -> Option<&str> {
    let is_step = |span: &&Span| matches!(span.kind, SpanKind::Step | SpanKind::Children) && !span.is_forgotten;
    spans.iter().filter(|span| span.run_count <= run).rfind(is_step)?.name.as_deref()
}

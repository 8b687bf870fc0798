//! The runs, steps, waits and children of a job, on a time axis.

mod axis;
mod drawing;

use std::time::SystemTime;

use maud::{Html, html};
use venturi::internal::{ChildSpan, retried_step};
use venturi::{JobId, JobInfo, JobStatus, JournalEvent, Span, SpanKind, Timeline};

use self::axis::{Activity, Axis, Stretch};
use self::drawing::bar;
use crate::access::Access;
use crate::list::{badge, badges};
use crate::state::word_of_state;
use crate::text::{length, none, number, when, when_known};
use crate::which::Which;

/// The library cuts a result after so many characters.
const LONGEST: usize = 2_000;

/// A text with more characters is folded, so that a row has two lines at most.
const LONGEST_UNFOLDED: usize = 64;

/// The time before the first run gets a row from so many percent of the axis.
const NOTABLE_DELAY: f64 = 5.0;

pub(crate) fn timeline(access: &Access, job: &JobInfo, past: &Timeline, is_first_page: bool) -> Html {
    let axis = Axis::new(&stretches(&past.spans, is_first_page.then_some(job.created_at)));
    html! {
        section #timeline {
            h2 { "Timeline" }
            @if past.spans.is_empty() {
                p.empty { "No run has begun yet." }
            } @else {
                (drawing::shares(&axis, is_first_page && past.next.is_none()))
                div.timeline.cards { div.table { table {
                    (head(&axis))
                    tbody {
                        @if is_first_page { (before_first_run(job, &past.spans, &axis)) }
                        @for span in &past.spans { (row(access, job, span, &axis)) (children(job.id, span, &axis)) }
                    }
                } } }
            }
            @if !is_first_page || past.next.is_some() {
                nav.pages aria-label="Pages of the timeline" {
                    @if !is_first_page { a href={ "job?id=" (job.id) "#timeline" } { "First steps and runs" } }
                    @if let Some(next) = past.next {
                        a href={ "job?id=" (job.id) "&after=" (next) "#timeline" } { "Later steps and runs" }
                    }
                }
            }
        }
    }
}

fn stretches(spans: &[Span], enqueued: Option<SystemTime>) -> Vec<Stretch> {
    let mut stretches = Vec::from_iter(spans.iter().filter_map(stretch));
    // Without the beginning of a run, its time would count as time before it.
    if spans.iter().all(|span| span.began_at.is_some()) {
        stretches.extend(enqueued.map(|at| Stretch { from: at, until: at, activity: Activity::Queued }));
    }
    // A child that outlives its parent's last run adds nothing to the parent's time.
    let end = stretches.iter().map(|it| it.until).max();
    let runs = spans.iter().flat_map(|span| &span.children).filter_map(last_run);
    stretches.extend(runs.filter(|run| Some(run.until) <= end));
    stretches.extend(spans.iter().filter_map(|span| time_after_end(span, spans, end?)));
    stretches
}

/// `None` means that this span does not end its job.
fn time_after_end(span: &Span, spans: &[Span], last: SystemTime) -> Option<Stretch> {
    if !matches!(span.event?, JournalEvent::Completed | JournalEvent::Dead | JournalEvent::Cancelled) {
        return None;
    }
    let from = stretch(span)?.until;
    let requeues = spans.iter().filter(|it| it.event == Some(JournalEvent::Requeued)).filter_map(|it| it.began_at);
    let until = requeues.filter(|at| *at >= from).min().unwrap_or(last);
    Some(Stretch { from, until, activity: Activity::Finished })
}

fn stretch(span: &Span) -> Option<Stretch> {
    let activity = match span.kind {
        SpanKind::Wait if span.event == Some(JournalEvent::Paused) && retried_step(span).is_none() => Activity::Waiting,
        SpanKind::Wait => Activity::Retrying,
        _ => Activity::Running,
    };
    let from = span.began_at?;
    Some(Stretch { from, until: from.checked_add(span.duration.unwrap_or_default())?, activity })
}

fn last_run(child: &ChildSpan) -> Option<Stretch> {
    Some(Stretch { from: child.claimed_at?, until: child.until, activity: Activity::ChildRunning })
}

fn head(axis: &Axis) -> Html {
    html! {
        thead { tr {
            th scope="col" { "What" }
            th scope="col" { "Outcome" }
            th.axis scope="col" {
                (if axis.is_to_scale() { "Time" } else { "Time, with dashed waits shortened" })
                (drawing::ticks(axis))
            }
            th.number scope="col" { "Took" }
            th scope="col" { "Began" }
            th scope="col" { "Result, note or error" }
        } }
    }
}

fn before_first_run(job: &JobInfo, spans: &[Span], axis: &Axis) -> Html {
    let first = spans.iter().find(|span| span.run_count > 0).and_then(|span| span.began_at);
    let Some(until) = first.filter(|at| *at > job.created_at && axis.position(*at) >= NOTABLE_DELAY) else {
        return html! {};
    };
    let stretch = Stretch { from: job.created_at, until, activity: Activity::Queued };
    html! {
        tr.wait {
            th scope="row" { "wait for the first run" }
            td.status { (badge("over")) }
            td.axis { svg aria-hidden="true" { (bar(axis, &stretch, "queued")) } }
            td.number data-label="Took" { (length(stretch.length())) }
            td { (when(job.created_at)) }
            td {}
        }
    }
}

fn row(access: &Access, job: &JobInfo, span: &Span, axis: &Axis) -> Html {
    html! {
        tr class=(span.kind.as_str()) {
            th scope="row" { (title(span)) }
            td.status { @if span.is_open && span.kind == SpanKind::Wait { (badges(job)) } @else { (badge(span.outcome())) } }
            td.axis {
                @if let Some(stretch) = stretch(span) {
                    svg aria-hidden="true" { (bar(axis, &stretch, colour(span, stretch.activity))) }
                }
            }
            td.number data-label="Took" {
                @if let Some(time) = span.duration { (length(time)) @if span.is_open { " so far" } } @else { (none()) }
            }
            td { (when_known(span.began_at)) }
            td.remark { (remark(access, span)) }
        }
    }
}

fn title(span: &Span) -> Html {
    html! {
        @if let Some(job) = span.other_job {
            a href={ "job?id=" (job) } { (span) }
        } @else if let (SpanKind::FailedAttempt, Some(name), Some(nth)) = (span.kind, &span.name, span.attempt) {
            (format!("step {name:?}, attempt {nth}"))
        } @else if let Some(step) = &span.failed_step {
            (format!("{span}, in step {step:?}"))
        } @else {
            (span)
        }
        @if let Some(worker) = &span.claimed_by { " " small title=(worker) { "on " (worker) } }
    }
}

fn colour(span: &Span, activity: Activity) -> &'static str {
    let has_failed =
        matches!(span.event, Some(JournalEvent::Retried | JournalEvent::Dead | JournalEvent::StaleRecovered));
    match (activity, span.kind) {
        (_, SpanKind::FailedAttempt) => "fault",
        _ if span.is_forgotten => "queued",
        (Activity::Waiting, _) | (_, SpanKind::Signal) => "pause",
        (Activity::Retrying, _) => "backoff",
        _ if has_failed => "fault",
        (_, SpanKind::Step | SpanKind::Children) => "part",
        _ => "work",
    }
}

fn remark(access: &Access, span: &Span) -> Html {
    // A step without a result has stored `null`.
    let result =
        span.result.as_deref().filter(|it| access.shows_payloads() && (*it != "null" || span.kind == SpanKind::Signal));
    let whole = html! {
        @if let Some(note) = &span.note { div { (note) } }
        @if let Some(result) = result { code { (result) @if result.chars().count() >= LONGEST { "…" } } }
    };
    let letters = || span.note.as_deref().into_iter().chain(result).flat_map(str::chars);
    if letters().nth(LONGEST_UNFOLDED).is_none() {
        return whole;
    }
    html! {
        details {
            summary { (String::from_iter(letters().take(LONGEST_UNFOLDED))) "…" }
            // A refresh knows an open fold by this.
            input type="hidden" name="span" value={ (span.run_count) " " (span) };
            (whole)
        }
    }
}

fn children(parent: JobId, span: &Span, axis: &Axis) -> Html {
    let more = span.child_count.saturating_sub(span.children.len() as u64);
    html! {
        @for it in &span.children { (child(it, axis)) }
        @if more > 0 && !span.children.is_empty() {
            tr.child {
                th scope="row" colspan="6" {
                    a href=(Which::children_of(parent).link("jobs")) { "and " (number(more)) " more" }
                }
            }
        }
    }
}

/// A line from its enqueue, and a bar for its last run.
fn child(child: &ChildSpan, axis: &Axis) -> Html {
    let life = Stretch { from: child.created_at, until: child.until, activity: Activity::Queued };
    let colour = if child.status == JobStatus::Dead { "fault" } else { "part" };
    html! {
        tr.child {
            th scope="row" { a href={ "job?id=" (child.id) } { (child.kind) " " (child.id) } }
            td.status { (badge(word_of_state(child.status, child.pending_state))) }
            td.axis {
                svg aria-hidden="true" {
                    (bar(axis, &life, "queued"))
                    @if let Some(run) = last_run(child) { (bar(axis, &run, colour)) }
                }
            }
            td.number data-label="Took" { (length(life.length())) @if !child.status.is_finished() { " so far" } }
            td { (when(child.created_at)) }
            td {}
        }
    }
}

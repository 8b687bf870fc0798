//! The runs, steps and waits of a job.

use maud::{Markup, html};
use venturi::{Span, SpanKind};

use crate::access::Access;
use crate::list::badge;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{length, none, when_known};

/// The library cuts a result after so many characters.
const LONGEST: usize = 2_000;

pub(crate) fn timeline(access: &Access, spans: &[Span]) -> Markup {
    html! {
        @if spans.is_empty() {
            p.empty { "No run has begun yet." }
        } @else {
            @let columns = [Text("What"), Text("Outcome"), Text("Began"), Number("Took"), Text("Result, note or error")];
            div.timeline { (cards(None, columns, html! { @for span in spans { (row(access, span)) } })) }
        }
    }
}

fn row(access: &Access, span: &Span) -> Markup {
    // A step without a result has stored `null`.
    let result =
        span.result.as_deref().filter(|it| access.shows_payloads() && (*it != "null" || span.kind == SpanKind::Signal));
    html! {
        tr class=(span.kind.as_str()) {
            th scope="row" {
                @if let Some(job) = span.other_job { a href={ "job?id=" (job) } { (span) } } @else { (span) }
                @if let Some(worker) = &span.claimed_by { " " small { "on " (worker) } }
            }
            td.status { (badge(span.outcome())) }
            td { (when_known(span.began_at)) }
            td.number data-label="Took" {
                @if let Some(time) = span.duration { (length(time)) @if span.is_open { " so far" } } @else { (none()) }
            }
            td.note.whole {
                @if let Some(note) = &span.note { div { (note) } }
                @if let Some(result) = result { code { (result) @if result.chars().count() >= LONGEST { "…" } } }
            }
        }
    }
}

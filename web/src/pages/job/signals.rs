//! The signals of a job: the forms that send one, and those that it has not read.

use maud::{Html, html};
use serde_json::value::RawValue;
use venturi::{JobId, JobInfo, JobStatus, UnreadSignal, WaitsFor};

use crate::access::Access;
use crate::once::token;
use crate::pages::{button, question};
use crate::seen::Seen;
use crate::text::when;

/// The page lists so many unread signals, with so many characters of each value.
const MOST_UNREAD: usize = 20;
const LONGEST_VALUE: usize = 80;

/// A form for each signal that the job waits for.
pub(super) fn signal_forms(access: &Access, job: &JobInfo) -> Html {
    html! {
        @for (what, name) in job.waits() {
            @if what == WaitsFor::Signal && access.user().is_some() { (signal_form(job.id, Seen::of(job), name, "")) }
        }
    }
}

pub(crate) fn signal_form(id: JobId, seen: Seen, name: &str, value: &str) -> Html {
    html! {
        form.filters method="post" action="signal" autocomplete="off" {
            (token())
            input type="hidden" name="id" value=(id);
            input type="hidden" name="seen" value=(seen);
            input type="hidden" name="name" value=(name);
            label { "Value of the signal " (name) ", as JSON" input name="value" value=(value) placeholder="true" required; }
            button { "Send signal" }
        }
    }
}

pub(super) fn unread_signals(access: &Access, job: &JobInfo, signals: &[UnreadSignal]) -> Html {
    // A run may have read them already, and a completed job never will.
    let may_set_aside = !matches!(job.status, JobStatus::Claimed | JobStatus::Completed);
    html! {
        @if !signals.is_empty() {
            section {
                h2 { "Signals that it has not read" }
                ul.unread {
                    @for signal in signals.iter().take(MOST_UNREAD) {
                        li {
                            p {
                                code { (signal.name) } " " (signal.number) ", sent " (when(signal.sent_at))
                                @if access.shows_payloads() { ": " code { (beginning_of(signal)) } }
                            }
                            @if may_set_aside { (set_aside(access, job, signal)) }
                        }
                    }
                }
                @if signals.len() > MOST_UNREAD { p { "And " (signals.len() - MOST_UNREAD) " more." } }
            }
        }
    }
}

/// The timeline has more of its value.
fn beginning_of(signal: &UnreadSignal) -> String {
    let value = signal.value::<Box<RawValue>>().map(|json| json.get().to_owned()).unwrap_or_default();
    let more = if value.chars().nth(LONGEST_VALUE).is_some() { "…" } else { "" };
    value.chars().take(LONGEST_VALUE).chain(more.chars()).collect()
}

fn set_aside(access: &Access, job: &JobInfo, signal: &UnreadSignal) -> Html {
    let (id, number) = (job.id.to_string(), signal.number.to_string());
    let fields = [("id", &*id), ("name", &signal.name), ("number", &number)];
    let explanation = "The job will never get this signal. It stays in the timeline.";
    question(access, "Set aside", explanation, button(access, "set_aside", &fields, "Set it aside"))
}

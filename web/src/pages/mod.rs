//! The pages, one file for each.

pub(crate) mod all;
pub(crate) mod change;
pub(crate) mod confirmed;
pub(crate) mod doctor;
pub(crate) mod enqueue;
pub(crate) mod erase;
pub(crate) mod failures;
pub(crate) mod job;
pub(crate) mod jobs;
mod lanes;
pub(crate) mod limits;
pub(crate) mod overview;
pub(crate) mod repair;
pub(crate) mod schedule;
pub(crate) mod schedules;
pub(crate) mod search;
pub(crate) mod signal_key;
pub(crate) mod times;
pub(crate) mod workers;

use std::time::Duration;

use maud::{Html, html};
use venturi::Priority;

use crate::access::Access;
use crate::failure::Failure;
use crate::once::token;

/// The result of the last change, for [`notice`].
#[derive(serde::Deserialize)]
pub(crate) struct After {
    pub(crate) done: Option<String>,
}

/// A form with one button. Users who may only look don't see it.
pub(crate) fn button(access: &Access, to: &str, fields: &[(&str, &str)], text: &str) -> Html {
    html! {
        @if access.user().is_some() {
            form.button method="post" action=(to) {
                (token())
                @for (name, value) in fields { input type="hidden" name=(name) value=(value); }
                button { (text) }
            }
        }
    }
}

/// A button behind a first click, which shows what it does.
pub(crate) fn question(access: &Access, what: &str, explanation: &str, button: Html) -> Html {
    html! {
        @if access.user().is_some() {
            details.question { summary.action { (what) "…" } p { (explanation) } (button) }
        }
    }
}

/// The field that [`priority`] reads.
fn priorities(chosen: &str) -> Html {
    html! {
        label { "Priority"
            select name="priority" {
                @for it in [Priority::High, Priority::Normal, Priority::Low] {
                    option selected[it == priority(chosen)] { (it.as_str()) }
                }
            }
        }
    }
}

fn priority(name: &str) -> Priority {
    match name {
        "high" => Priority::High,
        "low" => Priority::Low,
        _ => Priority::Normal,
    }
}

/// Reads a field such as `10m`. One that was left empty has no duration.
pub(crate) fn duration(text: &str) -> Result<Option<Duration>, Failure> {
    let wrong = |error| Failure::of_input(format!("{text:?} can't be read: {error}."));
    if text.trim().is_empty() { Ok(None) } else { venturi::internal::parse_duration(text).map(Some).map_err(wrong) }
}

/// The results that leave undone what the user has asked for, or have a catch.
const REFUSALS: &[&str] = &[
    "has_begun",
    "leases_locked",
    "takes_none",
    "not_unread",
    "child_is_ending",
    "completed",
    "ended",
    "replaced",
    "has_unique_key",
    "not_ended",
    "was_pending",
    "died_again",
];

/// A sentence about the last change, whose name is in the address.
///
/// It outlasts each refresh and reload. So it tells what has happened, and never how things stand.
pub(crate) fn notice(done: Option<&str>) -> Html {
    let sentence = match done.unwrap_or_default() {
        "cancelled" => "The job was cancelled.",
        "requested" => "The handler of the job has been asked to end.",
        "signalled" | "signalled_key" => "The signal is sent.",
        "cancel_recorded" => "The cancel of the dead job was recorded. No retry of many jobs undoes a cancel.",
        "children_requeued" => "The failed children of the job were requeued.",
        "takes_none" => {
            "The job had already ended, was asked to end, or had closed this series. The signal was not stored."
        }
        "set_aside" => "The signal is set aside. If the job has failed, retry it.",
        "not_unread" => "The signal was read or set aside meanwhile, so nothing was changed.",
        "requeued" => "The job was requeued.",
        "requeued_family" => "The job was requeued, together with its failed children.",
        "died_again" => "The job was requeued, and has died again.",
        "requeued_without" => {
            "The job was requeued without some dead or cancelled children. If the job has gone on without them, run it again from a step. If they were cancelled, retry them first."
        }
        "child_is_ending" => {
            "A child that was cancelled with the job was still running, so nothing was changed. Retry when it has ended."
        }
        "completed" => "The job had completed, so nothing was changed. To repeat all its effects, choose “Start over”.",
        "replayed" => "The job was woken for a replay. Its waits have kept their ends.",
        "ready" => "The job was made ready.",
        "already_ready" => "The job was ready before, so nothing was changed.",
        "running" => "The job was running already.",
        "ended" => "The job had already ended.",
        "priority_set" => "The job’s priority was changed.",
        "postponed" => "The job was postponed.",
        "has_begun" => "The job has begun meanwhile, so nothing was changed.",
        "leases_ended" => "The leases were ended, so that a running worker can recover the jobs.",
        "leases_locked" => {
            "Some jobs could not be freed, because an open transaction had locked them. End that session, and try again."
        }
        "enqueued" => "The job is stored.",
        "was_pending" => "This job was pending with the schedule’s dedup key, so no new job was stored.",
        "has_unique_key" => "This job has that unique key already, so nothing was enqueued.",
        "replaced" => "This pending job had the same dedup key, so it has got the new payload.",
        "deleted" => "The job is deleted.",
        "not_ended" => "The job had not ended, so it was not deleted. Cancel it first.",
        "paused" => "You have paused it.",
        "paused_unknown" => "You have paused it. But there was no job of this kind yet, so check its name.",
        "resumed" => "You have resumed it.",
        "stored" => "The schedule is stored. A worker calculates its next time.",
        "changed" => "The limits were changed.",
        "removed" => "You have removed it.",
        "none" => "There was nothing to change.",
        _ => return html! {},
    };
    let is_refusal = done.is_some_and(|done| REFUSALS.contains(&done));
    html! { p class=(if is_refusal { "failure" } else { "notice" }) role="status" { (sentence) } }
}

//! What a pending job waits for, in words.

use maud::{Html, html};
use venturi::{JobInfo, WaitsFor};

use crate::text::when;

/// What keeps the job from running. `None` means that it is not pending.
pub(super) fn reason(job: &JobInfo) -> Option<Html> {
    waits(job).or_else(|| job.waits_for.map(|what| waits_for(what, job)))
}

/// All waits of a workflow. `None` means that it has none.
pub(crate) fn waits(job: &JobInfo) -> Option<Html> {
    let words = |what| match what {
        WaitsFor::Signal => "the signal ",
        WaitsFor::Children => "the children ",
        WaitsFor::Sleep => "the end of the sleep ",
        _ => "the time of ",
    };
    job.waits().next().map(|_| {
        html! {
            @for (nth, (what, name)) in job.waits().enumerate() { @if nth > 0 { ", or " } (words(what)) code { (name) } }
        }
    })
}

fn waits_for(what: WaitsFor, job: &JobInfo) -> Html {
    match what {
        WaitsFor::DueTime => {
            html! { "its time" @if let Some(due) = job.due_time() { ", " (when(due)) } }
        }
        WaitsFor::PausedKind => html! { "its kind, which is paused" },
        WaitsFor::NewerWorker => html! { "a worker with a newer version of venturi" },
        WaitsFor::FullKind => html! { "the end of another job: as many of its kind run as may run" },
        WaitsFor::FullLane => html! { "the end of another job: as many of its lane run as may run" },
        WaitsFor::RateOfKind(until) => html! { "the rate of its kind, which allows a start " (when(until)) },
        WaitsFor::RateOfLane(until) => html! { "the rate of its lane, which allows a start " (when(until)) },
        WaitsFor::CooldownOfKind(until) => {
            html! { "its kind, whose cooldown ends " (when(until)) ". See " a href="limits" { "Limits" } }
        }
        WaitsFor::CooldownOfLane(until) => {
            html! { "its lane, whose cooldown ends " (when(until)) ". See " a href="limits" { "Limits" } }
        }
        WaitsFor::AbandonedJob(until) => html! {
            "an abandoned job, whose worker is no longer live. Its lease ends " (when(until)) ". See " a href="workers" { "Workers" }
        },
        WaitsFor::EarlierJob => html! { "an earlier job of its lane, which runs in order" },
        WaitsFor::DeadJob => html! { "a decision: a dead job has stopped its lane. See " a href="limits" { "Limits" } },
        WaitsFor::FreeWorker => {
            html! { "a worker for its kind that has a free slot. See " a href="workers" { "Workers" } }
        }
        other => html! { (other.as_str()) },
    }
}

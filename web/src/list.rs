//! A table of jobs, with the buttons that change the ticked ones.

use maud::{Markup, html};
use venturi::{Cooldown, JobInfo, JobStatus};

use crate::access::Access;
use crate::once::token;
use crate::pages::change::What;
use crate::pages::job::waits;
use crate::progress::bar;
use crate::seen::Seen;
use crate::table::Column::{Number, Text};
use crate::table::cards;
use crate::text::{none, short, when};

pub(crate) fn list(access: &Access, jobs: &[JobInfo], cooldowns: &[Cooldown]) -> Markup {
    html! {
        @if access.user().is_some() {
            form method="post" action="ticked" {
                (token())
                @for job in jobs { input type="hidden" name={ "seen-" (job.id) } value=(Seen::of(job)); }
                (table(access, jobs, cooldowns))
                div.actions {
                    @for what in [What::Retry, What::Run, What::Cancel] {
                        button name="what" value=(what.name()) { (what.ticked()) }
                    }
                }
            }
        } @else {
            (table(access, jobs, cooldowns))
        }
    }
}

fn table(access: &Access, jobs: &[JobInfo], cooldowns: &[Cooldown]) -> Markup {
    let has = |field: fn(&JobInfo) -> bool| jobs.iter().any(field);
    let (lanes, parents) = (has(|job| job.lane.is_some()), has(|job| job.parent.is_some()));
    let (keys, payloads) = (has(|job| job.once_key.is_some() || job.dedup_key.is_some()), access.shows_payloads());
    let optional = [(keys, "Key"), (lanes, "Lane"), (parents, "Parent"), (payloads, "Payload")];
    let mut columns = vec![Text("Job"), Text("Kind"), Text("Status")];
    columns.extend(optional.into_iter().filter(|(is_shown, _)| *is_shown).map(|(_, title)| Text(title)));
    columns.extend([Text("Enqueued"), Number("Runs"), Text("Last note or error")]);
    let text = |label: &str, text: Option<&String>| {
        html! { td data-label=(label) { @if let Some(text) = text { (text) } @else { (none()) } } }
    };
    let rows = html! {
        @for job in jobs {
            tr {
                th.id scope="row" {
                    @if access.user().is_some() {
                        label.check { input type="checkbox" name="id" value=(job.id); span.unseen { "Tick job " (job.id) } }
                    }
                    a href={ "job?id=" (job.id) } { (job.id) }
                }
                td { (job.kind) }
                td.status {
                    (badges(job))
                    @if cooldowns.iter().any(|it| holds_back(it, job)) { div { a.badge.paused href="limits" { "cooling down" } } }
                    @if let Some(progress) = job.progress { (bar(progress)) }
                }
                @if keys { (text("Key", job.dedup_key.as_ref().or(job.once_key.as_ref()))) }
                @if lanes { (text("Lane", job.lane.as_ref())) }
                @if parents {
                    td.id data-label="Parent" {
                        @if let Some(id) = job.parent { a href={ "job?id=" (id) } { (id) } } @else { (none()) }
                    }
                }
                @if payloads { td.note.wraps { code { (short(job.payload_preview().unwrap_or_default())) } } }
                td { (when(job.created_at)) }
                td.number data-label="Runs" { (job.run_count) }
                td.note.wraps { (note(job)) }
            }
        }
    };
    cards(None, columns, rows)
}

fn holds_back(cooldown: &Cooldown, job: &JobInfo) -> bool {
    let has_kind = cooldown.kind.is_empty() || cooldown.kind == job.kind;
    let has_lane = cooldown.lane.is_none() || cooldown.lane == job.lane;
    job.status == JobStatus::Pending && has_kind && has_lane
}

/// The note of a workflow's pause only repeats its waits.
fn note(job: &JobInfo) -> Markup {
    match (job.error(), waits(job)) {
        (None, Some(waits)) => html! { "Waits for " (waits) },
        (error, _) => html! { (short(error.or(job.note.as_deref()).unwrap_or_default())) },
    }
}

/// The status, with the state of a pending job or the cancel of a dead one.
pub(crate) fn badges(job: &JobInfo) -> Markup {
    html! {
        (badge(job.status.as_str()))
        @if let Some(state) = job.pending_state { " " (badge(state.as_str())) }
        @if is_cancelled_dead(job) { " " (badge("cancelled")) }
    }
}

/// True if it was cancelled while it was dead.
pub(crate) fn is_cancelled_dead(job: &JobInfo) -> bool {
    job.status == JobStatus::Dead && job.cancel_requested_at.is_some()
}

pub(crate) fn badge(word: &'static str) -> Markup {
    html! { span class={ "badge " (word) } { (word) } }
}

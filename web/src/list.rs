//! A table of jobs, with the buttons that change the ticked ones.

use maud::{Html, html};
use venturi::{Cooldown, JobInfo, JobStatus, Progress};

use crate::access::Access;
use crate::names::Names;
use crate::once::token;
use crate::pages::change::What;
use crate::pages::job::waits;
use crate::progress::bar;
use crate::seen::Seen;
use crate::state::word_of;
use crate::table::Column::{self, Number, Text};
use crate::table::cards;
use crate::text::{cut, none, number, short, when, when_known};

/// The characters that the library returns of a payload. A preview of this length may be cut off.
const PREVIEW: usize = 200;

/// Browsers show about this many characters of a tooltip. The page of the job has the rest.
const TOOLTIP: usize = 1_000;

pub(crate) fn list(access: &Access, jobs: &[JobInfo], cooldowns: &[Cooldown]) -> Html {
    html! {
        @if access.user().is_some() {
            // Back would restore the ticks by their positions, and so on other jobs.
            form method="post" action="ticked" autocomplete="off" {
                (token())
                // Enter on a checkbox presses the first button, so that one does nothing.
                div hidden { button formmethod="dialog" { "Do nothing" } }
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

/// The optional columns that a list has. One that would be empty leaves its room to the others.
struct Shown<'a> {
    keys: Names<'a>,
    lanes: Names<'a>,
    parents: bool,
    due_times: bool,
    payloads: bool,
    notes: bool,
}

impl<'a> Shown<'a> {
    fn of(access: &Access, jobs: &'a [JobInfo]) -> Self {
        let has = |field: fn(&JobInfo) -> bool| jobs.iter().any(field);
        Self {
            keys: Names::of(jobs.iter().filter_map(key)),
            lanes: Names::of(jobs.iter().filter_map(|job| job.lane.as_deref())),
            due_times: has(|job| job.status == JobStatus::Pending),
            parents: has(|job| job.parent.is_some()),
            payloads: access.shows_payloads(),
            notes: has(has_note),
        }
    }

    fn is_crowded(&self) -> bool {
        !self.keys.is_empty() && !self.lanes.is_empty()
    }

    /// A crowded list has room for only one time.
    fn has_enqueue_times(&self) -> bool {
        !(self.due_times && self.is_crowded())
    }

    fn columns(&self) -> impl Iterator<Item = Column> {
        let columns = [
            (true, Text("Job")),
            (true, Text("Kind")),
            (true, Text("State")),
            (!self.keys.is_empty(), Text("Key")),
            (!self.lanes.is_empty(), Text("Lane")),
            (self.parents, Text("Parent")),
            (self.has_enqueue_times(), Text("Enqueued")),
            (self.due_times, Text("Due")),
            (true, Number("Runs")),
            (self.payloads, Text("Payload")),
            (self.notes, Text("Error or note")),
        ];
        columns.into_iter().filter(|(is_shown, _)| *is_shown).map(|(_, column)| column)
    }
}

fn table(access: &Access, jobs: &[JobInfo], cooldowns: &[Cooldown]) -> Html {
    let shown = Shown::of(access, jobs);
    let rows = html! { @for job in jobs { (row(access, &shown, job, cooldowns)) } };
    html! { div.jobs.crowded[shown.is_crowded()] { (cards(None, shown.columns(), rows)) } }
}

/// The style sheet cuts each text at the end of its cell, so each has a tooltip.
fn row(access: &Access, shown: &Shown<'_>, job: &JobInfo, cooldowns: &[Cooldown]) -> Html {
    html! {
        tr {
            th.id scope="row" {
                @if access.user().is_some() {
                    label.check { input type="checkbox" name="id" value=(job.id); span.unseen { "Tick job " (job.id) } }
                }
                a href={ "job?id=" (job.id) } { (job.id) }
            }
            td.kind title=(job.kind) { (job.kind) }
            (state_cell(job, cooldowns))
            @if !shown.keys.is_empty() { (name_cell("Key", key(job), &shown.keys)) }
            @if !shown.lanes.is_empty() { (name_cell("Lane", job.lane.as_deref(), &shown.lanes)) }
            @if shown.parents {
                td.id data-label="Parent" {
                    @if let Some(id) = job.parent { a href={ "job?id=" (id) } { (id) } } @else { (none()) }
                }
            }
            @if shown.has_enqueue_times() { td data-label="Enqueued" { (when(job.created_at)) } }
            @if shown.due_times { td data-label="Due" { (when_known(job.due_time())) } }
            td.number data-label="Runs" { (job.run_count) }
            @let takes_both = shown.payloads && shown.notes && !has_note(job);
            @if shown.payloads { (payload_cell(job, takes_both)) }
            @if shown.notes && !takes_both { (note_cell(job)) }
        }
    }
}

fn state_cell(job: &JobInfo, cooldowns: &[Cooldown]) -> Html {
    html! {
        td.status {
            (badges(job))
            @if cooldowns.iter().any(|it| holds_back(it, job)) { " " a.badge.paused href="limits" title="cooling down" { "cooling down" } }
            @if let Some(progress) = job.progress { span title=(progress_words(progress)) { (bar(progress)) } }
        }
    }
}

fn progress_words(progress: Progress) -> String {
    let done = number(progress.done);
    if progress.total > 0 { format!("{done} of {}", number(progress.total)) } else { format!("{done} done") }
}

fn name_cell(label: &str, name: Option<&str>, all: &Names<'_>) -> Html {
    html! { td.name title=[name] data-label=(label) { @if let Some(name) = name { (all.shorten(name)) } @else { (none()) } } }
}

/// The payload of a job without a note also takes the column of the notes.
fn payload_cell(job: &JobInfo, takes_both: bool) -> Html {
    let preview = cut(job.payload_preview().unwrap_or_default(), PREVIEW - 1);
    html! { td.rest.payload colspan=[takes_both.then_some(2)] title=(preview) { code { (preview) } } }
}

/// The note of a workflow's pause only repeats its waits.
fn note_cell(job: &JobInfo) -> Html {
    if let (None, Some(waits)) = (job.error(), waits(job)) {
        let names = Vec::from_iter(job.waits().map(|(_, name)| name)).join(", or ");
        return html! { td.rest title={ "Waits for " (cut(&names, TOOLTIP)) } { "Waits for " (waits) } };
    }
    let note = note(job);
    html! {
        td.rest.failed[job.error().is_some()] title=[note.map(|note| cut(note, TOOLTIP))] {
            @if let Some((context, cause)) = job.error().and_then(context_and_cause) {
                span.error { span.context { (short(context)) } span.cause { ": " (short(cause)) } }
            } @else {
                (short(note.unwrap_or_default()))
            }
        }
    }
}

/// An error ends with its cause, which would be cut off first. Further lines are a backtrace.
fn context_and_cause(error: &str) -> Option<(&str, &str)> {
    error.lines().next()?.rsplit_once(": ")
}

fn key(job: &JobInfo) -> Option<&str> {
    job.dedup_key.as_deref().or(job.once_key.as_deref())
}

fn has_note(job: &JobInfo) -> bool {
    note(job).is_some() || job.waits().next().is_some()
}

fn note(job: &JobInfo) -> Option<&str> {
    job.error().or(job.note.as_deref())
}

fn holds_back(cooldown: &Cooldown, job: &JobInfo) -> bool {
    let has_kind = cooldown.kind.is_empty() || cooldown.kind == job.kind;
    let has_lane = cooldown.lane.is_none() || cooldown.lane == job.lane;
    job.status == JobStatus::Pending && has_kind && has_lane
}

/// The state, and the cancel of a dead job.
pub(crate) fn badges(job: &JobInfo) -> Html {
    html! {
        (badge(word_of(job)))
        @if is_cancelled_dead(job) { " " (badge("cancelled")) }
    }
}

/// True if it was cancelled while it was dead.
pub(crate) fn is_cancelled_dead(job: &JobInfo) -> bool {
    job.status == JobStatus::Dead && job.cancel_requested_at.is_some()
}

pub(crate) fn badge(word: &'static str) -> Html {
    html! { span class={ "badge " (word) } { (word) } }
}

//! A list of jobs, newest first.

use axum::extract::Query;
use maud::{Markup, html};
use venturi::{JobFilter, JobInfo, JobPage, JobStatus};

use super::change::What;
use super::job::waits;
use super::{After, notice};
use crate::failure::Failure;
use crate::frame::Shown;
use crate::page::Page;
use crate::part::Part;
use crate::table::Column::{Number, Text};
use crate::table::table;
use crate::text::{none, when};
use crate::visit::Visit;
use crate::which::{STATUSES, Which};

const ON_A_PAGE: u32 = 50;

/// The first letters of an error, as much as fits into a line.
const SHORT: usize = 120;

pub(crate) async fn show(visit: Visit, Query(which): Query<Which>, Query(after): Query<After>) -> Shown {
    let mut page = find(&visit, which.filter()?.limit(ON_A_PAGE)).await?;
    let next = page.next.take().map(|next| Which { after: next.to_string(), ..which.clone() });
    let body = html! {
        (notice(after.done.as_deref()))
        (filters(&which))
        @if page.jobs.is_empty() {
            p.empty {
                @if next.is_some() { "No job fits so far. There are older ones." } @else { "No job fits." }
            }
        } @else {
            (list(&page.jobs))
        }
        @for id in &page.unreadable {
            p.failure { "The row of job " (id) " can't be read, because its values make no sense." }
        }
        nav.pages aria-label="More jobs" {
            @if !which.after.is_empty() { a href=(Which { after: String::new(), ..which.clone() }.link("jobs")) { "Newest" } }
            @if let Some(next) = next { a href=(next.link("jobs")) rel="next" { "Older" } }
        }
        @if visit.access.user().is_some() {
            (changes(&which))
            p { a href="signal_key" { "Send a signal by once key…" } }
        }
    };
    Ok(Page { name: "jobs", title: "Jobs".to_owned(), refreshes: which.after.is_empty(), body })
}

/// The first page that has a job, if there is one soon.
async fn find(visit: &Visit, mut filter: JobFilter) -> Result<JobPage, Failure> {
    let part = Part::begin();
    loop {
        let page = visit.queue().jobs(filter.clone()).await?;
        match page.next {
            Some(next) if page.jobs.is_empty() && page.unreadable.is_empty() && !part.is_over() => {
                filter = filter.after(next);
            }
            _ => return Ok(page),
        }
    }
}

fn filters(which: &Which) -> Markup {
    html! {
        form.filters method="get" action="jobs" role="search" {
            label { "Kind" input name="kind" value=(which.kind); }
            label { "Status"
                select name="status" {
                    option value="" { "any" }
                    @for status in STATUSES {
                        option value=(status.as_str()) selected[status.as_str() == which.status] { (status.as_str()) }
                    }
                }
            }
            label { "Lane" input name="lane" value=(which.lane); }
            label { "Dedup key" input name="key" value=(which.key); }
            label { "Note or error" input name="note" value=(which.note); }
            label { "Parent" input name="parent" value=(which.parent) inputmode="numeric"; }
            button { "Filter" }
        }
    }
}

fn list(jobs: &[JobInfo]) -> Markup {
    let has_lanes = jobs.iter().any(|job| job.lane.is_some());
    let has_parents = jobs.iter().any(|job| job.parent.is_some());
    let mut columns = vec![Text("Job"), Text("Kind")];
    columns.extend(has_lanes.then_some(Text("Lane")));
    columns.extend(has_parents.then_some(Text("Parent")));
    columns.extend([Text("Status"), Text("Enqueued"), Number("Runs"), Text("Last note or error")]);
    html! {
        (table(None, columns, html! {
            @for job in jobs {
                tr {
                    th scope="row" { a href={ "job?id=" (job.id) } { (job.id) } }
                    td { (job.kind) }
                    @if has_lanes { td { @if let Some(lane) = &job.lane { (lane) } @else { (none()) } } }
                    @if has_parents {
                        td { @if let Some(id) = job.parent { a href={ "job?id=" (id) } { (id) } } @else { (none()) } }
                    }
                    td { (badge(job.status)) }
                    td { (when(job.created_at)) }
                    td.number { (job.run_count) }
                    td.note { (note(job)) }
                }
            }
        }))
    }
}

/// The note of a workflow's pause only repeats its waits.
fn note(job: &JobInfo) -> Markup {
    match waits(job) {
        Some(waits) => html! { "Waits for " (waits) },
        None => html! { (job.note.as_deref().unwrap_or_default().chars().take(SHORT).collect::<String>()) },
    }
}

pub(crate) fn badge(status: JobStatus) -> Markup {
    html! { span class={ "badge " (status.as_str()) } { (status.as_str()) } }
}

/// Links to the pages that say how many jobs a change is about, and ask.
fn changes(which: &Which) -> Markup {
    let all = Which { after: String::new(), ..which.clone() };
    html! {
        section.changes {
            h2 { "Change all " (all.words()) }
            @for what in What::ALL.into_iter().filter(|what| what.fits(&which.status)) {
                a.action href={ (all.link("change")) "&what=" (what.name()) } { (what.short()) "…" }
            }
            @if which.status.is_empty() { p.small { "To delete jobs, choose the status of those that have ended." } }
        }
    }
}

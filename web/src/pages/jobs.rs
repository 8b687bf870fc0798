//! A list of jobs: the newest first, or those that have been due longest.

use axum::extract::Query;
use maud::{Html, html};
use serde::Deserialize;
use venturi::internal::with_preview;
use venturi::{JobFilter, JobPage, JobStatus};

use super::change::What;
use super::{After, erase, lanes, notice};
use crate::failure::Failure;
use crate::frame::Shown;
use crate::list::list;
use crate::page::Page;
use crate::part::Part;
use crate::tabs::tabs;
use crate::visit::Visit;
use crate::which::Which;

const ON_A_PAGE: u32 = 50;

#[derive(Deserialize)]
pub(crate) struct Sorted {
    order: Option<Order>,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Order {
    OldestDue,
}

/// The address of the jobs that have been due longest, on the page `list`. An empty kind means any.
pub(crate) fn oldest_due_link(list: &str, kind: &str) -> String {
    let fields = [("order", "oldest_due"), ("kind", kind)].into_iter().filter(|(_, value)| !value.is_empty());
    format!("{list}?{}", serde_urlencoded::to_string(Vec::from_iter(fields)).unwrap_or_default())
}

pub(crate) async fn show(
    visit: Visit,
    Query(which): Query<Which>,
    Query(after): Query<After>,
    Query(sorted): Query<Sorted>,
) -> Shown {
    if let Some(Order::OldestDue) = sorted.order {
        return oldest_due(&visit, &which.kind).await;
    }
    let filter = which.filter()?.limit(ON_A_PAGE);
    let mut page = find(&visit, if visit.access.shows_payloads() { with_preview(filter) } else { filter }).await?;
    let next = page.next.take().map(|next| Which { after: next.to_string(), ..which.clone() });
    let goes_on = next.as_ref().filter(|_| page.jobs.is_empty() && page.unreadable.is_empty());
    let cooldowns = visit.queue().cooldowns().await?;
    let counts = visit.recent_counts().await;
    // Finding the lanes reads 8 MB, so it needs a reason.
    let may_be_stopped = !which.lane.is_empty() && counts.as_ref().is_some_and(|it| it.stats.total().stopped_lanes > 0);
    let lanes = if may_be_stopped { visit.queue().lanes().await? } else { Vec::new() };
    // Last, so that a renewal does not hold up the statements of this page.
    let mut suggestions = visit.suggestions();
    suggestions.kinds.extend(counts.iter().flat_map(|counts| counts.stats.kinds.keys().cloned()));
    suggestions.add(&page.jobs);
    let body = html! {
        (notice(after.done.as_deref()))
        (lanes::stops(&lanes, &which))
        (filters(&which))
        (suggestions.lists())
        (tabs(&which, counts.as_deref()))
        @if let Some(next) = goes_on {
            div #part {
                p.empty { "No job matches so far. There are older ones." }
                form method="get" action="jobs" { (next.hidden()) button { "Search further" } }
            }
        } @else if page.jobs.is_empty() {
            p.empty {
                "No job matches."
                @if !which.finished_since.is_empty() { " The overview also counts completed jobs that are not kept." }
            }
        } @else {
            (list(&visit.access, &page.jobs, &cooldowns))
        }
        (unreadable(&page))
        nav.pages aria-label="More jobs" {
            @if !which.after.is_empty() { a href=(Which { after: String::new(), ..which.clone() }.link("jobs")) { "Newest" } }
            @if let (Some(next), None) = (&next, goes_on) { a href=(next.link("jobs")) rel="next" { "Older" } }
        }
        @if visit.access.user().is_some() {
            (changes(&which))
            p { a href="signal_key" { "Send a signal by once key…" } }
        }
    };
    Ok(Page { name: "jobs", title: "Jobs".to_owned(), refreshes: which.after.is_empty() && goes_on.is_none(), body })
}

/// It has no other filter than the kind, and offers no change of all jobs, because no filter
/// chooses just these.
async fn oldest_due(visit: &Visit, kind: &str) -> Shown {
    let only = Some(kind).filter(|kind| !kind.is_empty());
    let page = visit.queue().oldest_due(only).await?;
    let cooldowns = visit.queue().cooldowns().await?;
    let is_whole = visit.recent_counts().await.is_some_and(|counts| !counts.has_unread_ready(only));
    let pending = Which::of(kind, Some(JobStatus::Pending));
    let body = html! {
        p {
            "The " (Which::of(kind, None).words()) " that have been due longest, the oldest first. "
            @if !is_whole { "Of a large backlog, only the front is searched. " }
            a href=(pending.link("jobs")) { "Show all " (pending.words()) }
        }
        @if page.jobs.is_empty() { p.empty { "No job is due." } } @else { (list(&visit.access, &page.jobs, &cooldowns)) }
        (unreadable(&page))
    };
    Ok(Page { name: "jobs", title: "Oldest due".to_owned(), refreshes: true, body })
}

fn unreadable(page: &JobPage) -> Html {
    html! {
        @for id in &page.unreadable {
            p.failure { "The row of job " (id) " can't be read, because its values make no sense." }
        }
    }
}

/// The first page that has a job, if there is one soon.
async fn find(visit: &Visit, mut filter: JobFilter) -> Result<JobPage, Failure> {
    let part = Part::of_reading();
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

fn filters(which: &Which) -> Html {
    let states = Which { status: which.status.clone(), state: which.state.clone(), ..Which::default() };
    let rare = [&which.key, &which.parent, &which.finished_since, &which.error];
    html! {
        form.job-filters method="get" action="jobs" role="search" autocomplete="off" {
            (states.hidden())
            div.filters {
                label { "Kind" input name="kind" value=(which.kind) list="kinds"; }
                label { "Lane" input name="lane" value=(which.lane) list="lanes"; }
                label { "Error or note" input name="note" value=(which.note); }
                button { "Filter" }
            }
            details.more open[rare.iter().any(|text| !text.is_empty())] {
                summary { "More filters" }
                div.filters {
                    label { "Dedup key or once key" input name="key" value=(which.key); }
                    label { "Parent job" input name="parent" value=(which.parent) inputmode="numeric"; }
                    label { "Finished since (UTC)" input name="finished_since" value=(which.finished_since) placeholder="2027-01-31 14:05:00"; }
                    @if !which.error.is_empty() { label { "Group of errors" input name="error" value=(which.error); } }
                }
            }
        }
    }
}

/// Links to the pages that say how many jobs a change is about, and ask.
fn changes(which: &Which) -> Html {
    let all = Which { after: String::new(), ..which.clone() };
    html! {
        section.changes {
            h2 { "Change all " (all.words()) }
            @for what in What::ALL.into_iter().filter(|what| what.fits(which)) {
                // The question counts its jobs, and no filter lists both the dead and the retrying.
                @if what == What::Retry && which.status().is_empty() {
                    (link_to_question(&all.retrying(), what, "Retry the retrying"))
                    (link_to_question(&all, what, "Retry the dead"))
                } @else {
                    (link_to_question(&all, what, what.short()))
                }
            }
            @if !which.lane.is_empty() { a.action href=(erase::link(&which.lane)) { "Erase the lane…" } }
            @if which.status().is_empty() { p.small { "To delete jobs, choose the tab Completed, Dead or Cancelled." } }
        }
    }
}

fn link_to_question(which: &Which, what: What, words: &str) -> Html {
    html! { a.action href={ (which.link("change")) "&what=" (what.name()) } { (words) "…" } }
}

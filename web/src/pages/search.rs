//! The jobs that have an ID, a key, a lane or a value.

use axum::extract::Query;
use maud::{Markup, html};
use venturi::{JobId, Search, SearchPage};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::list::list;
use crate::page::Page;
use crate::part::Part;
use crate::visit::Visit;

const ON_A_PAGE: u32 = 50;

#[derive(serde::Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    pub(crate) text: String,
    after: Option<String>,
}

pub(crate) async fn show(visit: Visit, Query(Asked { text, after }): Query<Asked>) -> Shown {
    let places =
        if visit.access.shows_payloads() { "a key, a lane or a value in the payload" } else { "a key or a lane" };
    let (title, body) = if text.trim().is_empty() {
        ("Search".to_owned(), html! { p.empty { "Type a job ID, " (places) " into the field above." } })
    } else {
        let found = search(&visit, &text, after.as_deref()).await?;
        (format!("Search for “{}”", text.trim()), results(&visit, &text, &found, after.is_some()))
    };
    Ok(Page { name: "search", title, refreshes: false, body })
}

/// Searches on for a moment, until it has found something.
async fn search(visit: &Visit, text: &str, after: Option<&str>) -> Result<SearchPage, Failure> {
    let search = Search::new(text).limit(ON_A_PAGE);
    let search = if visit.access.shows_payloads() { search } else { search.without_payloads() };
    let (mut after, part) = (after.map(str::parse).transpose()?, Part::of_reading());
    loop {
        let page = visit.queue().search(after.into_iter().fold(search.clone(), Search::after)).await?;
        after = page.next;
        if after.is_none() || !page.exact.is_empty() || !page.jobs.is_empty() || part.is_over() {
            return Ok(page);
        }
    }
}

fn results(visit: &Visit, text: &str, found: &SearchPage, is_continued: bool) -> Markup {
    let is_empty = found.exact.is_empty() && found.jobs.is_empty();
    html! {
        @if !found.exact.is_empty() { h2 { "With exactly this ID or key" } (list(&visit.access, &found.exact)) }
        @if !found.jobs.is_empty() { h2 { "With these words" } (list(&visit.access, &found.jobs)) }
        @if let Some((next, oldest)) = found.next.zip(found.searched_to) {
            // While nothing is found, the script searches on.
            div id=[is_empty.then_some("part")] {
                p { @if is_empty { "Nothing found so far. " } (how_far(oldest)) }
                form method="get" action="search" {
                    input type="hidden" name="text" value=(text);
                    input type="hidden" name="after" value=(next);
                    button { "Search older jobs" }
                }
            }
        } @else if is_empty {
            p.empty { @if is_continued { "No further job fits." } @else { "No job fits." } " All jobs were searched. A once key is found only in its exact form, and only within its period." }
        } @else {
            p.small { "All jobs were searched." }
        }
        @if !visit.access.shows_payloads() { p.small { "Payloads are hidden, so they are not searched." } }
    }
}

fn how_far(oldest: JobId) -> String {
    format!("The search has come from the newest job back to job {oldest}.")
}

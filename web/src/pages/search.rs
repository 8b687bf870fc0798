//! The jobs that have an ID, a key, a lane, a trace or a value.

use axum::extract::Query;
use maud::{Html, html};
use venturi::{Cooldown, JobId, Search, SearchPage};

use crate::failure::Failure;
use crate::frame::Shown;
use crate::list::list;
use crate::page::Page;
use crate::part::Part;
use crate::typed::trimmed;
use crate::visit::Visit;

const ON_A_PAGE: u32 = 50;

#[derive(serde::Deserialize)]
pub(crate) struct Asked {
    #[serde(default)]
    pub(crate) text: String,
    after: Option<String>,
}

pub(crate) async fn show(visit: Visit, Query(Asked { text, after }): Query<Asked>) -> Shown {
    let text = trimmed(&text);
    let (title, body) = if text.is_empty() {
        ("Search".to_owned(), how_to_ask(&visit))
    } else {
        let found = search(&visit, text, after.as_deref()).await?;
        let cooldowns = visit.queue().cooldowns().await?;
        (format!("Search for “{text}”"), results(&visit, text, &found, &cooldowns, after.is_some()))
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

fn results(visit: &Visit, text: &str, found: &SearchPage, cooldowns: &[Cooldown], is_continued: bool) -> Html {
    let is_empty = found.exact.is_empty() && found.jobs.is_empty();
    html! {
        @if !found.exact.is_empty() { h2 { "With exactly this ID or key" } (list(&visit.access, &found.exact, cooldowns)) }
        @if !found.jobs.is_empty() { h2 { "With these words" } (list(&visit.access, &found.jobs, cooldowns)) }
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
            p.empty { @if is_continued { "No further job matches." } @else { "No job matches." } " All jobs were searched." }
        } @else {
            p.small { "All jobs were searched." }
        }
        @if is_empty { (how_to_ask(visit)) }
        @if !visit.access.shows_payloads() { p.small { "Payloads are hidden, so they are not searched." } }
    }
}

fn how_to_ask(visit: &Visit) -> Html {
    html! {
        h2 { "How to ask" }
        dl.facts {
            dt { "A job ID" } dd { code { "1234" } }
            dt { "A once key" } dd { "Exactly as it was enqueued, such as " code { "doc-7" } ", and within its period." }
            dt { "A dedup key or a lane" } dd { "Whole words, such as " code { "acme" } ". Case and punctuation don't count." }
            dt { "A trace ID" } dd { "All of its digits, such as " code { "0af7651916cd43dd8448eb211c80319c" } "." }
            @if visit.access.shows_payloads() {
                dt { "A value in the payload" }
                dd {
                    "The value alone, or after the whole name of its field. " code { "document_id 7" } " finds "
                    code { r#"{"document_id": 7}"# } ", but " code { "document 7" } " does not."
                }
            }
            dt { "A kind or an error" } dd { "Use the filters of the page " a href="jobs" { "Jobs" } "." }
        }
    }
}

fn how_far(oldest: JobId) -> String {
    format!("The search has come from the newest job back to job {oldest}.")
}

//! Schedules, with their next times.

use axum::extract::Query;
use maud::{Html, html};
use venturi::ScheduleInfo;

use super::{After, button, notice};
use crate::access::Access;
use crate::frame::Shown;
use crate::page::Page;
use crate::table::Column::Text;
use crate::table::cards;
use crate::text::{none, when, when_known};
use crate::visit::Visit;

pub(crate) async fn show(visit: Visit, Query(after): Query<After>) -> Shown {
    let all = visit.queue().schedules().await?;
    let body = html! {
        (notice(after.done.as_deref()))
        @if all.is_empty() {
            p.empty { "There are no schedules. Declare them where you build your worker, or store one here." }
        } @else {
            @let columns = [Text("Name"), Text("Kind"), Text("Times"), Text("Next"), Text("Last"), Text("")];
            (cards(None, columns, html! { @for it in &all { (row(&visit.access, it)) } }))
        }
        @if visit.access.user().is_some() { p { a.action href="schedule" { "New schedule…" } } }
    };
    Ok(Page { name: "schedules", title: "Schedules".to_owned(), refreshes: true, body })
}

fn row(access: &Access, it: &ScheduleInfo) -> Html {
    let action = |what: &str, text: &str| button(access, "schedules", &[("name", &it.name), ("what", what)], text);
    html! {
        tr {
            th scope="row" { (it.name) }
            td { (it.kind) }
            td { code { (it.times) } " " small { (it.effective_zone()) } }
            td data-label="Next" {
                @if let Some(problem) = &it.problem {
                    div.failure {
                        (problem)
                        @if let Some(job) = it.skips_for { " " a href={ "job?id=" (job) } { "Show job " (job) } }
                    }
                }
                @else if it.paused_at.is_some() { span.badge.paused { "paused" } }
                @else {
                    (when_known(it.next_at))
                    @if let Some(local) = it.next_at.and_then(|at| it.local_time(at)) {
                        " " small.local title={ "In " (it.effective_zone()) } { (local.replace('T', " ")) }
                    }
                }
            }
            td data-label="Last" {
                @match (it.last_at, it.last_job) {
                    (Some(at), Some(job)) => { a href={ "job?id=" (job) } { (when(at)) } }
                    _ => { (none()) }
                }
            }
            td {
                (action("run", "Run now"))
                @if it.paused_at.is_some() { (action("resume", "Resume")) } @else { (action("pause", "Pause")) }
                @if access.user().is_some() {
                    " " a.action href={ "schedule?" (serde_urlencoded::to_string([("name", &it.name)]).unwrap_or_default()) } { "Change…" }
                }
            }
        }
    }
}

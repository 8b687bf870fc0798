//! The workers and their jobs.

use std::sync::Arc;

use axum::extract::State;
use maud::html;

use crate::Site;
use crate::frame::Shown;
use crate::page::Page;
use crate::text::{age, none, number};

pub(crate) async fn show(State(site): State<Arc<Site>>) -> Shown {
    let workers = site.queue.workers().await?;
    let body = html! {
        @if workers.is_empty() {
            p.empty { "No worker runs a job at this moment. Idle workers don't show up here." }
        } @else {
            div.table {
                table {
                    thead { tr {
                        th scope="col" { "Worker" } th.number scope="col" { "Jobs" } th scope="col" { "Lease left" }
                        th scope="col" { "Longest run" } th scope="col" { "Kinds" }
                    } }
                    tbody {
                        @for it in &workers {
                            tr {
                                th scope="row" { (it.worker) }
                                td.number { (number(it.claims)) }
                                td {
                                    @if let Some(left) = it.lease_left { (age(left)) } @else {
                                        span.badge.dead { "run out: " (number(it.expired)) }
                                    }
                                }
                                td {
                                    @if let Some(run) = &it.oldest_run {
                                        (age(run.ran)) ", " a href={ "job?id=" (run.job) } { "job " (run.job) } " (" (run.kind) ")"
                                    } @else { (none()) }
                                }
                                td { (it.kinds.join(", ")) }
                            }
                        }
                    }
                }
            }
        }
    };
    Ok(Page { name: "workers", title: "Workers".to_owned(), refreshes: true, body })
}

//! The workers and their jobs.

use std::sync::Arc;

use axum::extract::State;
use maud::{Markup, html};
use venturi::LiveWorker;

use crate::Site;
use crate::frame::Shown;
use crate::page::Page;
use crate::text::{age, none, number, when};

pub(crate) async fn show(State(site): State<Arc<Site>>) -> Shown {
    let workers = site.queue.workers().await?;
    let live = site.queue.live_workers().await?;
    let body = html! {
        h2 { "Live workers" }
        (live_workers(&live))
        h2 { "Running jobs" }
        @if workers.is_empty() {
            p.empty { "No worker runs a job at this moment." }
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

fn live_workers(workers: &[LiveWorker]) -> Markup {
    html! {
        @if workers.is_empty() {
            p.empty { "No worker has sent a heartbeat." }
        } @else {
            div.table {
                table {
                    thead { tr {
                        th scope="col" { "Worker" } th scope="col" { "Version" } th.number scope="col" { "Slots" }
                        th scope="col" { "Last seen" } th scope="col" { "Kinds and their limits" }
                    } }
                    tbody {
                        @for it in workers {
                            tr {
                                th scope="row" { (it.name) }
                                td { (it.version) }
                                td.number { @if let Some(slots) = it.slots { (number(slots.into())) } @else { (none()) } }
                                td { (when(it.last_seen)) @if it.expired { " " span.badge.dead { "expired" } } }
                                td { @for kind in &it.kinds { div { (kind) } } }
                            }
                        }
                    }
                }
            }
        }
    }
}
